# SPDX-License-Identifier: Apache-2.0
"""The job of trial.py for each kind of Python program. As a script, it is the command of `electctl run`."""

import os
import signal
import threading
import time

TICK = 0.05
running = []


def note(epoch, state):
    # A job of `electctl run` is still stopping while its trial is removed, and must not create the log again.
    with open(os.open(os.environ["JOB_LOG"], os.O_WRONLY | os.O_APPEND), "a") as log:
        log.write(f"{time.time()} {os.environ['HOST']} {epoch} {state}\n")


def stopping(epoch):
    """Yields once for each tick that the job needs to end."""
    end = time.monotonic() + float(os.environ["JOB_STOP"])
    while time.monotonic() < end:
        note(epoch, "stops")
        yield


def work(epoch, must_stop):
    while not must_stop():
        note(epoch, "works")
        time.sleep(TICK)
    for _ in stopping(epoch):
        time.sleep(TICK)


def start(epoch):
    assert not running, "started twice"
    told = threading.Event()
    thread = threading.Thread(target=work, args=(epoch, told.is_set))
    thread.start()
    running.append((told, thread))


def stop():
    told, thread = running.pop()
    told.set()
    thread.join()


def start_scheduler(epoch):
    """The scheduler runs one short task after the other, and its shutdown waits for a last, long one."""
    from apscheduler.schedulers.background import BackgroundScheduler

    scheduler, told, has_begun = BackgroundScheduler(timezone="UTC"), threading.Event(), threading.Event()

    def task():
        if not told.is_set():
            return note(epoch, "works")
        has_begun.set()
        work(epoch, told.is_set)

    scheduler.add_job(task, "interval", seconds=TICK)
    scheduler.start()
    running.append((scheduler, told, has_begun))


def stop_scheduler():
    scheduler, told, has_begun = running.pop()
    told.set()
    has_begun.wait()
    scheduler.shutdown()


async def work_in_a_task(epoch):
    import asyncio

    try:
        while True:
            note(epoch, "works")
            await asyncio.sleep(TICK)
    finally:
        for _ in stopping(epoch):
            await asyncio.sleep(TICK)


if __name__ == "__main__":
    signals = []
    signal.signal(signal.SIGTERM, lambda number, _: signals.append(number))
    work(os.environ["ELECTD_EPOCH"], lambda: signals)
