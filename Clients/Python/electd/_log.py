# SPDX-License-Identifier: Apache-2.0
"""The messages of `lead` and `follow`, which go to the logger `electd`."""

from __future__ import annotations

import contextlib
import logging
import threading

_logger = logging.getLogger("electd")


class Log:
    """Writes in other threads, because a handler can block, and the supervisor must keep its deadlines."""

    def __init__(self) -> None:
        self._writer: threading.Thread | None = None
        self._topics: set[str] = set()

    def write(self, level: int, message: str, error: BaseException | None = None) -> None:
        # Python drops INFO unless the program has set up logging, and a plain script would then wait in silence.
        if not _logger.hasHandlers():
            level = max(level, logging.WARNING)
        previous = self._writer

        def emit() -> None:
            if previous:
                previous.join()
            _logger.log(level, "electd: %s", message, exc_info=error)

        with contextlib.suppress(RuntimeError):  # no thread can be started
            writer = threading.Thread(target=emit, name="electd-log", daemon=True)
            writer.start()
            self._writer = writer

    def once(self, topic: str, level: int, message: str) -> None:
        """Writes only the first message of a topic, until `forget` is called."""
        if topic not in self._topics:
            self._topics.add(topic)
            self.write(level, message)

    def forget(self, topic: str) -> None:
        self._topics.discard(topic)

    def flush(self, timeout: float) -> None:
        if self._writer:
            self._writer.join(timeout)
