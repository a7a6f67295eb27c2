# SPDX-License-Identifier: Apache-2.0
"""The packages are installed, upgraded and removed."""

import re
import shutil
import sys
import tempfile
import time

import pytest

from harness.paths import ROOT
from harness.releases import previous_package
from harness.systemd import ticks
from harness.systemd.fleet import fleet, next_release, package, page, says_unreachable
from harness.systemd.jobs import UNIT, WANTED, runs_on
from harness.systemd.lab import command
from harness.systemd.releases import install_previous_release, purge
from harness.systemd.units import invocations, own_processes
from harness.waiting import eventually

HELPERS = "electd-switch electd-guard"


def is_running(machine):
    """Checks that no unit of a machine has failed."""
    state = machine.run("systemctl", "is-system-running").stdout.strip()
    failed = machine.run("systemctl", "--failed", "--no-legend").stdout
    assert state == "running", f"{machine.name} is {state}: {failed}"


@pytest.mark.case
@pytest.mark.ci
@pytest.mark.machines("bare")
def installed_unconfigured():
    """electd is inactive and not failed after `dpkg -i` without a configuration, and electctl exits with 69"""
    for machine in fleet.machines:
        fleet.install(machine)
        for unit in ("electd.service", "electd.socket", "electd-switch.service"):
            shown = machine.show(unit, "ActiveState", "Result", "UnitFileState")
            assert shown["ActiveState"] == "inactive", f"{unit} on {machine.name} is {shown}"
            assert (shown["UnitFileState"] == "enabled") != ("switch" in unit), f"{unit} on {machine.name} is {shown}"
        says_unreachable(machine)
        started = machine.run("systemctl", "start", "electd.service")
        assert started.returncode == 0, f"a start without a configuration fails: {started.stderr}"
        shown = machine.show("electd.service", "ActiveState", "ConditionResult")
        assert shown == {"ActiveState": "inactive", "ConditionResult": "no"}, f"electd.service is {shown}"
        is_running(machine)


@pytest.mark.case
@pytest.mark.ci
def upgraded():
    """upgrades of all three hosts, one after another, change neither the leader nor the job"""
    leader = fleet.ready()
    epoch = page(leader).epoch
    lines = {machine.name: fleet.job_lines(machine) for machine in fleet.machines}
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
        later = next_release(fleet.package, directory)
        for machine in fleet.machines:
            before = invocations(machine)
            fleet.install(machine, later)
            after = invocations(machine)
            assert len(after) == 3 and after.isdisjoint(before), "the daemon and its helpers were not all restarted"
            assert fleet.agreed() is leader and page(leader).epoch == epoch, (
                f"the upgrade of {machine.name} has changed the leader"
            )
    for machine in fleet.machines:
        fleet.job_went_on(machine, lines[machine.name])


@pytest.mark.case
def upgrade_keeps_the_socket():
    """clients always get an answer during an upgrade, because the socket stays open"""
    machine = fleet.others(fleet.ready())[0]
    before = machine.show("electd.socket", "InvocationID")
    asking = machine.start(
        "sh", "-c",
        "while [ ! -e /run/enough ]; do electctl leader >/dev/null 2>&1 || echo $?; done",
    )
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
        fleet.install(machine, next_release(fleet.package, directory))
    time.sleep(1)
    machine.run("touch", "/run/enough", check=True)
    codes = asking.communicate(timeout=30)[0].split()
    machine.run("rm", "/run/enough")
    fleet.install(machine)
    # A daemon that has just started may answer "unsure": then electctl exits with 4.
    assert "69" not in codes, f"electctl exits with {codes}"
    assert machine.show("electd.socket", "InvocationID") == before, "the socket was restarted"


