# SPDX-License-Identifier: Apache-2.0
"""Logs single system calls of a program, or makes them fail, with strace."""

import functools
import subprocess
from pathlib import Path

import pytest


@functools.cache
def can_trace():
    return subprocess.run("strace true", shell=True, capture_output=True).returncode == 0


def require_strace() -> None:
    if not can_trace():
        pytest.skip("needs strace, and the permission to trace a process")


def tracing(calls: str, log: Path, *paths: Path) -> list[str]:
    """A command prefix that logs these calls, with `paths` only for those files. The program keeps its process ID."""
    require_strace()
    options = ["--daemonize", "--follow-forks", "--decode-fds", "--successful-only", "--signal=none", "-qq"]
    return ["strace", *options, f"--trace={calls}", f"--output={log}", *(f"--trace-path={path}" for path in paths)]


def injecting(fault, path=None):
    """A command prefix that injects a fault such as `fsync:error=EIO`. `path` limits it to one file."""
    require_strace()
    return ["strace", "-o", "/dev/null", "-e", f"inject={fault}", *(["-P", path] if path else [])]
