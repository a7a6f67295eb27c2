# SPDX-License-Identifier: Apache-2.0
"""The benchmark fails when a measurement is over its bound."""

import subprocess

import pytest
from hosts import ROOT, Failed


def run_bench(scale):
    """Compares one quick measurement with its bound times `scale`; the exit status and the last line."""
    command = [ROOT / "Benchmarks/bench.sh", "--only", "lease page check", "--bound-scale", scale]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120)
    return done.returncode, done.stdout.strip().splitlines()[-1]


@pytest.mark.case
def bench_that_is_over_its_bound():
    """the benchmark fails when a measurement is over its bound, and names it in the last line"""
    code, line = run_bench("0.01")
    if code != 1 or not line.endswith("1 over: lease page check"):
        raise Failed(f"exit status {code}: {line}")
    code, line = run_bench("1000")
    if code != 0 or not line.endswith("1 figures within their bounds, 0 over"):
        raise Failed(f"exit status {code}: {line}")
