# SPDX-License-Identifier: Apache-2.0
"""A leader on a kernel of its own: after memory pressure its root disk hangs, and its cable is cut.

    .venv/bin/python Tests/Runs/hung_disk.py [PACKAGE]      needs root; by default the package of `make deb`

The guest's disk is served by a process, which SIGSTOP makes hang. The job ignores SIGTERM and writes to the serial
port, so its end is timed outside the guest.
"""

import pathlib
import signal
import sys
import time

from harness.lease_page import boottime
from harness.systemd import ticks
from harness.systemd.fleet import fleet, page
from harness.systemd.guest import PACKAGES, PATIENCE, make_image, powered
from harness.waiting import eventually


def trial():
    first, *others = fleet.machines
    if fleet.ready() is first:
        fleet.transfer(others[0])
    first.run("electctl", "set", "lease=10s", "heartbeat=1s", check=True)
    for machine in fleet.machines:
        machine.write(ticks.PROGRAM, ticks.SCRIPT)
        job = ticks.unit("ticking", "WantedBy=electd-leader.target", stop=600 if machine is first else 0)
        machine.write("/etc/systemd/system/ticking.service", job)
        machine.run("systemctl", "disable", "--now", "job", check=True)
        machine.run("systemctl", "enable", "--now", "ticking", check=True)

    make_image(first)
    with powered(first) as (guest, disk):

        def leads():
            if page(others[0]).leader != first.name:
                time.sleep(2)
                others[0].run("electctl", "transfer", "--to", first.name)
            return guest.runs_job()

        eventually("the job runs in the guest", leads, PATIENCE)
        epoch = page(others[0]).epoch
        # The kernel drops all code that it can, as it does when memory runs out.
        guest.run("sync; echo 256M >/sys/fs/cgroup/memory.reclaim")
        time.sleep(5)
        disk.send_signal(signal.SIGSTOP)
        time.sleep(2)
        assert guest.runs_job() and page(others[0]).epoch == epoch, "the job has moved before the cable was cut"
        cut = boottime()
        first.pull_out()
        successor = eventually("the next job", lambda: ticks.runs(others, cut), 60)[0]
        # A job that only waits for the disk would continue with it.
        time.sleep(5)
        disk.send_signal(signal.SIGCONT)
        time.sleep(5)
        ended, began = (guest.last_tick - cut) / 1e9, (successor.begin - cut) / 1e9
        print(f"after the cut, the first job ran until {ended:.2f} s, and the next from {began:.2f} s")
        assert ended > 3, "the job has stopped before its lease did, so the trial shows nothing"
        assert ended < began, "the job has run on two hosts"


if __name__ == "__main__":
    fleet.packages = PACKAGES
    with fleet:
        fleet.package = pathlib.Path(sys.argv[1]) if sys.argv[1:] else fleet.package
        trial()
