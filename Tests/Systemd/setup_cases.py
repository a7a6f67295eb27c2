# SPDX-License-Identifier: Apache-2.0
"""The first installation: "Set up a cluster" in README.md, word for word, and what can go wrong on the way."""

import re

import pytest

from harness import pages
from harness.paths import ROOT
from harness.releases import previous_package
from harness.systemd.fleet import fleet, status
from harness.systemd.setting_up import (
    UNITS,
    become,
    follow_readme,
    fresh_hosts,
    job_began_once,
    purge,
    readme_hosts,
    serves,
)
from harness.waiting import eventually

pytestmark = pytest.mark.machines("installed")

# Stands in front of systemctl, and kills its caller at the call with this verb.
KILLER = '#!/bin/sh\n[ "$2" = {verb} ] || exec /bin/systemctl "$@"\n{before}\nkill -9 $PPID\n'


@pytest.mark.case
@pytest.mark.ci
@pytest.mark.example("README.md", "db1# electctl create ")
@pytest.mark.example("electd.7", "[Unit]")
@pytest.mark.machines("bare")
def newcomer_follows_the_readme():
    """README's steps lead to a job with an address, which joins do not interrupt and a power cut moves"""
    db1, db2, db3 = fresh_hosts()
    token = follow_readme()
    for machine, words in ((db1, ["create", "prod-db"]), (db2, ["join"]), (db3, ["join"])):
        daemon = machine.show("electd.service", "MainPID")
        said = machine.run("electctl", *words, given=token, check=True).stderr
        assert "wrote" not in said and machine.show("electd.service", "MainPID") == daemon, f"repeated: {said}"
        state = machine.run("systemctl", "is-system-running").stdout.strip()
        assert state == "running", f"a machine is {state}"
    job_began_once(db1)
    db1.cut()
    serves([db2, db3])
    db1.boot()
    become(db1, "db1", "10.0.0.1")
    eventually("db1 is back by itself", lambda: status(db1).get("role") == "follower")


@pytest.mark.case
def services_have_the_documented_users():
    """the daemon runs as the user electd, and only the helpers that electd(8) names run as root"""
    db1 = readme_hosts()[0]
    follow_readme()
    helpers = re.search(r"two helpers, `(.*?)` and `(.*?)`", pages.read("electd.8")).groups()
    users = [("electd", "electd"), *((helper, "root") for helper in helpers)]
    processes = db1.run("ps", "-eo", "unit:40=,user=", check=True).stdout
    assert sorted(re.findall(r"(?m)^(electd[a-z-]*)\.service +(\w+)", processes)) == sorted(users)


@pytest.mark.case
def application_follows_the_readme():
    """README's group opens the socket, and Program= moves a program that dies, although the leader has units"""
    machines = readme_hosts()
    follow_readme()
    db1 = machines[0]
    group = re.search(r"`(SupplementaryGroups=.*?)`", (ROOT / "README.md").read_text())[1]
    unit = f"[Service]\n{group}\nUser=nobody\nExecStart=electctl run --forever -- sleep 1d\n"

    def working():
        return [machine for machine in machines if machine.run("pgrep", "-fx", "sleep 1d").returncode == 0]

    for machine in machines:
        machine.write("/etc/systemd/system/readme-app.service", unit)
        machine.run("systemctl", "start", "readme-app", check=True)
    eventually("the program works on the leader", lambda: working() == [db1])
    for machine in machines:
        machine.run("tee", "-a", "/etc/electd/electd.conf", given="[Ready]\nProgram=run\n", check=True)
        machine.run("systemctl", "reload", "electd", check=True)
    first = eventually("the program works", working)[0]
    first.run("systemctl", "kill", "--signal=KILL", "readme-app")
    eventually("the program has moved", lambda: working() in ([other] for other in fleet.others(first)))


@pytest.mark.case
def normal_steps_leave_no_warning_in_the_journal():
    """create, join, a transfer, a rotation and restarts cause no warning; after `leave`, only systemd warns"""
    machines = readme_hosts()
    db1, _, db3 = machines
    cursors = [machine.journal("-n", "1", "--show-cursor").split()[-1] for machine in machines]
    follow_readme()
    db1.run("electctl", "transfer", "--wait", "--to", "db2", check=True)
    for machine in machines:
        machine.write("/etc/electd/cluster.key", db1.file("/etc/electd/cluster.key").read_text(), mode=0o600)
        machine.run("electctl", "key", "rotate", check=True)
    for machine in machines:
        machine.run("sh", "-c", "systemctl restart electd && electctl wait-ready", check=True)
    db3.run("electctl", "leave", "--force", "--yes", check=True)
    for machine, cursor in zip(machines, cursors):
        # With --after-cursor, systemd 252 would skip the first matching line.
        own = ("-q", "-u", "electd*", "--cursor", cursor)
        assert "leader elected" in machine.journal(*own)
        # A removed daemon exits with 77, which must count as a failure if someone else has removed the host.
        expected = "electd.service: Failed with result 'exit-code'.\n" if machine is db3 else ""
        assert machine.journal(*own, "-p", "warning") == expected


