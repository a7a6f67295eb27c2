# SPDX-License-Identifier: Apache-2.0
"""An operator's ordinary mistakes are reported by their cause, with advice that helps."""

import re
import time

import pytest

from harness.systemd.daemon import KEY, electctl, follower, says
from harness.systemd.fleet import CONFIGURATION, everywhere, fleet, is_healthy, status
from harness.systemd.jobs import runs_on
from harness.systemd.units import (
    INSTALL,
    UNITS,
    doctor_findings,
    doctor_says,
    edit,
    findings,
    installed,
    prints,
    transferred,
    write,
)
from harness.waiting import eventually

TARGET = "electd-leader.target"
PACKAGED = "[Service]\nExecStart=sleep infinity\nRestart=always\n[Install]\nWantedBy=multi-user.target\n"
UNGUARDED = 'electd_units{state="unguarded"}'
# How long the job runs before it is a fault that no standby has it.
INSTALLATION_TIME = 600


def install_package():
    """Enables and starts app.service on every host, as a Debian package does."""
    write({"app.service": PACKAGED})
    everywhere("systemctl enable --now app")


def app_runs_on(*machines):
    names = [machine.name for machine in machines]
    eventually(
        f"app.service runs on {names}",
        lambda: {machine for machine in fleet.machines if machine.is_active("app")} == set(machines),
    )


def is_fault(machine, word):
    """Whether this finding of the doctor is a fault; None if there is no such finding."""
    return doctor_findings(machine).get(word, {}).get("fault")


@pytest.mark.case
@pytest.mark.parametrize("length", [0, 20])
def key_file_is_too_short(length):
    """a key file that a failed copy has left empty or short is called that, and a good copy is enough to repair it"""
    machine, leader = follower()
    key = machine.file(KEY).read_text()
    machine.write(KEY, key[:length], mode=0o600)
    machine.run("systemctl", "restart", "electd", check=True)
    for said in (says(machine), electctl(machine, "status", code=4), electctl(machine, "doctor", code=1)):
        assert f"{KEY}, which is missing or too short" in said and "LoadCredential" not in said, said
    machine.write(KEY, key, mode=0o600)
    assert fleet.agreed() is leader


@pytest.mark.case
def hidden_key_file_is_too_short():
    """the same holds for a key in a directory that only root may enter"""
    machine, leader = follower()
    key = machine.file(KEY).read_text()
    machine.write("/root/cluster.key", "", mode=0o600)
    edit(machine, "electd.service", "[Service]\nLoadCredential=cluster.key:/root/cluster.key\n")
    everywhere(f"rm {KEY}; systemctl restart electd", [machine])
    assert "is empty or too short" in says(machine)
    machine.write("/root/cluster.key", key, mode=0o600)
    assert fleet.agreed() is leader


@pytest.mark.case
@pytest.mark.ci
@pytest.mark.machines("installed")
def host_is_in_no_cluster():
    """before the setup and after `leave`, the doctor's only advice is to run `create` or `join`"""
    machine = fleet.machines[0]

    def check():
        said = electctl(machine, "doctor", code=69)
        assert "this host is in no cluster" in said and said.endswith("1 fault, no remark\n"), said
        assert re.findall("'(.*?)'", said) == ["electctl create", "electctl join"], said
        assert list(doctor_findings(machine)) == ["daemon-unreachable"]

    check()
    electctl(machine, "create lab")
    electctl(machine, "leave --force --yes")
    check()
    # `leave` keeps a configuration that a person has written.
    machine.write("/etc/electd/electd.conf", CONFIGURATION.format(name=machine.name, lease=fleet.lease))
    electctl(machine, "create lab")
    electctl(machine, "leave --force --yes")
    check()
    electctl(machine, "create lab")
    machine.run("systemctl", "stop", "electd", check=True)
    assert "systemctl start electd" in electctl(machine, "doctor", code=69)


