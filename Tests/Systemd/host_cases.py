# SPDX-License-Identifier: Apache-2.0
"""The host of the daemon: late parts at boot, its configuration, and moved or removed files."""

import contextlib
import pathlib
import re
import subprocess
import tempfile
import time

import pytest

from harness.pages import example
from harness.paths import ROOT
from harness.systemd.daemon import KEY, follower, moved, says
from harness.systemd.fleet import fleet, status
from harness.waiting import eventually

CONFIGURATION = "/etc/electd/electd.conf"


def reload_units(machine):
    machine.run("systemctl", "daemon-reload", check=True)


@contextlib.contextmanager
def configured(machine, change):
    """Changes the configuration of a machine until the block ends."""
    file = machine.root / CONFIGURATION.lstrip("/")
    good = file.read_text()
    machine.write(CONFIGURATION, change(good))
    try:
        yield
    finally:
        machine.write(CONFIGURATION, good)
        machine.run("systemctl", "reset-failed")
        machine.run("systemctl", "restart", "electd.service")


# The first installation.


@pytest.mark.case
def namesakes_are_told():
    """`electctl status`, `systemctl status` and the journal report that two hosts have the same name"""
    fleet.ready()
    machine, other, _ = fleet.machines
    for one in fleet.machines:
        one.run("systemctl", "stop", "electd.service", check=True)
    with contextlib.ExitStack() as stack:
        for one in (machine, other):
            for path in ("/var/lib/electd", KEY, CONFIGURATION):
                stack.enter_context(moved(one, path))
            stack.callback(one.run, "sh", "-c", "systemctl stop electd; rm -r /var/lib/electd")
            one.write(CONFIGURATION, "[Cluster]\nName=new\n[Node]\nName=db1\n")
            one.write(KEY, "c2Vjb25kIGtleSBvZiBhIGxhYiwgbm90IGEgc2VjcmU=\n", mode=0o600)
            one.run(
                "electctl", "init", "--member", f"db1={machine.address}:7377",
                "--member", f"db2={other.address}:7377", check=True,
            )
            one.run("systemctl", "start", "electd.service", check=True)
        for one, said in (
            (machine, f"the host at {other.address}:7377 is also named db1"),
            (other, f"this host is called db1, and {other.address}:7377 is the address of db2"),
        ):
            eventually(f"{one.name} reports {said!r}", lambda: said in says(one), within=20)
            assert said in one.run("electctl", "status").stdout, f"electctl status does not report {said!r}"
            assert said in one.journal("-u", "electd"), f"the journal does not contain {said!r}"
    for one in fleet.machines:
        one.run("systemctl", "start", "electd.service", check=True)
    fleet.agreed()


# Starting.


@pytest.mark.case
def electd_brings_its_switch():
    """`systemctl start electd` also starts electd-switch, which starts the job"""
    fleet.ready()
    for machine in fleet.machines:
        machine.run("systemctl", "stop", "electd.service", "electd-switch.service", check=True)
    for machine in fleet.machines:
        machine.run("systemctl", "start", "electd.service", check=True)
    fleet.job_runs_on(fleet.agreed())


@pytest.mark.case
def host_name_comes_late():
    """a member whose host name is not yet set at boot keeps its name in the cluster"""
    machine, leader = follower()
    with configured(machine, lambda text: text.replace(f"Name={machine.name}\n", "")):
        machine.run("hostname", "localhost", check=True)
        machine.run("systemctl", "restart", "electd.service", check=True)
        assert fleet.agreed() is leader, "the leader has changed"
        assert status(machine)["self"] == machine.name, f"the name is {status(machine)['self']}"
        machine.run("hostname", machine.name, check=True)


