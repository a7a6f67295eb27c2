# SPDX-License-Identifier: Apache-2.0
"""The reader of reading.py in Python. The first argument selects threads or asyncio."""

import asyncio
import contextlib
import copy
import os
import signal
import sys
import threading
import time

import electd.aio


def show(view):
    def describe(one):
        return f"{one.name},{one.host},{one.labels.get('port', '')},{one.up},{one.is_local}".lower()

    leader = describe(view.leader) if view.leader else "unknown"
    print(view.epoch, leader, *map(describe, view.members), flush=True)
    assert {*view.members, *copy.deepcopy(view.members)} == set(view.members)
    # The view belongs to the reader, so this must not count as a change.
    for member in view.members:
        member.labels["port"] = "modified"


def poll(query):
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    shown = None
    while True:
        try:
            view = query(timeout=0.2)
        except electd.Error:
            view = electd.View(None, 0, ())
        if view != shown:
            shown = copy.deepcopy(view)
            show(view)
        time.sleep(0.05)


def with_threads():
    if "once" in sys.argv:
        return show(electd.get_view())
    stop = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stop.set())
    for view in electd.follow(stop=None if "unstoppable" in sys.argv else stop):
        show(view)


def block_each_turn(seconds):
    time.sleep(seconds)
    asyncio.get_running_loop().call_soon(block_each_turn, seconds)


async def with_asyncio():
    if "READER_TURN" in os.environ:
        block_each_turn(float(os.environ["READER_TURN"]))
    if "once" in sys.argv:
        return show(await electd.aio.get_view())
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, asyncio.current_task().cancel)
    with contextlib.suppress(asyncio.CancelledError):
        async for view in electd.aio.follow():
            show(view)


def answer_each_line() -> None:
    for _ in sys.stdin:
        try:
            show(electd.get_view(timeout=0.2))
        except electd.Error:
            show(electd.View(None, 0, ()))


if "asked" in sys.argv:
    answer_each_line()
elif "poll" in sys.argv:
    poll(electd.get_view if "threads" in sys.argv else lambda **limit: asyncio.run(electd.aio.get_view(**limit)))
elif sys.argv[1] == "asyncio":
    asyncio.run(with_asyncio())
else:
    with_threads()
