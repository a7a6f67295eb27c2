# SPDX-License-Identifier: Apache-2.0
"""A unit is attached as its operator meant it, or electd says why it is not, from a host's first minute to its last."""

import re
import time

import pytest

from harness.systemd.daemon import electctl
from harness.systemd.fleet import everywhere, fleet, page, status
from harness.systemd.jobs import runs_on
from harness.systemd.lab import Machine
from harness.systemd.units import UNITS, doctor_findings, edit, prints, write
from harness.waiting import eventually

TARGET = "electd-leader.target"
PACKAGED = "[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n"
# Like the real one, this engine runs the work outside the calling unit.
DOCKER = "#!/bin/sh\nsystemd-run -u container sleep infinity\nexec sleep infinity\n"


def attach(files: dict[str, str], drop_in: str) -> Machine:
    """Writes the files and the target's drop-in on every host, and returns the leader."""
    leader = fleet.ready()
    write(files)
    for machine in [leader, *fleet.others(leader)]:
        edit(machine, TARGET, drop_in)
    return leader


@pytest.mark.case
@pytest.mark.ci
def container_is_refused() -> None:
    """`docker run` starts on no host and moves nothing, every view says why, and the corrected unit starts by itself"""
    for machine in fleet.machines:
        machine.write("/usr/bin/docker", DOCKER, mode=0o755)
    everywhere("printf '[Switch]\\nMoveAfter=3s\\n' >>/etc/electd/electd.conf; systemctl restart electd-switch")
    files = {
        "app.service": "[Service]\nExecStart=docker run --rm app\n",
        "web.service": f"[Unit]\nRequires=app.service\nAfter=app.service\n{PACKAGED}",
    }
    leader = attach(files, "[Unit]\nWants=app.service web.service\n")
    epoch = page(leader).epoch
    follower = fleet.others(leader)[0]
    for command in ("electctl job", "electctl status", "electctl doctor", "journalctl -u electd-switch"):
        prints(follower, command, "its container would run outside the unit")
        prints(follower, command, "podman run --cgroups=split")
    assert leader.run("systemctl", "start", "app").returncode != 0
    follower.run("systemctl", "start", "app", check=True)
    time.sleep(4)
    assert not any(machine.is_active("container") for machine in fleet.machines)
    assert page(leader).epoch == epoch, "the job has moved"
    edit(leader, "app.service", "[Service]\nExecStart=\nExecStart=sleep infinity\n")
    runs_on(leader, "app.service")
    runs_on(leader, "web.service")


@pytest.mark.case
def container_behind_a_specifier_is_refused() -> None:
    """`docker run` does not start if a specifier hides its unit or its command, and the corrected units start"""
    for machine in fleet.machines:
        machine.write("/usr/bin/docker", DOCKER, mode=0o755)
    service = "[Service]\nExecStart=docker run --rm app\n"
    files = {"host@.service": service, "system@.service": service, "verb@.service": service.replace("run", "%i")}
    leader = attach(files, "[Unit]\nWants=host@%H system@%o verb@run\n")
    units = [f"host@{leader.name}.service", "system@debian.service", "verb@run.service"]
    for unit in units:
        prints(leader, "electctl doctor", f"electd does not start {unit}")
        assert leader.run("systemctl", "start", unit).returncode != 0
    assert not any(machine.is_active("container") for machine in fleet.machines)
    for template in files:
        edit(leader, template, "[Service]\nExecStart=\nExecStart=sleep infinity\n")
    for unit in units:
        eventually(f"{unit} starts", lambda unit=unit: leader.is_active(unit))


@pytest.mark.case
def files_in_utf_16() -> None:
    """the configuration, the key and the target's drop-in can be saved as UTF-16, also for the services' sandboxes"""
    leader = fleet.ready()
    machine = fleet.others(leader)[0]
    machine.write(f"{UNITS}/app.service", PACKAGED)
    machine.write(f"{UNITS}/{TARGET}.d/app.conf", "[Unit]\nWants=app.service\n")
    for name in ("/etc/electd/electd.conf", "/etc/electd/cluster.key", f"{UNITS}/{TARGET}.d/app.conf"):
        machine.file(name).write_text(machine.file(name).read_text(), encoding="utf-16", newline="\r\n")
    everywhere("cat /etc/electd/electd.conf | electd --check-config --config /dev/stdin", [machine])
    machine.reboot()
    eventually("it follows", lambda: status(machine).get("role") == "follower")
    electctl(leader, f"transfer --to {machine.name}")
    runs_on(machine, "app.service")


