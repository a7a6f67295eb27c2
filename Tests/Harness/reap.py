#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs a command, and then kills every process that it has left, even in another session.

    Tests/Harness/reap.py COMMAND...
"""

import contextlib
import ctypes
import os
import pathlib
import signal
import subprocess
import sys

PR_SET_CHILD_SUBREAPER = 36


def children():
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            if int(stat.read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                yield int(stat.parent.name)


def main():
    # Orphans become children of this process, not of init.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, *map(ctypes.c_ulong, (1, 0, 0, 0)))
    # A signal must wait until it can be passed on. Otherwise it would end this process alone.
    endings = {signal.SIGINT, signal.SIGTERM, signal.SIGHUP}
    signal.pthread_sigmask(signal.SIG_BLOCK, endings)

    def unblock():
        signal.pthread_sigmask(signal.SIG_UNBLOCK, endings)

    command = subprocess.Popen(sys.argv[1:], preexec_fn=unblock)
    for number in endings:
        signal.signal(number, lambda *_: command.returncode is None and os.kill(command.pid, signal.SIGTERM))
    unblock()
    # Orphans are collected at once, because tests wait until their process ids are gone.
    while (ended := os.wait())[0] != command.pid:
        pass
    command.returncode = status = os.waitstatus_to_exitcode(ended[1])
    while left := list(children()):
        for child in left:
            os.kill(child, signal.SIGKILL)
            os.waitpid(child, 0)
    return status if status >= 0 else 128 - status


if __name__ == "__main__":
    sys.exit(main())
