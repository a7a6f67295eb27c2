# SPDX-License-Identifier: Apache-2.0
"""Tests the calls on a developer's Mac, which has neither electd nor the clock CLOCK_BOOTTIME."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

import electd

# The clock must be missing at the import, so each call gets its own process.
PROGRAM = """
import asyncio, time
vars(time).pop("CLOCK_BOOTTIME", None)
import electd, electd.aio
try:
    {call}
except electd.Error as error:
    print(error.name)
"""
RESULTS = {
    "electd.get_view(timeout=None)": "Unreachable",
    "electd.get_view(wait=0.05)": "Unreachable",
    "asyncio.run(electd.aio.get_view(wait=0.05, timeout=None))": "Unreachable",
    "electd.get_members(timeout=None)": "Unreachable",
    "electd.leader(timeout=None)": "Unreachable",
    "electd.status(timeout=None)": "Unreachable",
    "electd.set_ready('app', timeout=None)": "Unreachable",
    "next(electd.watch())": "Unreachable",
    "electd.wait_leader(timeout=0.05)": "TimedOut",
    "print(next(electd.follow()).leader)": "None",
    "print(electd.Lease().epoch())": "None",
    "print(electd.Hold(program='app').next(timeout=0.05))": "None",
    "with electd.leading(print, program='app'): print('serving')": "serving",
}


@pytest.mark.parametrize("call", RESULTS)
def test_a_call_finds_no_daemon(call: str, tmp_path: Path) -> None:
    done = subprocess.run(
        [sys.executable, "-B", "-c", PROGRAM.format(call=call)],
        cwd=Path(electd.__file__).parent.parent,
        env={**os.environ, "ELECTD_SOCKET": "/nonexistent/electd.sock", "TMPDIR": str(tmp_path)},
        capture_output=True,
        text=True,
        timeout=60,
    )
    assert (done.returncode, done.stdout.strip()) == (0, RESULTS[call]), done.stderr