@pytest.mark.case
def unit_with_a_backslash_is_listed_once() -> None:
    """the doctor lists a unit under its own name, although `systemctl show` quotes that name"""
    unit = r"backup@srv-my\x2ddata.service"
    leader = attach({"backup@.service": "[Service]\nExecStart=sleep infinity\n"}, f"[Unit]\nWants={unit}\n")
    eventually("the unit runs", lambda: leader.is_active(unit))
    listed = re.findall(r"(?m)^units +(.*)", electctl(leader, "doctor"))
    assert listed == [f"{unit} job.service"], listed


@pytest.mark.case
def job_on_a_new_observer() -> None:
    """an observer reports a copy of the leader's service; one that is attached before its installation never starts"""
    leader = fleet.ready()
    new = fleet.client
    new.switch_on()
    fleet.install(new)
    electctl(new, "join --observer", token=electctl(leader, "token"))
    new.write(f"{UNITS}/job.service", PACKAGED)
    everywhere("systemctl enable --now job", [new])
    prints(new, "electctl status", "job.service belongs to the leader, but is not attached on this host and runs here")
    assert electctl(new, "status").startswith("job.service belongs to the leader")
    assert electctl(new, "doctor", code=1).count("fault: job.service belongs to the leader") == 1
    eventually("the published diagnosis has it", lambda: status(new)["diagnosis"]["severity"] == "fault")
    for command in ("journalctl -u electd", "systemctl show -P StatusText electd"):
        prints(new, command, "job.service belongs to the leader")

    everywhere(f"systemctl disable --now job; rm {UNITS}/job.service", [new])
    edit(new, TARGET, "[Unit]\nWants=job.service\n")
    new.write(f"{UNITS}/job.service", PACKAGED)
    everywhere("systemctl daemon-reload; systemctl enable --now job", [new])
    assert new.show("job", "ConditionResult") == {"ConditionResult": "no"}
    assert "job-unit-on-follower" not in doctor_findings(new)
    eventually("the fault has gone", lambda: status(new)["diagnosis"]["severity"] == "ok")


@pytest.mark.case
def copy_of_a_unit_that_the_leader_lacks() -> None:
    """a follower reports a unit that runs there unattached, even if only the other follower still has it attached"""
    leader = fleet.ready()
    detached, attached = fleet.others(leader)
    write({"app.service": PACKAGED})
    edit(attached, TARGET, "[Unit]\nWants=app.service\n")
    eventually("the hosts differ", lambda: status(detached).get("missing_units"))
    assert "job-unit-on-follower" not in doctor_findings(detached)

    everywhere("systemctl start app", [leader, detached])
    eventually("it is a fault", lambda: status(detached)["diagnosis"]["severity"] == "fault")
    assert "fault: app.service belongs to the leader" in electctl(detached, "doctor", code=1)


@pytest.mark.case
def blocked_after_a_purge() -> None:
    """an enabled service stays blocked after a purge and a reboot, until the file that the purge names is deleted"""
    leader = attach({"app.service": PACKAGED}, "[Unit]\nWants=app.service\n")
    machine = fleet.others(leader)[0]
    everywhere("systemctl enable app; dpkg --remove electd", [machine])
    said = machine.run("dpkg", "--purge", "electd", check=True).stdout
    named = re.search("app.service stays blocked.* delete (.*)", said)
    assert named, said
    machine.reboot()
    assert machine.show("app", "ConditionResult") == {"ConditionResult": "no"}
    everywhere(f"rm {named[1]}; systemctl daemon-reload; systemctl start app; systemctl is-active app", [machine])
