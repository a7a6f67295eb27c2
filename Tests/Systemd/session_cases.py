# SPDX-License-Identifier: Apache-2.0
"""Leader units that open login sessions, as a start script does with su, and as a login server does."""

import pytest

from harness.systemd.fleet import everywhere, fleet
from harness.systemd.lab import Machine
from harness.systemd.units import (
    INSTALL,
    ONESHOT,
    TICKS,
    cut_off,
    doctor_findings,
    doctor_says,
    findings,
    installed,
    prints,
    transferred,
    wait_until_ticking,
)
from harness.waiting import eventually

pytestmark = pytest.mark.services(lab="locks")

SCRIPT = "/usr/local/bin/start"
# Like most start scripts, this one waits briefly for its daemon.
DAEMON = f"su - root -c 'setsid {TICKS} work >/dev/null 2>&1 & sleep 0.2'"
REPORTED = "unit-escapes: app.service runs its work in a login session"
STARTS = {
    "script": (f"[Service]\nExecStart=sh {SCRIPT}\n", f"su root -c '{TICKS} work'; exit 1"),
    "command": (f"[Service]\nExecStart=su root -c '{TICKS} work'\n", ""),
    "daemon-of-script": (f"{ONESHOT}ExecStart=sh {SCRIPT}\n", f"{DAEMON}; exit"),
    "daemon-of-command": (f"[Service]\nType=forking\nRemainAfterExit=yes\nExecStart={DAEMON}\n", ""),
}


def workers(machine: Machine) -> list[str]:
    return machine.run("pgrep", "-fx", f"{TICKS} work").stdout.split()


@pytest.mark.case
@pytest.mark.parametrize("form", STARTS)
def su_ends_with_its_unit(form: str) -> None:
    """work under su is reported, and ends at a restart of its unit, in a transfer, and if only the guard acts"""
    unit, script = STARTS[form]
    with installed({"app.service": unit + INSTALL, SCRIPT: script}, starts=False) as leader:
        wait_until_ticking(leader, "work")
        (first,) = workers(leader)
        assert "/session-" in leader.run("cat", f"/proc/{first}/cgroup").stdout, "su has opened no session"
        leader.run("systemctl", "restart", "app", check=True)
        eventually("one new copy runs", lambda: len(now := workers(leader)) == 1 and now != [first], within=15)
        doctor_says(leader, REPORTED)
        heir = transferred(leader)
        wait_until_ticking(heir, "work")
        prints(heir, "cat /run/electd-switch/containers", "app.service")
        heir.run("systemctl", "kill", "--signal=STOP", "electd-switch", check=True)
        wait_until_ticking(cut_off(heir), "work")


@pytest.mark.case
def runuser_replaces_su() -> None:
    """the doctor reports an init script's su but not a timer's, and after its advice a crashed daemon returns"""
    script = f"#!/bin/sh\ncase $1 in start) {DAEMON};; stop) pkill -fx '{TICKS} work'; :;; esac\n"
    files = {
        "electd-leader.target.d/app.conf": "[Unit]\nWants=app.service\n",
        "dump.timer": f"[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms\n{INSTALL}",
        "dump.service": "[Service]\nType=oneshot\nExecStart=su root -c 'sleep 700'\n",
    }
    for machine in fleet.machines:
        machine.write("/etc/init.d/app", script, mode=0o755)
    with installed(files, starts=False) as leader:
        doctor_says(leader, REPORTED)
        assert "runuser -u" in doctor_findings(leader)["unit-escapes"]["step"]
        prints(leader, "cat /run/electd-switch/containers", "dump.service")
        everywhere("sed -i 's/su - root -c/runuser -u root -- sh -c/' /etc/init.d/app")
        everywhere("systemctl restart app", [leader])
        eventually("the finding goes", lambda: "unit-escapes" not in findings(leader), within=15)
        (first,) = workers(leader)
        leader.run("kill", "-KILL", first, check=True)
        eventually("one new copy runs", lambda: len(now := workers(leader)) == 1 and now != [first], within=15)


@pytest.mark.case
@pytest.mark.parametrize("form", ["daemon-of-script", "daemon-of-command"])
def unseen_su_is_reported(form: str) -> None:
    """if su exits before electd-switch has seen it, the doctor says that its daemon can run on two hosts"""
    unit, script = STARTS[form]
    with installed({"app.service": unit + INSTALL, SCRIPT: script}, starts=False) as leader:
        wait_until_ticking(leader, "work")
        send = "systemctl kill --kill-whom=main electd-switch --signal"
        everywhere(f"{send} STOP; systemctl restart app; {send} CONT", [leader])
        doctor_says(leader, "app.service leave its control group (a login session, which began during its start)")


@pytest.mark.case
def logins_survive() -> None:
    """a session with a terminal, one of a login server, and the su of another service outlast the leadership"""
    files = {
        "terminal.service": f"[Service]\nExecStart=sh {SCRIPT}\n{INSTALL}",
        SCRIPT: """script -qc "su root -c 'trap : HUP TERM; setsid sleep 701 & sleep 99'; :" /dev/null; sleep 99""",
        "server.service": f"[Service]\nExecStart=sh -c 'logind root -c \"sleep 702\"; sleep 99'\n{INSTALL}",
    }
    everywhere("cp /usr/bin/su /usr/local/bin/logind")
    with installed(files, starts=False) as leader:
        leader.run("systemd-run", "su", "root", "-c", "sleep 703", check=True)
        for unit in ("terminal", "server"):
            doctor_says(leader, f"unit-escapes: processes of {unit}.service leave its control group (a login session)")
        prints(leader, "pgrep -cfx 'sleep 70[123]'", "3")
        transferred(leader)
        assert leader.run("pgrep", "-cfx", "sleep 70[123]").stdout == "3\n", "a session was ended"
