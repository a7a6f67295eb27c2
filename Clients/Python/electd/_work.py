# SPDX-License-Identifier: Apache-2.0
"""One run of the user's work, as the supervisor's thread sees it."""

from __future__ import annotations

import contextvars
import inspect
import os
import re
import threading
from concurrent.futures import Future
from dataclasses import dataclass
from typing import Callable, Generic

from ._calls import T

# Only whole names count, because an error such as DynamoDB's `TransactionCanceledException` is a real failure.
_CANCELLED = re.compile(r"(Future|Query)?Cancell?ed(Error)?")


@dataclass(frozen=True)
class Work(Generic[T]):
    outcome: Future[T]
    ask_to_stop: Callable[[], object]
    has_ended: Callable[[], bool]
    # Whether its task was cancelled a while ago, and nothing will show when its last step has ended.
    is_orphaned: Callable[[], bool] = lambda: False


class _Stop(threading.Event):
    """Counts as set in a forked child, because under gevent the child has a running copy of the work."""

    def __init__(self) -> None:
        super().__init__()
        self._process = os.getpid()

    def is_set(self) -> bool:
        return super().is_set() or os.getpid() != self._process

    def wait(self, timeout: float | None = None) -> bool:
        return self.is_set() or super().wait(timeout) or self.is_set()


def in_a_thread(function: Callable[[int, threading.Event], T]) -> Callable[[int], Work[T]]:
    """Returns a function that starts the work under an epoch, with the present context variables."""
    if inspect.iscoroutinefunction(function):
        raise TypeError("the work is a coroutine function, so pass it to electd.aio.leading")
    context = contextvars.copy_context()

    def start(epoch: int) -> Work[T]:
        stop = _Stop()
        outcome: Future[T] = Future()

        def run() -> T:
            try:
                return context.copy().run(function, epoch, stop)
            finally:
                stop.set()  # for the helpers that the work has left running

        spawn("electd-work", run, outcome)
        return Work(outcome, stop.set, outcome.done)

    return start


def is_cancellation(error: BaseException | None, depth: int = 10) -> bool:
    """Whether the error only reports that something was cancelled, directly or through `raise ... from`.

    Libraries share no base class for this, but they agree on the name, as in `CancelledError` and `QueryCanceled`.
    An error that was merely raised while a cancellation was handled does not count, because it is a failed clean-up.
    """
    if error is None or depth == 0:
        return False
    names = [kind.__name__ for kind in type(error).__mro__]
    if "BaseExceptionGroup" in names:
        return all(is_cancellation(part, depth - 1) for part in getattr(error, "exceptions", ()))
    if "TimeoutError" in names:
        # asyncio gives a timeout a cancellation as its cause, although the step may still be running in a thread.
        return False
    return any(map(_CANCELLED.fullmatch, names)) or is_cancellation(error.__cause__, depth - 1)


def spawn(name: str, function: Callable[[], T], outcome: Future[T]) -> None:
    """Runs the function in a daemon thread, so that the work and its supervisor both end with the process."""

    def run() -> None:
        try:
            if outcome.set_running_or_notify_cancel():
                outcome.set_result(function())
        except BaseException as error:
            outcome.set_exception(error)

    threading.Thread(target=run, name=name, daemon=True).start()
