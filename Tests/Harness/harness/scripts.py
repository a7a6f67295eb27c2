# SPDX-License-Identifier: Apache-2.0
"""Runs shell scripts that use electctl in the background, and records when they print each line."""

import contextlib
import os
import shlex
import signal
import subprocess
import threading
from collections.abc import Iterator, Sequence

from harness.hosts import Host
from harness.lease_page import boottime
from harness.pages import example
from harness.paths import PROGRAMS
from harness.waiting import eventually


class Output:
    """The lines of a script so far, and the time at which each has arrived."""

    def __init__(self, process: "subprocess.Popen[str]") -> None:
        self.process = process
        self.lines: list[str] = []
        self.times: list[int] = []
        self.reader = threading.Thread(target=self._read)
        self.reader.start()

    def _read(self) -> None:
        for line in self.process.stdout or ():
            self.times.append(boottime())
            self.lines.append(line.removesuffix("\n"))

    def ends_with(self, line: str) -> int:
        """Waits until this is the last line, and returns when it has arrived."""
        with contextlib.suppress(AssertionError):
            eventually(line, lambda: self.lines[-1:] == [line])
            return self.times[len(self.lines) - 1]
        raise AssertionError(f"the last line should be '{line}': {self.lines}")


@contextlib.contextmanager
def script(host: Host, text: str, inside: Sequence[str] = ()) -> Iterator[Output]:
    """Runs a script that asks this host, until the block ends."""
    variables = {**os.environ, "ELECTD_SOCKET": str(host.socket), "PATH": f"{PROGRAMS}:{os.environ['PATH']}"}
    words = [*inside, "sh", "-c", text]
    with subprocess.Popen(words, env=variables, stdout=subprocess.PIPE, text=True, start_new_session=True) as process:
        output = Output(process)
        try:
            yield output
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            output.reader.join()


def work_loop() -> str:
    """The manual's loop with --self and --lost, which prints `start` and `stop`."""
    loop = example("electctl.1", "#!/bin/bash\ntrap ")
    work = "start-the-work() { echo start; }\nstop-the-work() { echo stop; }\n"
    return f"exec bash -c {shlex.quote(work + loop)}"
