# SPDX-License-Identifier: Apache-2.0
"""Measures the memory and the idle processor time of a named instance's daemon, electd-switch and guard.

  make bench NAME=instance
"""

import pathlib
import re
import time

from harness.systemd.fleet import everywhere, fleet
from harness.systemd.instances import INSTALL, SLEEPS, create
from harness.systemd.jobs import runs_on
from harness.systemd.units import write


def total(machine, file, pattern):
    pids = [machine.show(f"electd{part}@web", "MainPID")["MainPID"] for part in ("", "-switch", "-guard")]
    files = [found for pid in pids for found in pathlib.Path(f"/proc/{machine.pid()}/root/proc/{pid}").glob(file)]
    return sum(int(re.search(pattern, found.read_text())[1]) for found in files)


def processor_time(machine):
    return total(machine, "task/*/schedstat", r"(\d+)") / 1e9, time.monotonic()


if __name__ == "__main__":
    with fleet:
        fleet.ready()
        write({"web.service": SLEEPS + INSTALL})
        create()
        everywhere("systemctl enable web")
        runs_on(fleet.machines[0], "web")
        for role, machine in zip(("leader", "follower"), fleet.machines, strict=False):
            shares = []
            for _ in range(7):
                before, began = processor_time(machine)
                time.sleep(3)
                after, ended = processor_time(machine)
                shares.append((after - before) / (ended - began))
            pss, own = (total(machine, "smaps_rollup", rf"{key}: +(\d+)") / 1024 for key in ("Pss", "Anonymous"))
            print(f"  {role}: {own:.1f} MiB anonymous, {pss:.1f} MiB PSS, {sorted(shares)[3]:.2%} of a core")