@pytest.mark.case
def disk_comes_late():
    """the daemon waits until the disk of its state directory is mounted, and creates no new identity"""
    machine, leader = follower()
    unit = "/etc/systemd/system/var-lib-electd.mount"
    machine.run("systemctl", "stop", "electd.service", check=True)
    machine.run("mv", "/var/lib/electd", "/srv/disk", check=True)
    machine.write(unit, "[Mount]\nWhat=/srv/disk\nWhere=/var/lib/electd\nType=none\nOptions=bind\n")
    reload_units(machine)
    try:
        machine.run("systemctl", "start", "electd.service", check=True)
        assert "waiting for the file system at /var/lib/electd" in says(machine), says(machine)
        left = machine.run("ls", "-A", "/var/lib/electd", check=True).stdout
        assert not left, f"the daemon has created {left}"
        machine.run("systemctl", "start", "var-lib-electd.mount", check=True)
        assert fleet.agreed() is leader, "the leader has changed"
    finally:
        machine.run("systemctl", "stop", "electd.service")
        machine.run("systemctl", "stop", "var-lib-electd.mount")
        machine.run("sh", "-c", f"rm {unit}; rmdir /var/lib/electd; mv /srv/disk /var/lib/electd")
        reload_units(machine)


@pytest.mark.case
def needs_neither_init_nor_haste():
    """a host without a state directory waits for a cluster, and creates nothing by itself"""
    machine, leader = follower()
    machine.run("systemctl", "stop", "electd.service", check=True)
    with moved(machine, "/var/lib/electd") as bring:
        machine.run("systemctl", "start", "electd.service", check=True)
        assert "waiting for a cluster" in says(machine), says(machine)
        machine.run("rmdir", "/var/lib/electd", check=True)
        bring()
        assert fleet.agreed() is leader, "the leader has changed"


# Units that need a leader.


@pytest.mark.case
def waits_for_a_leader():
    """electd-wait-leader.service becomes active once there is a leader, and units that require it wait"""
    fleet.ready()
    for machine in fleet.machines:
        machine.run("systemctl", "stop", "electd.service", check=True)
    machine = fleet.machines[0]
    # The wait has been active since the first leader, so put it back into its state at boot.
    machine.run("systemctl", "stop", "electd-wait-leader.service", check=True)
    fails_with_the_wait(machine)
    machine.run("systemctl", "--no-block", "start", "electd-wait-leader.service", check=True)
    assert not machine.is_active("electd.service"), "the unit has started an electd that was stopped"
    state = machine.show("electd-wait-leader.service", "ActiveState")["ActiveState"]
    assert state == "activating", f"without a majority the unit is {state}"
    machine.run("systemctl", "start", "electd.service", check=True)
    fleet.ready()
    eventually("the unit is active", lambda: machine.is_active("electd-wait-leader.service"))
    machine.run("systemctl", "stop", "electd-wait-leader.service", check=True)


def fails_with_the_wait(machine):
    """Checks that a unit that requires the wait is not started if there is no leader in time."""
    unit = "/etc/systemd/system/needs-a-leader.service"
    hurry = "/etc/systemd/system/electd-wait-leader.service.d/hurry.conf"
    wait = "electd-wait-leader.service"
    needs = f"[Unit]\nRequires={wait}\nAfter={wait}\n"
    machine.write(unit, f"{needs}[Service]\nType=oneshot\nExecStart=/bin/touch /run/started\n")
    command = "ExecStart=\nExecStart=/usr/bin/electctl wait-leader --quiet --timeout 500ms"
    machine.write(hurry, f"[Service]\n{command}\n")
    machine.run("systemctl", "daemon-reload", check=True)
    try:
        started = machine.run("systemctl", "start", "needs-a-leader.service")
        assert started.returncode != 0, "the unit is started without a leader"
        shown = machine.show(wait, "ExecMainStatus")
        assert shown == {"ExecMainStatus": "124"}, f"the wait ends with {shown}"
        assert machine.run("test", "-e", "/run/started").returncode == 1, "the unit has run"
    finally:
        machine.run("rm", unit, hurry)
        machine.run("systemctl", "daemon-reload", check=True)
        machine.run("systemctl", "reset-failed")


