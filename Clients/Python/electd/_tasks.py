# SPDX-License-Identifier: Apache-2.0
"""Lets the supervisor's thread run the work as a task of the application's event loop."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import math
import time
from concurrent.futures import Future
from typing import Any, Awaitable, Callable

from ._work import Work

# How many seconds the loop may stay open after all its tasks were cancelled.
_SLOW_CLOSE = 10


class TaskRunner:
    def __init__(self, function: Callable[[int, asyncio.Event], Awaitable[object]]):
        self._function = function
        self._loop = asyncio.get_running_loop()
        self._context = contextvars.copy_context()
        # `asyncio.run` cancels all tasks when it ends, and before Python 3.11 also at Ctrl-C. That can leave a step
        # running in a thread. It waits for such threads before it closes the loop, so the hold lasts until then.
        self.abandoned: asyncio.Future[None] = self._loop.create_future()
        self._close_by = math.inf

    def start(self, epoch: int) -> Work[object]:
        outcome: Future[object] = Future()
        self._loop.call_soon_threadsafe(self._create_tasks, epoch, outcome, context=self._context)

        def ask_to_stop() -> None:
            # If the loop was blocked until now, the work does not start at all.
            if not outcome.cancel():
                with contextlib.suppress(RuntimeError):  # the loop is closed
                    self._loop.call_soon_threadsafe(lambda: self._stop.set())

        return Work(
            outcome,
            ask_to_stop,
            has_ended=lambda: outcome.done() or self._loop.is_closed(),
            is_orphaned=lambda: time.monotonic() >= self._close_by,
        )

    def _create_tasks(self, epoch: int, outcome: Future[object]) -> None:
        if not outcome.set_running_or_notify_cancel():
            return
        stop = asyncio.Event()

        async def work() -> object:
            return await self._function(epoch, stop)

        def report(task: asyncio.Task[object]) -> None:
            if sentinel.cancelled():
                self.abandoned.set_result(None)
                self._close_by = time.monotonic() + _SLOW_CLOSE
            elif task.cancelled() and stop.is_set():
                outcome.set_result(None)
            else:
                try:
                    outcome.set_result(task.result())
                except BaseException as error:
                    outcome.set_exception(error)
            sentinel.cancel()

        # Nobody else knows this task, so its cancellation shows that all tasks are being cancelled.
        sentinel = self._loop.create_task(asyncio.Event().wait(), name="electd-sentinel")
        sentinel.add_done_callback(lambda _: stop.set())
        self._stop = stop
        self._task = self._loop.create_task(work(), name="electd-work")
        self._task.add_done_callback(report)


async def wait_despite_cancellation(*futures: asyncio.Future[Any]) -> None:
    """Waits for the first of the futures, and only then passes on a cancellation."""
    cancellation = None
    while not any(future.done() for future in futures):
        try:
            await asyncio.wait(futures, return_when=asyncio.FIRST_COMPLETED)
        except asyncio.CancelledError as error:
            cancellation = error
    if cancellation:
        raise cancellation
