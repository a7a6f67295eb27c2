# SPDX-License-Identifier: Apache-2.0
"""The verdicts of the benchmark, for a difference that is far larger than the noise of a machine."""

import os
import pathlib
import subprocess

import pytest

from harness.paths import ROOT

PROGRAMS = pathlib.Path(os.environ["ELECTD_PROGRAMS"])
FIGURE = "cold start of an empty cluster"


def run_bench(programs, baseline):
    """Compares one quick figure, and returns the exit status and the last line."""
    environment = {**os.environ, "ELECTD_PROGRAMS": programs, "AGAINST": baseline}
    command = [ROOT / "Benchmarks/bench.sh", "--only", FIGURE]
    done = subprocess.run(command, env=environment, stdout=subprocess.PIPE, text=True)
    print(done.stdout)
    return done.returncode, done.stdout.splitlines()[-1]


@pytest.mark.case
def bench_fails_only_the_slower_build(tmp_path):
    """a daemon that starts a second late fails the benchmark, which names the figure; as the baseline it does not"""
    (tmp_path / "electctl").symlink_to(PROGRAMS / "electctl")
    (tmp_path / "electd").write_text(f'#!/bin/sh\nsleep 1\nexec "{PROGRAMS}/electd" "$@"\n')
    (tmp_path / "electd").chmod(0o755)
    assert run_bench(tmp_path, PROGRAMS) == (1, f"bench: 0 ok, 0 unclear, 1 worse ({FIGURE})")
    assert run_bench(PROGRAMS, tmp_path) == (0, "bench: 1 ok, 0 unclear, 0 worse")