@pytest.mark.case
@pytest.mark.machines("bare")
def readme_then_upgrade():
    """an upgrade of the previous release, set up as in README, keeps the job and address, and both can move"""
    db1, db2, db3 = fresh_hosts(previous_package())
    follow_readme()
    address = db1.show(UNITS[1], "MainPID")
    for machine in (db2, db1, db3):
        fleet.install(machine)
        serves([db1])
    job_began_once(db1)
    assert db1.show(UNITS[1], "MainPID") == address, "the address was interrupted"
    eventually("a transfer", lambda: db1.run("electctl", "transfer").returncode == 0)
    serves([db2, db3])


@pytest.mark.case
def two_hosts_and_a_witness():
    """README's steps with a witness; then the first host is reinstalled, and its token founds nothing"""
    db1, db2, _ = readme_hosts()
    token = follow_readme(witness=True)
    job_began_once(db1)
    purge(db1)
    serves([db2])
    fleet.install(db1)
    done = db1.run("electctl", "join", "--timeout", "20s", given=token)
    assert done.returncode == 124 and "electctl replace db1 --by db1" in done.stderr, f"{done}"
    eventually("db1 is replaced", lambda: db2.run("electctl", "replace", "db1", "--by", "db1").returncode == 0)
    said = db1.run("electctl", "join", given=token, check=True).stderr
    assert said.endswith("1 of 3 hosts may fail\n"), said
    assert status(db1)["cluster_id"] == status(db2)["cluster_id"], "there are two clusters"


@pytest.mark.case
def setup_meets_obstacles():
    """two addresses, a member that cannot be reached, and SIGKILL before and after each call of systemctl"""
    db1, db2, db3 = readme_hosts()
    db1.run("ip", "address", "add", "172.17.0.1/16", "dev", "eth0", check=True)
    done = db1.run("electctl", "create", "prod-db")
    assert done.returncode == 2 and "10.0.0.1:7377, 172.17.0.1:7377" in done.stderr, f"{done}"
    token = ""
    for machine, words in ((db1, ["create", "prod-db", "--address", "10.0.0.1:7400"]), (db2, ["join"])):
        machine.run("systemctl", "disable", "electd", check=True)
        for verb in ("enable", "restart"):
            for before in ("", '/bin/systemctl "$@"'):
                machine.write("/usr/local/bin/systemctl", KILLER.format(verb=verb, before=before), mode=0o755)
                done = machine.run("electctl", *words, given=token)
                assert done.returncode in (-9, 137), f"it was not killed: {done}"
        machine.run("rm", "/usr/local/bin/systemctl")
        token += machine.run("electctl", *words, given=token, check=True).stdout
        machine.run("systemctl", "is-enabled", "electd", check=True)
    db3.run("ip", "rule", "add", "dport", "7400", "blackhole", check=True)
    done = db3.run("electctl", "join", "--timeout", "5s", given=token)
    db3.run("ip", "rule", "del", "dport", "7400", "blackhole", check=True)
    assert done.returncode == 124 and "10.0.0.1:7400: a firewall may block" in done.stderr, f"{done}"
    said = db3.run("electctl", "join", given=token, check=True).stderr
    assert said.endswith("1 of 3 hosts may fail\n"), said
    assert len({status(machine)["cluster_id"] for machine in fleet.machines}) == 1, "there are two clusters"


@pytest.mark.case
def joined_by_configuration_and_cloned():
    """a host that has joined through Join= does not start under another machine id, unless it is a container"""
    db1, db2, db3 = readme_hosts()
    db1.run("electctl", "create", "prod-db", check=True)
    key = db1.file("/etc/electd/cluster.key").read_text()
    db3.run("touch", "/run/.containerenv", check=True)
    for machine in (db2, db3):
        machine.write("/etc/electd/cluster.key", key, mode=0o600)
        machine.write("/etc/electd/electd.conf", "[Cluster]\nName=prod-db\nJoin=10.0.0.1\n")
        machine.run("systemctl", "start", "electd", check=True)
        machine.run("electctl", "wait-ready", "--timeout", "60s", check=True)
    db3.run("rm", "/run/.containerenv", check=True)
    assert starts_as_a_clone(db3)
    assert not starts_as_a_clone(db2)
    assert db2.show("electd.service", "ExecMainStatus") == {"ExecMainStatus": "78"}
    db2.run("systemctl", "restart", "electd", check=True)
    # An old state directory may lack this file, and such a member stays unbound.
    db2.run("rm", "/var/lib/electd/machine", check=True)
    db2.run("systemctl", "restart", "electd", check=True)
    assert starts_as_a_clone(db2)


def starts_as_a_clone(machine):
    own = machine.file("/etc/machine-id").read_text()
    machine.write("/etc/machine-id", "1" * 32 + "\n")
    try:
        return machine.run("systemctl", "restart", "electd").returncode == 0
    finally:
        machine.write("/etc/machine-id", own)
