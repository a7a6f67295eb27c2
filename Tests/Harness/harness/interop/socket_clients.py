# SPDX-License-Identifier: Apache-2.0
"""The probes in Go and Node, as clients of the socket."""

import functools
import os

from harness.clients import installing
from harness.paths import TEST_PROGRAMS


@functools.cache
def commands(directory):
    """The command of each client, by its name. `ELECTD_CLIENT` is the shell command of one more."""
    go = installing.go_program(directory / "go", TEST_PROGRAMS / "probe/main.go")
    node = installing.node_program(directory / "node", TEST_PROGRAMS / "probe/main.mjs")
    own = {"ELECTD_CLIENT": ["sh", "-c", f"exec {line}"]} if (line := os.environ.get("ELECTD_CLIENT")) else {}
    return {"Go KeepHold": go, "Node KeepHold": node, **own}


class Output:
    """The lines of a client. They are read at each question, so the answer is never older than the question."""

    def __init__(self, process):
        self._pipe, self._text = process.stdout, b""
        os.set_blocking(self._pipe.fileno(), False)

    def lines(self):
        self._text += self._pipe.read() or b""
        return self._text.decode().splitlines()

    def works(self):
        return any(line.startswith("working") for line in self.lines()[-1:])
