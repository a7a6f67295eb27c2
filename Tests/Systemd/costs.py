#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the idle installation of README's "Use it" on three machines. Needs root, and the package of `make deb`.

    python3 Tests/Systemd/costs.py [SECONDS]
"""

import pathlib
import re
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Python"))

from fleet import fleet
from setup_cases import follow_readme, fresh_hosts


def usage(machine):
    """For each process in a unit of electd: its unit, its PSS in MiB, and its processor time in seconds."""
    found = {}
    for process in pathlib.Path(f"/proc/{machine.pid()}/root/proc").glob("[0-9]*"):
        if unit := re.search(r"/(electd[^/]*)\.service", (process / "cgroup").read_text()):
            memory = int(re.search(r"Pss: +(\d+)", (process / "smaps_rollup").read_text())[1]) / 1024
            seconds = sum(int(task.read_text().split()[0]) for task in process.glob("task/*/schedstat")) / 1e9
            found[process.name] = (unit[1], memory, seconds)
    return found


def sent():
    """The bytes and the frames that all machines have sent."""
    tables = [pathlib.Path(f"/proc/{machine.pid()}/net/dev").read_text() for machine in fleet.machines]
    return [sum(int(table.split("eth0:")[1].split()[column]) for table in tables) for column in (8, 9)]


def main():
    span = float(sys.argv[1]) if sys.argv[1:] else 60
    print(re.search(r"model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text())[1])
    with fleet, fresh_hosts() as (leader, follower, _):
        follow_readme()
        time.sleep(10)
        before, traffic = [usage(leader), usage(follower)], sent()
        time.sleep(span)
        size, frames = ((new - old) / span for old, new in zip(traffic, sent(), strict=True))
        for role, old, new in zip(("leader", "follower"), before, [usage(leader), usage(follower)], strict=True):
            rows = [(unit, pss, (seconds - old[pid][2]) / span) for pid, (unit, pss, seconds) in new.items()]
            for unit, pss, share in [*rows, ("all", sum(row[1] for row in rows), sum(row[2] for row in rows))]:
                print(f"{role:9}{unit:32}{pss:6.1f} MiB {share:7.2%} of a core")
        print(f"the cluster sends {frames:.0f} datagrams and {size / 1000:.1f} kB a second")


if __name__ == "__main__":
    main()