@pytest.mark.case
def host_was_removed_while_down():
    """systemd's status line says that the host was removed, when it learns that and after each later boot"""
    machine, leader = follower()
    machine.shut_down()
    removal = ("electctl", "remove", machine.name, "--force", "--yes")
    eventually("the removal", lambda: leader.run(*removal).returncode == 0)
    for boot in (machine.boot, machine.reboot):
        boot()
        eventually("the daemon has ended", lambda: machine.show("electd", "ExecMainStatus") == {"ExecMainStatus": "77"})
        line = says(machine)
        assert line.startswith(f"{machine.name} was removed from the cluster lab") and "'electctl join'" in line, line


@pytest.mark.case
@pytest.mark.ci
def name_lacks_its_suffix():
    """`Wants=app` attaches the service, also with a specifier, so that it runs on the leader alone"""
    leader = fleet.ready()
    install_package()
    for machine in fleet.machines:
        machine.write(f"{UNITS}/extra@.service", "[Service]\nExecStart=sleep infinity\n")
        edit(machine, TARGET, "[Unit]\nWants=app extra@%H # the app, and dbus\n")
    app_runs_on(leader)
    heir = transferred(leader)
    app_runs_on(heir)
    eventually("the instance runs", lambda: heir.is_active(f"extra@{heir.name}"))
    assert heir.show(f"extra@{heir.name}", "Restart") == {"Restart": "always"}
    leader.run("systemctl", "start", f"extra@{leader.name}", check=True)
    assert not leader.is_active(f"extra@{leader.name}"), "the instance has no gate"
    assert not re.search("unit-name-ignored|unit-not-found|unit-link-only", findings(heir)), findings(heir)
    for machine in fleet.machines:
        seen = status(machine)
        assert not seen.get("missing_units") and not seen.get("unattached_units"), seen


@pytest.mark.case
def slips_are_attached_or_reported():
    """after each slip in a drop-in, the unit is either attached and gated, or neither and reported by the status"""
    machine, _ = follower()
    machine.write(f"{UNITS}/app.service", PACKAGED)
    values = ["app.service,", "app.service,job.service", '"app.service"', "app.servcie", "app.service#", "app-%H"]
    values += [f"{UNITS}/app.service"]
    lines = [*(f"Wants={value}" for value in values), "wants=app.service", "Want=app", "Wants app.service"]
    reported = [f"[Unit]\n{line}\n" for line in lines]
    attached = ["Wants=app.service\n", "[Install]\nWants=app.service\n", "[Unit]\nRequires=app\n"]
    attached += ["[Unit]\nWants=job.service \\ \n app.service\n", "[Unit]\nWants=app.service ; the app\n"]
    attached += ["[Unit]\nWants=app.service\u00a0job.service\n"]
    for target, text in [*((TARGET, text) for text in reported + attached), ("electd-follower.target", reported[0])]:
        is_attached = text in attached
        edit(machine, target, text)
        assert ("app.service" in machine.show(target, "Wants")["Wants"].split()) == is_attached, text
        assert ("zz-electd" in machine.show("app", "DropInPaths")["DropInPaths"]) == is_attached, text
        prints(machine, "electctl metrics", f"{UNGUARDED} {0 if is_attached else 1}\n")
        assert ("without attaching it" in electctl(machine, "status")) != is_attached, text
        edit(machine, target, "")
        prints(machine, "electctl metrics", f"{UNGUARDED} 0\n")


@pytest.mark.case
def old_report_raises_no_alert():
    """a mistake that electd-switch has last reported is no longer counted once the helpers are turned off"""
    machine, _ = follower()
    edit(machine, TARGET, "[Unit]\nWants=app\n")
    prints(machine, "electctl metrics", f"{UNGUARDED} 1\n")
    machine.run("systemctl", "restart", "electd", check=True)
    prints(machine, "electctl metrics", f"{UNGUARDED} 1\n")
    everywhere("systemctl stop electd-switch electd-guard; systemctl mask electd-switch electd-guard", [machine])
    prints(machine, "electctl metrics", f"{UNGUARDED} 0\n")