@pytest.mark.case
def http_service():
    """electd-http runs right after its installation, on loopback, and waits for a late address at boot"""
    http = package("electd-http", target="http deb")
    leader = fleet.ready()
    other = fleet.others(leader)[0]
    try:
        for machine in (leader, other):
            fleet.install(machine, http)
            eventually("an answer of electd-http", lambda: get(machine, "/livez").startswith("200"), within=10)
            is_running(machine)
        fleet.transfer(other)
        assert get(other, "/leader").startswith("200"), "the leader does not answer /leader with 200"
        assert get(leader, "/leader").startswith("503"), "a follower does not answer /leader with 503"
        assert "electd_is_leader 0" in get(leader, "/metrics"), get(leader, "/metrics")

        assert not get(other, "/livez", leader.address), "electd-http answers other hosts by default"
        leader.write("/etc/default/electd-http", f"ELECTD_HTTP_OPTIONS=--listen {LATE}:7378\n")
        leader.reboot()
        # By default, systemd gives up after five starts in ten seconds.
        time.sleep(7)
        leader.run("ip", "addr", "add", f"{LATE}/24", "dev", "eth0", check=True)
        answers = lambda: get(other, "/readyz", LATE).startswith("200")
        eventually("an answer of electd-http to another host", answers, within=10)
    finally:
        for machine in (leader, other):
            machine.run("ip", "addr", "del", f"{LATE}/24", "dev", "eth0")
            machine.run("rm", "-f", "/etc/default/electd-http")
            purge(machine, "electd-http")


@pytest.mark.case
@pytest.mark.machines("bare")
def upgraded_from_the_previous_release():
    """the job keeps running during an upgrade from the previous release, which leaves no dead link"""
    leader = install_previous_release()
    for machine in fleet.machines:
        machine.run("rm", "-rf", ticks.LOG)
        machine.write(ticks.PROGRAM, ticks.SCRIPT)
        machine.write(UNIT, ticks.unit("ticking", WANTED, more="PartOf=electd-leader.target"))
        machine.run("systemctl", "enable", "ticking.service", check=True)
    try:
        runs_on(leader)
        epoch = page(leader).epoch
        for machine in [*fleet.others(leader), leader]:
            fleet.install(machine)
            machine.run("electctl", "wait-ready", "--timeout", "30s", check=True)
            assert fleet.agreed() is leader and page(leader).epoch == epoch, "the leader has changed"
            runs_on(leader)
            assert not machine.run("find", "/etc/systemd/system", "-xtype", "l", "-name", "electd*").stdout
        assert len(ticks.runs([leader])) == 1, "the job was stopped or started again"
        for heir in (*fleet.others(leader), leader):
            fleet.transfer(heir)
            runs_on(heir)
        ticks.never_at_once(fleet.machines)
    finally:
        for machine in fleet.machines:
            machine.run("systemctl", "disable", "--now", "ticking")
            machine.run("rm", "-f", UNIT)
            machine.run("systemctl", "daemon-reload")


@pytest.mark.case
@pytest.mark.machines("bare")
def upgrade_keeps_the_masks():
    """an upgrade keeps the job and the masks of a host with units, and the helpers do not start without the daemon"""
    leader = install_previous_release()
    standby, masked = fleet.others(leader)
    masked.run("sh", "-ec", f"systemctl stop {HELPERS}; systemctl mask {HELPERS}", check=True)
    epoch = page(leader).epoch
    lines = fleet.job_lines(leader)
    for machine in (masked, standby, leader):
        before = invocations(machine)
        said = fleet.install(machine)
        assert not re.search("(?i)error|failed", said), said
        after = invocations(machine)
        assert before.isdisjoint(after) and len(after) == len(before) == (1 if machine is masked else 3)
        assert fleet.agreed() is leader and page(leader).epoch == epoch, "the leader has changed"
    fleet.job_went_on(leader, lines)
    masked.run("sh", "-ec", f"[ $(systemctl is-enabled electd-switch) = masked ]; systemctl unmask {HELPERS}", check=True)
    for machine in (masked, standby):
        machine.run("systemctl", "disable", "--now", "electd", check=True)
        machine.reboot()
        assert not own_processes(machine)
        machine.run("systemctl", "enable", "--now", "electd", check=True)
        eventually("the helpers start with the daemon", lambda one=machine: len(invocations(one)) == 3)


@pytest.mark.case
@pytest.mark.machines("bare")
def upgrade_of_a_disabled_host():
    """the helpers also stay off if electd was disabled just before the upgrade, and a purge leaves no link of theirs"""
    machine = fleet.others(install_previous_release())[0]
    machine.run("sh", "-ec", f"systemctl disable --now electd; systemctl stop {HELPERS}", check=True)
    fleet.install(machine)
    assert not own_processes(machine)
    machine.reboot()
    assert not own_processes(machine)
    purge(machine)
    assert not machine.run("find", "/etc/systemd", "/var/lib/systemd", "-name", "electd-switch.service*").stdout


