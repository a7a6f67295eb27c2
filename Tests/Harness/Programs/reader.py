# SPDX-License-Identifier: Apache-2.0
"""An application for table.py. For each line of its input it prints 1 if its source says that this host leads."""

import asyncio
import json
import os
import pathlib
import socket
import subprocess
import sys
import threading

import electd
import electd.aio

from harness.lease_page import PageFile

SOCKET = pathlib.Path(os.environ["ELECTD_SOCKET"])
works = False


def counts(answer):
    return answer["role"] == "leader" and electd.now() < answer["valid_until_boottime_ns"]


def ask_the_socket():
    with socket.socket(socket.AF_UNIX) as one:
        one.settimeout(0.5)
        one.connect(str(SOCKET))
        one.sendall(b'{"method":"io.electd.GetLeader"}\0')
        reply = one.recv(65536)
        return reply and counts(json.loads(reply[:-1])["parameters"])


def watch():
    global works
    for event in electd.watch():
        works = event.status["role"] == "leader"


def obey(notice, hold):
    global works
    works = notice.state == "held"
    if not works:
        hold.let_go()


def hold_in_a_thread():
    with electd.Hold() as hold:
        for notice in hold:
            obey(notice, hold)


async def hold_in_a_task():
    async with electd.aio.Hold() as hold:
        async for notice in hold:
            obey(notice, hold)


def main(source, *command):
    loops = {"watch": watch, "Hold": hold_in_a_thread, "aio.Hold": lambda: asyncio.run(hold_in_a_task())}
    questions = {
        "socket": ask_the_socket,
        "status.json": lambda: counts(json.loads(SOCKET.with_name("status.json").read_text())),
        "command": lambda: subprocess.run(command, capture_output=True).returncode == 0,
        "page": lambda: (page := PageFile(SOCKET.with_name("lease")).read()) and page.leads(page.seen_at),
        "leader": lambda: electd.leader(timeout=0.5).leads,
        "Lease": electd.Lease().epoch,
    }
    if source in loops:
        threading.Thread(target=loops[source], daemon=True).start()
    for _ in sys.stdin:
        try:
            leads = works if source in loops else questions[source]()
        except (OSError, electd.Unreachable):
            leads = False
        print(int(bool(leads)), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