@pytest.mark.case
def host_was_forgotten():
    """a host on which the service was not attached reports its second copy, even if it may no longer lead"""
    leader = fleet.ready()
    standby, forgotten = fleet.others(leader)
    install_package()
    for machine in (leader, standby):
        edit(machine, TARGET, "[Unit]\nWants=app.service\n")
    everywhere("systemctl disable job", [forgotten])
    app_runs_on(leader, forgotten)
    eventually("the leader knows it", lambda: status(leader).get("without_job") == [forgotten.name])
    remedy = doctor_findings(leader)["job-not-installed"]["step"]
    command = re.search("should never lead, run '(.*?)'", remedy)
    assert remedy.startswith("attach its units there") and command, remedy
    assert f"Repair   {remedy}" in electctl(leader, "status")
    everywhere(command[1], [forgotten])
    eventually("it may not lead", lambda: not status(forgotten).get("without_job"))
    assert is_fault(forgotten, "job-unit-on-follower")
    everywhere("systemctl disable --now app", [forgotten])
    app_runs_on(leader)
    eventually("the cluster is healthy", lambda: is_healthy(status(leader)))


@pytest.mark.case
@pytest.mark.timeout(INSTALLATION_TIME + 600)
def no_standby_has_the_job():
    """a misspelt unit is named, and is a fault after ten minutes if no standby has the job; maintenance is none"""
    leader = fleet.ready()
    # The ten minutes begin again with each leader, so a busy machine must not cause a failover.
    electctl(leader, "set lease=10s")
    first, second = fleet.others(leader)

    def lack_the_job(*machines):
        names = [machine.name for machine in machines]
        eventually(f"{names} lack the job", lambda: status(leader).get("without_job", []) == names)

    def has_fault():
        """Asks the leader's published diagnosis, which is quicker than the doctor."""
        return any(problem["fault"] for problem in status(leader)["diagnosis"]["problems"])

    for machine in (first, second):
        machine.run("systemctl", "disable", "job", check=True)
        edit(machine, TARGET, "[Unit]\nWants=jbo.service\n")
        doctor_says(machine, f"unit-not-found: {TARGET} wants jbo.service")
    lack_the_job(first, second)
    assert is_fault(first, "unit-not-found") is False
    assert is_fault(leader, "job-not-installed") is False

    time.sleep(INSTALLATION_TIME)
    for machine in fleet.machines:
        assert "so a failover would leave it down" in electctl(machine, "doctor", code=1)
        assert is_fault(machine, "job-not-installed")
    assert has_fault()

    # Now `first` is the only standby with the job, and is patched.
    edit(first, TARGET, "[Unit]\nWants=job.service\n")
    lack_the_job(second)
    assert is_fault(leader, "job-not-installed") is False
    electctl(first, "drain --force --yes")
    assert is_fault(leader, "job-not-installed") is False
    electctl(first, "undrain")
    poll = "while [ ! -e /run/enough ]; do electctl status --json | grep -o 'without_job[^]]*'; sleep 0.05; done | uniq"
    polling = leader.start("sh", "-c", poll)
    first.run("systemctl", "stop", "electd", check=True)
    assert is_fault(leader, "job-not-installed") is False
    first.reboot()
    electctl(first, "wait-ready --timeout 2min")
    leader.run("touch", "/run/enough", check=True)
    assert polling.communicate(timeout=30)[0] == f'without_job":["{second.name}"\n'
    assert not has_fault()


@pytest.mark.case
def restart_is_ignored() -> None:
    """a crashed service is restarted although systemd ignores its Restart=, in a wrong section or with a comment"""
    service = "[Service]\nExecStart=sleep infinity\n"
    files = {
        "section.service": f"{service}{INSTALL}Restart=always\n",
        "comment.service": f"{service}Restart=always  # keep it up\n{INSTALL}",
    }
    with installed(files) as leader:
        for unit in files:
            runs_on(leader, unit)
            assert leader.show(unit, "Restart") == {"Restart": "no"}, "systemd has accepted the line"
            first = leader.show(unit, "InvocationID")
            leader.run("systemctl", "kill", "--signal=KILL", unit, check=True)
            eventually(f"{unit} restarts", lambda one=unit, old=first: leader.show(one, "InvocationID") != old)
            runs_on(leader, unit)