ONLINE = """[Service]
Type=oneshot
RemainAfterExit=yes
EnvironmentFile=/run/electd/status.env
ExecStart=/bin/sh -c 'echo "$ELECTD_LEADER" >/run/online'

[Install]
WantedBy=electd-online.target
"""

NEEDS = """[Unit]
Requires=electd-wait-leader.service
After=electd-wait-leader.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/touch /run/needs

[Install]
WantedBy=multi-user.target
"""


@pytest.mark.case
def leader_comes_late():
    """after a power cut of all hosts, a boot ends without a leader, and units that need one start later"""
    fleet.ready()
    machine, *others = fleet.machines
    needs = r"needs\x2dleader.service"
    hurry = "/etc/systemd/system/electd-wait-leader.service.d/hurry.conf"
    command = "ExecStart=\nExecStart=/usr/bin/electctl wait-leader --quiet --timeout 500ms"
    machine.write(hurry, f"[Service]\n{command}\n")
    machine.write("/etc/systemd/system/online.service", ONLINE)
    machine.write(f"/etc/systemd/system/{needs}", NEEDS)
    reload_units(machine)
    machine.run("systemctl", "enable", "online.service", needs, check=True)
    try:
        for one in fleet.machines:
            one.cut()
        machine.boot()
        state = machine.run("systemctl", "is-system-running").stdout.strip()
        # The wait for a leader has reached its time limit, so its unit has failed.
        assert state == "degraded", f"without a leader the boot ends as {state}"
        for unit in ("online.service", needs):
            assert not machine.is_active(unit), f"{unit} runs without a leader"
        for one in others:
            one.boot()
        leader = fleet.agreed()
        for unit in ("online.service", needs):
            eventually(f"{unit} runs", lambda: machine.is_active(unit), within=20)
        seen = machine.run("cat", "/run/online", check=True).stdout.strip()
        assert seen == leader.name, f"the unit has read the leader '{seen}'"
        machine.run("systemctl", "stop", "online.service", check=True)
        machine.run("systemctl", "restart", "electd", check=True)
        eventually("the next wait is over", lambda: not machine.is_active("electd-online.service"))
        time.sleep(1)
        assert not machine.is_active("online.service"), "a restart of electd has started a stopped unit"
    finally:
        machine.run("systemctl", "disable", "--now", "online.service", needs)
        machine.run("sh", "-c", f"rm {hurry} /etc/systemd/system/online.service "
                    "/etc/systemd/system/needs*.service")
        reload_units(machine)
        machine.run("systemctl", "reset-failed")


@pytest.mark.case
def idle_unit_is_named():
    """status and doctor name a unit of the leader that does not run, with the reason"""
    leader = fleet.ready()
    unit = "/etc/systemd/system/broken.service"
    leader.write(unit, "[Service]\nExecStart=/bin/false\n[Install]\nWantedBy=electd-leader.target\n")
    try:
        leader.run("systemctl", "enable", "--now", "broken.service", check=True)
        said = "broken.service is restarting: exit-code"
        eventually("electctl status names the unit", lambda: said in leader.run("electctl", "status").stdout, within=20)

        # systemd forgets the reason at each restart, so a single look can miss it.
        def is_a_fault():
            done = leader.run("electctl", "doctor")
            return done.returncode == 1 and said in done.stdout

        eventually("the doctor names the unit", is_a_fault, within=20)
        told = leader.journal("-u", "broken.service")
        assert "Failed with result 'exit-code'" in told, f"the journal says {told}"
    finally:
        leader.run("systemctl", "disable", "--now", "broken.service")
        leader.run("rm", unit)
        reload_units(leader)
        leader.run("systemctl", "reset-failed")


# Files in other places.


def drop_in(said):
    """The text of the drop-in that this message tells the user to write."""
    lines = re.search(r"add the lines '(\[Service\])' and '(\w+=[^']+)'", said)
    assert lines, f"the message names no lines: {said}"
    return f"{lines[1]}\n{lines[2]}\n"


