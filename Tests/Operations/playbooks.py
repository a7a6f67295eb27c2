# SPDX-License-Identifier: Apache-2.0
"""The life of one cluster under the real Ansible, over SSH. Each case continues where the previous one has ended."""

import json

import pytest

from harness.systemd.ansible import Controller
from harness.systemd.site_lab import LEASE, Site, broken, install_instance_job, install_job, roles, shell, status
from harness.waiting import eventually

pytestmark = pytest.mark.timeout(1200)
WEB = "-e electd_instance=web"


@pytest.fixture(scope="module")
def site():
    with Site(5) as site:
        yield site


@pytest.fixture(scope="module")
def ansible(site, tmp_path_factory):
    return Controller(site, tmp_path_factory.mktemp("controller"))


def has_key(machine):
    return (machine.root / "etc/electd/cluster.key").exists()


@pytest.mark.case
def creates_only_when_told_to(site, ansible):
    ansible.run("cluster.yml --check -e electd_create=true")
    ansible.run("cluster.yml", fails_with="To create one, add")
    assert not any(map(has_key, site.machines))


@pytest.mark.case
@pytest.mark.example("Packaging/ansible", "electd:")
def creates_a_cluster(site, ansible):
    db1, db2, *_ = site.machines
    ansible.run_as_printed("cluster.yml -e electd_create=true")
    assert roles(db2) == {"db1": "voter", "db2": "voter", "db3": "witness"}
    assert {"lease=2s", "heartbeat=200ms", "max-voters=5"} <= set(shell(db2, "electctl settings").split())
    for machine in (db1, db2):
        assert "[Switch]" not in shell(machine, "cat /etc/electd/electd.conf")
        install_job(machine)


@pytest.mark.case
def changes_the_lease(site, ansible):
    ansible.variables["electd_settings"] = {"lease": f"{LEASE}s", "admission": "approve", "auto-replace": False}
    with site.watched("change the lease"):
        assert ansible.run("cluster.yml") > 0
    for machine in site.machines[:3]:
        assert status(machine)["settings"]["lease_ms"] == LEASE * 1000
        assert "configuration-" not in machine.run("electctl", "doctor", "--json").stdout


@pytest.mark.case
def changes_nothing_when_repeated(site, ansible):
    decree = status(site.server())["decree"]
    with site.watched("run again"):
        assert ansible.run("cluster.yml -e electd_create=true") == 0
    assert status(site.server())["decree"] == decree


@pytest.mark.case
def starts_a_stopped_member(site, ansible):
    db3 = site.machines[2]
    shell(db3, "systemctl stop electd")
    assert ansible.run("cluster.yml") == 1
    assert status(db3)["role"] == "follower"


@pytest.mark.case
def adds_a_host(site, ansible):
    ansible.hosts["db4"] = {"electd_address": "10.0.0.4"}
    with site.watched("add a host"):
        assert ansible.run("cluster.yml --check") > 0
        assert "db4" not in roles(site.server())
        ansible.run("cluster.yml")
    assert roles(site.machines[3])["db4"] == "observer"


@pytest.mark.case
def creates_an_instance(site, ansible):
    with site.watched("create an instance"):
        ansible.run(f"cluster.yml {WEB} -e electd_create=true", fails_with="its own UDP port")
        ansible.run_as_printed(f"cluster.yml {WEB} -e electd_port=7379 -e electd_create=true")
        assert ansible.run(f"cluster.yml {WEB}") == 0
    assert "repeat it with -e electd_instance=default" in ansible.log
    for machine in site.machines[:4]:
        assert roles(machine, "web") == roles(machine)
        assert "configuration-" not in machine.run("electctl", "--instance", "web", "doctor", "--json").stdout
    for machine in site.machines[:2]:
        install_instance_job(machine)
    site.instance_server()


@pytest.mark.case
def reboots_nothing_beside_a_dead_host(site, ansible):
    shell(site.machines[0], "electctl transfer --to db1 && electctl wait-ready")
    site.machines[1].cut()
    del ansible.hosts["db2"]
    with site.watched("reboot with db2 dead"):
        ansible.run("reboot.yml -e electd_timeout=3s", fails_with="bring back db2 first")
    assert ansible.reboots == []


@pytest.mark.case
def replaces_a_dead_host_only_when_told_to(site, ansible):
    with site.watched("replace a dead host"):
        assert ansible.run("cluster.yml") == 0
        assert "db2 remains a member" in ansible.log
        ansible.hosts["db5"] = None
        ansible.run_as_printed("cluster.yml -e '{electd_replace: {db2: db5}}'")
        install_job(site.machines[4])
        assert "repeat it with -e electd_instance=web" in ansible.log
        ansible.run(f"cluster.yml -e '{{electd_replace: {{db2: db5}}}}' {WEB}")
        install_instance_job(site.machines[4])
    expected = {"db1": "voter", "db3": "witness", "db4": "observer", "db5": "voter"}
    assert roles(site.server()) == roles(site.server(), "web") == expected
    shell(site.machines[4], "electctl wait-ready && electctl --instance web transfer --to db5")
    assert site.instance_server() is site.machines[4]


