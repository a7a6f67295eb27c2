# SPDX-License-Identifier: Apache-2.0
"""The service unit that electd-socket(7) prints for a program of one's own."""

import pytest

from harness import pages
from harness.systemd.fleet import everywhere, fleet
from harness.systemd.readiness import reconfigure
from harness.waiting import eventually

# It logs each SIGTERM, and stays long enough afterwards to notice a second one.
JOB = """#!/bin/sh
trap 'echo SIGTERM >>/home/app/log; left=5' TERM
echo start >>/home/app/log
left=-1
while [ $((left -= 1)) -ne 0 ]; do sleep 0.1; done
echo end >>/home/app/log
"""


def log(machine):
    return machine.run("cat", "/home/app/log").stdout.split()


@pytest.mark.case
@pytest.mark.example("electd-socket.7", "# /etc/systemd/system/app.service")
def the_published_unit_runs_a_job():
    """as an ordinary user; when the service stops, the job gets one SIGTERM, ends in order, and moves"""
    unit = pages.example("electd-socket.7", "# /etc/systemd/system/app.service")
    for machine in fleet.machines:
        machine.write("/usr/local/bin/the-one-job", JOB, mode=0o755)
        text = unit.replace("/usr/local/bin/app", "electctl run --forever -- the-one-job")
        machine.write("/etc/systemd/system/app.service", text)
    everywhere("useradd --create-home app; systemctl daemon-reload; systemctl enable --now app")
    leader = reconfigure("[Ready]\nProgram=run\n")
    eventually("the job starts", lambda: log(leader)[-1:] == ["start"])
    everywhere("rm -f /home/app/log")
    everywhere("systemctl stop app", [leader])
    assert log(leader) == ["SIGTERM", "end"]
    eventually("the job moves", lambda: ["start"] in map(log, fleet.others(leader)))
