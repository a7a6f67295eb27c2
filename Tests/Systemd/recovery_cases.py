# SPDX-License-Identifier: Apache-2.0
"""A lost majority, a second cluster, a copy, and slips in the set-up. Each case follows the messages that it gets."""

import contextlib
import shutil

import pytest

from harness.electctl import advised
from harness.releases import previous_package
from harness.systemd.daemon import electctl
from harness.systemd.effects import Effects, process
from harness.systemd.fleet import fleet, status
from harness.systemd.instances import create
from harness.systemd.lab import Machine, at_once
from harness.systemd.setting_up import purge
from harness.waiting import eventually

pytestmark = pytest.mark.machines("bare")

JOB = "[Service]\nExecStart=/usr/local/bin/the-one-job infinity\n[Install]\nWantedBy=electd-leader.target\n"


def install(machine, old=False):
    machine.switch_on()
    fleet.install(machine, previous_package() if old else None)
    shutil.copy(machine.root / "usr/bin/sleep", machine.root / "usr/local/bin/the-one-job")
    machine.write("/etc/systemd/system/one-job.service", JOB)
    machine.run("systemctl", "enable", "one-job", check=True)


def token_of(machine):
    return electctl(machine, "token")


def runs_on(watch, *machines):
    names = [machine.name for machine in machines]
    eventually(f"the job runs on {names}", lambda: watch.places.get("job") == names, within=30)


def job_process(machine):
    return machine.show("one-job", "MainPID")


@contextlib.contextmanager
def cluster(old=(), twice=False):
    """Three hosts after `create` and `join`, those with these numbers of the last release, and a watcher of the job."""
    machines = [*fleet.machines, fleet.client]
    for number, machine in enumerate(fleet.machines, 1):
        install(machine, old=number in old)
    electctl(machines[0], "create prod")
    for machine in fleet.machines[1:]:
        electctl(machine, "join", token_of(machines[0]))
    with Effects(machines, {"job": process("the-one-job")}) as watch:
        runs_on(watch, machines[0])
        yield (*fleet.machines, watch)
    assert twice or not watch.overlaps, f"the job ran twice: {watch.overlaps}"


def recover(machine):
    machine.run("systemctl", "stop", "electd", check=True)
    said = electctl(machine, "recover --keep h1,h2,h3 --yes")
    machine.run("systemctl", "start", "electd", check=True)
    return said


def lose_majority(h1, h2, h3, watch):
    """h2 leads, and so may lead again at once after its start."""
    eventually("h2 takes over", lambda: h1.run("electctl", "transfer", "--to", "h2").returncode == 0)
    runs_on(watch, h2)
    h2.cut()
    h3.cut()
    eventually("h1 names the way out", lambda: "recover --help" in h1.run("electctl", "status").stdout, within=20)
    said = recover(h1)
    runs_on(watch, h1)
    at_once(Machine.boot, (h2, h3))
    return said


def gives_way(machine, to="h1"):
    eventually(f"{machine.name} stops", lambda: machine.show("electd", "ExecMainStatus")["ExecMainStatus"] == "77", 30)
    assert (machine.root / "var/lib/electd/record").exists(), "the record is gone"
    # Until systemd has closed the socket, it accepts a call that nobody will answer.
    eventually("the socket is closed", lambda: not machine.is_active("electd.socket"))
    said = electctl(machine, "status", code=69)
    assert f"run 'electctl token' on {to} and 'electctl join' here" in said, said


def fails_over(leader, watch):
    eventually("a host may fail", lambda: status(leader)["quorum"] == {"needed": 2, "reachable": 3, "voters": 3}, 30)
    leader.cut()
    eventually("the job moves", lambda: watch.places["job"] not in ([], [leader.name]), within=30)


@pytest.mark.case
def hosts_return_after_a_recovery():
    """the survivor runs the job; both hosts return, stop, and follow after join; the job never runs twice"""
    with cluster() as (h1, h2, h3, watch):
        said = lose_majority(h1, h2, h3, watch)
        assert advised(said) == ["token", "join"] and "the job runs twice" in said, said
        job = job_process(h1)
        for machine in (h2, h3):
            gives_way(machine)
        eventually("the split has ended", lambda: "in another cluster" not in h1.run("electctl", "doctor").stdout, 20)
        for machine in (h2, h3):
            assert "add --yes" in electctl(machine, "join", token_of(h1), code=5), "join does not ask"
            electctl(machine, "join --yes", token_of(h1))
        assert job_process(h1) == job, "the job was interrupted"
        fails_over(h1, watch)


