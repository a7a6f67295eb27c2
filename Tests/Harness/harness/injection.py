# SPDX-License-Identifier: Apache-2.0
"""Makes single system calls of a program fail, with strace."""

import functools
import subprocess

import pytest


@functools.cache
def can_trace():
    return subprocess.run("strace true", shell=True, capture_output=True).returncode == 0


def injecting(fault, path=None):
    """A command prefix that injects a fault such as `fsync:error=EIO`. `path` limits it to one file."""
    if not can_trace():
        pytest.skip("needs strace, and the permission to trace a process")
    return ["strace", "-o", "/dev/null", "-e", f"inject={fault}", *(["-P", path] if path else [])]
