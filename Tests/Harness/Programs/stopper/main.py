# SPDX-License-Identifier: Apache-2.0
"""Answers a request to stop with each kind of error, and prints whether `lead` takes that for a failure."""

import asyncio
import builtins
import concurrent.futures
import os
import signal
import subprocess

import electd


def cancelled_future():
    future = concurrent.futures.Future()
    future.cancel()
    future.result()


def cancelled_task():
    async def main():
        asyncio.current_task().cancel()
        await asyncio.sleep(1)

    asyncio.run(main())


def wrapped():
    raise RuntimeError("no report") from asyncio.CancelledError()


def cancelled_group():
    raise builtins.BaseExceptionGroup("tasks", [asyncio.CancelledError(), asyncio.CancelledError()])


def mixed_group():
    raise builtins.BaseExceptionGroup("tasks", [asyncio.CancelledError(), OSError("cannot roll back")])


def timeout():
    asyncio.run(asyncio.wait_for(asyncio.sleep(60), 0.01))


def similar_name():
    class TransactionCanceledError(Exception):
        pass

    raise TransactionCanceledError


def failed_clean_up():
    try:
        cancelled_future()
    finally:
        raise OSError("cannot roll back")


def killed_child():
    subprocess.run("kill -KILL $$", shell=True, check=True)


def outcome(step):
    def work(epoch, stop):
        os.kill(os.getpid(), signal.SIGTERM)
        stop.wait()
        step()

    try:
        electd.lead(work, program="app")
    except BaseException:
        return "fails"
    return "obeys"


obedient = (cancelled_future, cancelled_task, wrapped, cancelled_group)
for step in (*obedient, mixed_group, timeout, similar_name, failed_clean_up, killed_child):
    print(outcome(step), step.__name__)