@pytest.mark.machines("bare")
def test_upgraded_and_downgraded_again():
    """the steps of UPGRADING.md lead from the previous release and back to it, whose units need no newer file"""

    def printed(machine, line, more=""):
        assert f"`{line}`" in (ROOT / "UPGRADING.md").read_text()
        machine.run("sh", "-c", f"{line.replace('db2', machine.name)} {more}", check=True)

    def install(machine, file, line):
        shutil.copy(file, machine.root / "root/wanted.deb")
        # Both packages have the same version until the next release gets its number.
        printed(machine, line, "--yes --reinstall /root/wanted.deb")
        checksums = "dpkg-deb --ctrl-tarfile /root/wanted.deb | tar -xO ./md5sums"
        machine.run("sh", "-c", f"{checksums} | cmp - /var/lib/dpkg/info/electd.md5sums", check=True)

    leader = install_previous_release()
    machines = [*fleet.others(leader), leader]
    for machine in machines:
        printed(machine, "electctl ok-to-stop", "--wait --timeout 1min")
        install(machine, fleet.package, "apt install")
        printed(machine, "electctl wait-ready")
        printed(machine, "electctl doctor")
        if machine is machines[0]:
            printed(machine, "electctl --all transfer --verify db2")
    leader = fleet.agreed()
    for machine in [*fleet.others(leader), leader]:
        printed(machine, "electctl ok-to-stop --wait --timeout 1min && systemctl stop electd 'electd@*'")
        install(machine, previous_package(), "apt install --allow-downgrades")
        printed(machine, "systemctl start electd && electctl wait-leader")
        printed(machine, "electctl doctor")
    eventually("all are online", lambda: all(one.is_active("electd-online.target") for one in machines))
    successor = fleet.others(fleet.agreed())[0]
    fleet.transfer(successor)
    fleet.job_runs_on(successor)


# An address that no machine has right after its boot.
LATE = "10.88.0.77"
# Sends a GET request from inside a network namespace.
GET = """
import http.client, sys
connection = http.client.HTTPConnection(sys.argv[1], 7378, timeout=5)
connection.request("GET", sys.argv[2])
response = connection.getresponse()
print(response.status, response.read().decode())
"""


def get(machine, path, host="127.0.0.1"):
    """The status and the body of a reply of electd-http, or an empty text if there is none."""
    words = ["ip", "netns", "exec", machine.namespace, sys.executable, "-c", GET, host, path]
    return command(*words, check=False).stdout


@pytest.mark.case
@pytest.mark.ci
def removed_and_purged():
    """a removed package leaves its state for the next installation, and a purged one leaves only the gates"""
    leader = fleet.ready()
    machine = fleet.others(leader)[0]
    machine.run("dpkg", "-r", "electd", check=True)
    for unit in ("electd.service", "electd.socket"):
        assert not machine.is_active(unit), f"{unit} is still active"
    assert machine.file("/var/lib/electd/record").exists(), "the record is gone"
    fleet.install(machine)
    fleet.ready()
    machine.run("systemctl", "disable", "job.service", check=True)
    # electd(8) lets the state have a disk of its own.
    machine.run("mount", "--bind", "/var/lib/electd", "/var/lib/electd", check=True)
    purge(machine)
    machine.run("rm", "/etc/systemd/system/job.service.d/zz-electd.conf", check=True)
    machine.run("sh", "-ec", "umount /var/lib/electd; rmdir /var/lib/electd", check=True)
    names = machine.run("sh", "-c", "grep ^electd /etc/passwd /etc/group").stdout
    assert not names, f"the package leaves {names}"
    left = machine.run(
        "sh", "-c", "find / -xdev -name '*electd*' ! -path '/proc/*' ! -path '/root/*' | sort"
    ).stdout.split()
    left = [path for path in left if "/overlay" not in path]
    assert not left, f"the package leaves the files {left}"
    units = machine.run("systemctl", "list-units", "--all", "electd*", "--no-legend").stdout.strip()
    assert not units, f"the package leaves the units {units}"


@pytest.mark.case
def installed_by_apt():
    """`apt install` on a host without polkit installs no other package, and no unit fails"""
    machine = fleet.machines[0]
    purge(machine)
    purge(machine, "polkitd")
    machine.run("systemctl", "reset-failed")
    shutil.copy(fleet.package, machine.root / "root/new.deb")
    said = machine.run("apt-get", "install", "--yes", "/root/new.deb", check=True).stdout
    assert "0 upgraded, 1 newly installed" in said, f"apt says {said}"
    is_running(machine)