@pytest.mark.case
def state_and_key_elsewhere():
    """State= and Key= with other paths work after the user adds the lines that the status names"""
    machine, leader = follower()
    more = "\n[Cluster]\nKey=/srv/cluster.key\n[Paths]\nState=/srv/electd\n"
    own = "/etc/systemd/system/electd.service.d/own.conf"
    machine.run("systemctl", "stop", "electd.service", check=True)
    machine.run("mv", "/var/lib/electd", "/srv/electd", check=True)
    machine.run("mv", KEY, "/srv/cluster.key", check=True)
    try:
        with configured(machine, lambda text: text + more):
            machine.run("systemctl", "--no-block", "start", "electd.service", check=True)
            eventually("the status names LoadCredential=", lambda: "LoadCredential=" in says(machine))
            lines = drop_in(says(machine))
            machine.write(own, lines)
            reload_units(machine)
            eventually("the status names ReadWritePaths=", lambda: "ReadWritePaths=" in says(machine))
            machine.write(own, lines + drop_in(says(machine)))
            reload_units(machine)
            assert fleet.agreed() is leader, "the leader has changed"
            # The manual page shows both lines in one file.
            told = set((machine.root / own.lstrip("/")).read_text().splitlines())
            page_has = set(example("electd.8", "[Service]\nReadWrite").splitlines())
            assert told == page_has, f"electd(8) has {page_has}, and the status names {told}"
            machine.run("systemctl", "stop", "electd.service", check=True)
    finally:
        machine.run("systemctl", "stop", "electd.service")
        machine.run("sh", "-c", f"rm -r {own}; rm -rf /var/lib/electd; mv /srv/electd /var/lib/electd")
        machine.run("mv", "/srv/cluster.key", KEY)
        reload_units(machine)


@pytest.mark.case
def runtime_directory_removed():
    """a restart after `rm -r /run/electd` creates all its files again"""
    machine, leader = follower()
    machine.run("rm", "-r", "/run/electd", check=True)
    machine.run("systemctl", "restart", "electd.service", check=True)
    assert fleet.agreed() is leader, "the leader has changed"
    eventually("an answer of the daemon", lambda: status(machine).get("leader") == leader.name)


READER = """#include "lease.h"
int main(void)
{
    struct electd_lease lease;
    electd_lease_open(&lease, NULL);
    return electd_lease_epoch(&lease, 1000000) ? 0 : 3;
}
"""

FILES = """. /run/electd/status.env
[ "$ELECTD_ROLE" = leader ] &&
    [ "$ELECTD_BOOT_ID" = "$(cat /proc/sys/kernel/random/boot_id)" ]
"""


@pytest.mark.case
def boot_id_of_a_container():
    """lease page and status files also work for programs in containers that see another boot ID"""
    leader = fleet.ready()
    with tempfile.TemporaryDirectory() as directory:
        source = pathlib.Path(directory) / "reader.c"
        source.write_text(READER)
        compiled = subprocess.run(
            ["cc", "-static", f"-I{ROOT}/Packaging/dev", "-o", leader.root / "root/reader", source],
            capture_output=True,
            text=True,
        )
        assert compiled.returncode == 0, compiled.stderr
    done = leader.run("sh", "-c", FILES)
    assert done.returncode == 0, f"by the status files, the leader does not lead: {done}"
    assert leader.run("/root/reader").returncode == 0, "by the lease page, the leader does not lead"
    # With its own /proc, a program reads another boot ID, as in another container that shares /run/electd.
    own = ["unshare", "--mount", "--pid", "--fork", "--mount-proc"]
    ids = [leader.run(*words, "cat", "/proc/sys/kernel/random/boot_id").stdout for words in ([], own)]
    assert ids[0] != ids[1], "both programs read the same boot ID"
    done = leader.run(*own, "/root/reader")
    assert done.returncode == 0, f"by the lease page in another container, the leader does not lead: {done}"
