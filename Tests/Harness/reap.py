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
AWAITED = {signal.SIGCHLD, signal.SIGINT, signal.SIGTERM, signal.SIGHUP}


def children():
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            if int(stat.read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                yield int(stat.parent.name)


def wait_for(pid):
    """Passes signals on until the child `pid` has ended, and returns its status."""
    while True:
        # Orphans are collected at once, because tests wait until their process ids are gone.
        ended, status = os.waitpid(-1, os.WNOHANG)
        if ended == pid:
            return os.waitstatus_to_exitcode(status)
        if ended == 0 and signal.sigwait(AWAITED) != signal.SIGCHLD:
            os.kill(pid, signal.SIGTERM)


def main():
    # Orphans become children of this process, not of init.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, *map(ctypes.c_ulong, (1, 0, 0, 0)))
    # Python would not run a handler for a signal that arrives just before it blocks in wait(2). A blocked signal stays
    # pending until sigwait takes it.
    signal.pthread_sigmask(signal.SIG_BLOCK, AWAITED)
    command = subprocess.Popen(sys.argv[1:], preexec_fn=lambda: signal.pthread_sigmask(signal.SIG_UNBLOCK, AWAITED))
    status = wait_for(command.pid)
    command.returncode = status
    while left := list(children()):
        for child in left:
            os.kill(child, signal.SIGKILL)
            os.waitpid(child, 0)
    return status if status >= 0 else 128 - status


if __name__ == "__main__":
    sys.exit(main())
