# SPDX-License-Identifier: Apache-2.0
"""Runs each trial of outages.py with its control, over IPv4 and IPv6, and prints a table.

  make bench NAME=outages AGAINST=directory/with/other/programs

Exits with 1 if this build fails a trial.
"""

import concurrent.futures
import importlib
import inspect
import subprocess
import sys
from collections.abc import Callable

from harness.machine import need
from harness.outages import Setting
from harness.paths import PROGRAMS, ROOT

# This program runs cases in place of pytest: those of outages.py that take a setting.
sys.path.append(str(ROOT / "Tests/Root"))
outages = importlib.import_module("outages")
TRIALS = [
    function
    for _, function in inspect.getmembers(outages, lambda member: hasattr(member, "pytestmark"))
    if "setting" in inspect.signature(function).parameters
]


def play(trial: Callable[[Setting], None], setting: Setting) -> str:
    """Returns why the trial has failed, or nothing."""
    try:
        trial(setting)
    except AssertionError as what:
        return str(what)
    except subprocess.TimeoutExpired:
        return "a command did not end"
    return ""


def main() -> int:
    need("ip", "nft", "tc")
    columns = [(programs, is_control) for programs in [PROGRAMS, *sys.argv[1:]] for is_control in (False, True)]
    print(f"{'':34}" + f"{'this build':12}{'control':12}" + f"{'other':12}{'control':12}" * len(sys.argv[1:]))
    has_failed = False
    # Processes, because the names of network namespaces contain the process ID.
    with concurrent.futures.ProcessPoolExecutor(len(columns)) as pool:
        table = {
            f"{trial.__name__}, IPv{family}": [
                pool.submit(play, trial, Setting(programs, family, is_control)) for programs, is_control in columns
            ]
            for trial in TRIALS
            for family in (4, 6)
        }
        for row, cells in table.items():
            reasons = [cell.result() for cell in cells]
            verdicts = "".join(f"{'FAILS' if reason else 'ok':12}" for reason in reasons)
            print(f"{row:34}{verdicts}{next(filter(None, reasons), '')[:100]}".rstrip(), flush=True)
            has_failed |= any(reasons[:2])
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