@pytest.mark.case
def removes_a_host(site, ansible):
    removal = "cluster.yml -e '{electd_remove: [db4]}'"
    ansible.run(removal, fails_with="must no longer be in the inventory")
    del ansible.hosts["db4"]
    with site.watched("remove a host"):
        ansible.run_as_printed(removal)
        ansible.run(f"{removal} {WEB}")
    assert "db4" not in roles(site.server()) | roles(site.server(), "web")


@pytest.mark.case
def creates_no_second_cluster_on_the_first_host(site, ansible):
    db1 = site.machines[0]
    site.reinstall(db1)
    ansible.run("cluster.yml --limit db1 -e electd_create=true", fails_with="a cluster may exist")
    ansible.inventory["electd"]["hosts"] = {"db1": None}
    ansible.run("cluster.yml -e electd_create=true", fails_with="its cluster still runs")
    ansible.inventory["electd"]["hosts"] = ansible.hosts
    ansible.run("cluster.yml -e electd_create=true", fails_with="-e '{electd_replace: {db1: db1}}'")
    assert not has_key(db1)


@pytest.mark.case
def rebuilds_the_first_host(site, ansible):
    db1 = site.machines[0]
    cluster = status(site.server())["cluster_id"]
    with site.watched("rebuild the first host"):
        ansible.run_as_printed("cluster.yml -e '{electd_replace: {db1: db1}}'")
        install_job(db1)
        ansible.run(f"cluster.yml -e '{{electd_replace: {{db1: db1}}}}' {WEB}")
        install_instance_job(db1)
        done = {"electd_replace": {"db1": "db1", "db2": "db5"}, "electd_remove": ["db4"]}
        assert ansible.run(f"cluster.yml -e '{json.dumps(done)}'") == 0
    assert status(db1)["cluster_id"] == cluster
    assert status(db1)["quorum"] == {"needed": 2, "reachable": 3, "voters": 3}


@pytest.mark.case
@pytest.mark.parametrize("third", ["witness", "voter"])
def reboots_all(site, ansible, third):
    db1, _, db3, *_ = site.machines
    if third == "voter":
        install_job(db3)
        shell(db3, "electctl set db3 role=voter")
    # The leader must come last although it is the first in the inventory.
    shell(db1, "electctl wait-ready && electctl --all transfer --to db1")
    eventually("db1 serves", lambda: site.server() is db1, within=120)
    ansible.reboots.clear()
    with site.watched("reboot all", starts=1):
        ansible.run_as_printed("reboot.yml")
    assert [machine.name for machine in ansible.reboots] == ["db3", "db5", "db1"]


@pytest.mark.case
def reboots_nothing_during_an_upgrade(site, ansible):
    db1, _, db3, *_ = site.machines
    shell(db1, "electctl --all transfer --wait db1")
    ansible.reboots.clear()
    # db3 comes first, so it waits for the lock of db1, and must not take over its own.
    for holder, failure in ((db1, '"rc": 124'), (db3, "failed_when_result")):
        shell(holder, "electctl lock upgrade")
        ansible.run("reboot.yml -e electd_timeout=3s", fails_with=failure)
        locks = json.loads(shell(db1, "electctl status --json"))["locks"]
        assert [lock["host"] for lock in locks] == [holder.name]
        shell(holder, "electctl unlock upgrade")
    assert ansible.reboots == []


@pytest.mark.case
def stops_at_a_host_that_breaks_a_job(site, ansible):
    db1, _, db3, _, db5 = site.machines
    shell(db1, "electctl --all transfer --wait db1")
    eventually("db1 serves", lambda: site.server() is db1, within=120)
    ansible.reboots.clear()
    # db3 comes first, but proves only the default cluster, because it is the witness of the instance.
    with broken(db5, "shop", "exit 1"), site.watched("reboot with a broken instance", starts=1):
        ansible.run("reboot.yml", fails_with="the job does not work on db5")
    assert ansible.reboots == [db3, db5]
    assert [lock["host"] for lock in status(db1)["locks"]] == ["db5"]
    shell(db5, "electctl unlock upgrade && electctl --instance web unlock upgrade")
    assert site.server() is db3 and site.instance_server() is db1


@pytest.mark.case
def reboots_a_host_that_has_only_an_instance(site, ansible):
    db4 = site.machines[3]
    site.reinstall(db4)
    ansible.hosts["db4"] = None
    del ansible.hosts["db5"]
    ansible.run(f"cluster.yml {WEB} -e '{{electd_replace: {{db5: db4}}}}'")
    install_instance_job(db4)
    shell(db4, "electctl wait-ready && electctl --instance web transfer --to db4")
    assert site.instance_server() is db4 and not has_key(db4)
    ansible.reboots.clear()
    with site.watched("reboot a host without a default cluster"):
        ansible.run("reboot.yml --limit db4")
    assert ansible.reboots == [db4]
    site.instance_server()
    assert roles(db4, "web") == {"db1": "voter", "db3": "witness", "db4": "voter"}


@pytest.mark.case
def logs_no_secret(site, ansible):
    key = shell(site.server(), "cat /etc/electd/cluster.key").strip()
    # Tokens differ in their addresses, but have the same prefix.
    token = shell(site.server(), "electctl token").rpartition("_")[0]
    logs = ansible.log + "".join(machine.journal() for machine in site.machines)
    assert "Join with the token" in logs and "Invoked with" in logs
    assert logs.count(key) + logs.count(token) == 0
