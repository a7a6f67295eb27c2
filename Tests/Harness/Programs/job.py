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
    log = os.open(os.environ["JOB_LOG"], os.O_WRONLY | os.O_APPEND)
    os.write(log, f"{time.time()} {os.environ['HOST']} {epoch} {state} {os.getpid()}\n".encode())
    os.close(log)


def take(order):
    """Whether the trial has given this order. Only one run of the job gets it."""
    try:
        os.unlink(f"{os.environ['JOB_ORDERS']}/{order}")
    except FileNotFoundError:
        return False
    return True


def keep_noting(epoch, state, seconds):
    end = time.monotonic() + seconds
    while (left := end - time.monotonic()) > 0:
        note(epoch, state)
        time.sleep(min(TICK, left))


def steps(epoch, must_stop):
    """Yields the state and the duration of each step, which nothing can interrupt."""
    while not must_stop():
        if take("fail"):
            raise RuntimeError("the job has failed")
        if take("return"):
            return
        if take("ignore"):
            yield "ignores", 3600
        yield ("steps", 1) if take("step") else ("works", TICK)
    yield "stops", float(os.environ["JOB_STOP"])
    note(epoch, "ended")


def work(epoch, must_stop):
    for step in steps(epoch, must_stop):
        keep_noting(epoch, *step)


def work_in_a_thread(epoch, stop):
    work(epoch, stop.is_set)


async def work_in_a_task(epoch, stop):
    import asyncio

    for state, seconds in steps(epoch, stop.is_set):
        if state == "ignores":
            keep_noting(epoch, state, seconds)  # blocks the event loop
        await asyncio.to_thread(keep_noting, epoch, state, seconds)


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


async def work_until_cancelled(epoch):
    import asyncio

    try:
        while True:
            note(epoch, "works")
            await asyncio.sleep(TICK)
    finally:
        await asyncio.to_thread(work, epoch, lambda: True)


if __name__ == "__main__":
    signals = []
    for handled in (signal.SIGINT, signal.SIGTERM):
        signal.signal(handled, lambda number, _: signals.append(number))
    work(os.environ["ELECTD_EPOCH"], lambda: signals)