@pytest.mark.case
def witness_is_recovered() -> None:
    """both servers are lost; the first one that joins the recovered witness gets the job, and the status says so"""
    h1, h2, h3 = fleet.machines
    for machine in fleet.machines:
        install(machine)
    h3.run("systemctl", "disable", "one-job", check=True)
    electctl(h1, "create prod")
    electctl(h2, "join", token_of(h1))
    electctl(h3, "join --witness", token_of(h1))
    with Effects([*fleet.machines, fleet.client], {"job": process("the-one-job")}) as watch:
        runs_on(watch, h1)
        at_once(Machine.cut, (h1, h2))
        recover(h3)
        electctl(h3, "wait-leader")
        said = h3.run("electctl", "status").stdout
        assert said.startswith("no job runs") and advised(said) == ["token", "join"], said
        for machine in (h1, h2):
            machine.boot()
            gives_way(machine, to="h3")
            electctl(machine, "join --yes", token_of(h3))
            runs_on(watch, h1)
        assert [member["role"] for member in status(h1)["members"]] == ["voter", "voter", "witness"], "other roles"
        outages = [line for line in h3.journal("-u", "electd").splitlines() if "the job did not run" in line]
        assert all("at least" in line for line in outages), f"the witness has not seen their beginning: {outages}"
        fails_over(h1, watch)
    assert not watch.overlaps, f"the job ran twice: {watch.overlaps}"


@pytest.mark.case
@pytest.mark.parametrize("backup", ["etc/electd* etc/systemd/system", "etc/electd*"], ids=["whole", "without units"])
def instance_is_restored(backup: str) -> None:
    """the first host of an instance is reinstalled and joins again; the instance then starts at each boot"""
    h1, h2, _ = fleet.machines
    for machine in fleet.machines:
        install(machine)
    create()
    h1.run("sh", "-c", f"cd / && tar cf /root/backup.tar {backup}", check=True)
    archive = (h1.root / "root/backup.tar").read_bytes()
    h1.erase()
    h1.boot()
    fleet.install(h1)
    (h1.root / "root/backup.tar").write_bytes(archive)
    h1.run("sh", "-c", "tar -C / -xpf /root/backup.tar && systemctl daemon-reload", check=True)
    token = h2.run("electctl", "--instance", "web", "token", check=True).stdout
    electctl(h1, "--instance web join --timeout 3s", token, code=124)
    replace = ["electctl", "--instance", "web", "replace", "h1", "--by", "h1"]
    eventually("h1 gets its place", lambda: h2.run(*replace).returncode == 0, within=40)
    h1.reboot()
    electctl(h1, "--instance web wait-ready --timeout 30s")


@pytest.mark.case
def recovery_by_mistake():
    """the majority keeps its job, also after a power cut; both doctors see the fault, and their advice ends it"""
    with cluster(twice=True) as (h1, h2, h3, watch):
        job = job_process(h1)
        recover(h3)
        runs_on(watch, h1, h3)
        for machine in (h1, h3):
            eventually("a fault", lambda m=machine: "in another cluster" in electctl(m, "doctor", code=1))
        assert job_process(h1) == job, "the job of the majority was interrupted"
        eventually("both remember it", lambda: all((m.root / "var/lib/electd/outlived").exists() for m in (h1, h2)))
        h1.cut()
        h2.cut()
        at_once(Machine.boot, (h1, h2))
        eventually("the majority has a leader again", lambda: status(h2).get("leader"), within=30)
        assert "'Undo a mistaken recovery'" in electctl(h3, "join", token_of(h1)), "join names no way back"
        electctl(h3, "leave --force --yes")
        assert "h3" not in watch.places["job"], "the job still runs on h3"
        *_, replace, _doctor = advised(electctl(h3, "join --timeout 15s", token_of(h1), code=124))
        electctl(h1, replace)
        electctl(h3, "join", token_of(h1))
        assert "another cluster" not in h1.run("electctl", "doctor").stdout, "the fault remains"


@pytest.mark.case
def backup_is_restored_elsewhere():
    """the leader's files on a spare host start nothing; after the advice, that host joins as a new one"""
    with cluster() as (h1, _, _, watch):
        spare, job = fleet.client, job_process(h1)
        install(spare)
        h1.run("tar", "-C", "/", "-cf", "/root/backup.tar", "etc/electd", "var/lib/electd", check=True)
        shutil.copy(h1.root / "root/backup.tar", spare.root / "root")
        spare.run("sh", "-c", "tar -C / -xf /root/backup.tar; systemctl start electd")
        eventually("the copy stops", lambda: spare.show("electd", "ExecMainStatus")["ExecMainStatus"] == "78")
        leave, join = advised(electctl(spare, "status", code=69))
        electctl(spare, leave)
        assert "h4 is an observer" in electctl(spare, join, token_of(h1)), "the spare host has not joined"
        assert job_process(h1) == job and status(h1)["role"] == "leader", "the original was disturbed"


@pytest.mark.case
@pytest.mark.parametrize("old", [[], [2, 3]], ids=["this release", "older members"])
def first_host_is_reinstalled(old):
    """create refuses while a member of either release sends to the host, and the advice brings it back"""
    with cluster(old) as (h1, h2, _, _):
        purge(h1)
        install(h1)
        eventually("h1 is down", lambda: not status(h2)["members"][0]["up"], within=30)
        assert advised(electctl(h1, "status", code=69)) == ["create", "join"], "status gives other advice"
        assert advised(electctl(h1, "create prod", code=5)) == ["token", "join"], "create gives other advice"
        *_, replace, doctor = advised(electctl(h1, "join --timeout 5s", token_of(h2), code=124))
        assert doctor == "doctor", "join does not point to the doctor"
        electctl(h2, replace)
        assert "1 of 3 hosts may fail" in electctl(h1, "join", token_of(h2)), "h1 is not back"


@pytest.mark.case
def slips_are_corrected():
    """an old token, a name in use, a mistyped cluster and a new name for the leader block no later command"""
    with cluster() as (h1, h2, h3, watch):
        spare, old = fleet.client, token_of(h1)
        install(spare)
        # Its own cluster would run the job too.
        spare.run("systemctl", "disable", "one-job", check=True)
        spare.write("/etc/electd/electd.conf", "[Node]\nPriority=7\n")
        electctl(spare, "create prdo")
        assert "cannot fail over" in spare.run("electctl", "doctor").stdout, "the doctor has no remark"
        (step,) = advised(electctl(spare, "create prod", code=5))
        assert "add --yes" in electctl(spare, step, code=2), "leave ends a cluster without a question"
        electctl(spare, f"{step} --yes")
        assert spare.run("systemctl", "is-system-running").stdout.strip() == "running", "a unit has failed"
        electctl(h1, "key rotate")
        for machine in (h2, h3):
            shutil.copy(h1.root / "etc/electd/cluster.key", machine.root / "etc/electd")
            electctl(machine, "key rotate")
        eventually("all have the new key", lambda: not any(status(m).get("without_new_key") for m in (h1, h2, h3)))
        electctl(spare, "join --timeout 4s", old, code=124)
        assert "another --name" in electctl(spare, "join --name h2 --timeout 4s", token_of(h1), code=124), "no advice"
        assert "db4 is an observer" in electctl(spare, "join --name db4", token_of(h1)), "the spare host is not in"
        electctl(spare, "leave")

        (step,) = advised(electctl(h1, "join --name db1", token_of(h2), code=5))
        assert "use --force" in electctl(h1, step, code=5), "leave gives other advice"
        electctl(h1, f"{step} --force --yes")
        assert "1 of 3 hosts may fail" in electctl(h1, "join --name db1", token_of(h2)), "db1 has no vote"
        assert sorted(member["name"] for member in status(h2)["members"]) == ["db1", "h2", "h3"], "a dead voter"
        assert "will not start again" not in h1.run("electctl", "doctor").stdout, "a false fault"
        assert watch.places["job"] in (["h2"], ["h3"]), f"the job runs on {watch.places}"
