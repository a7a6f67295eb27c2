# SPDX-License-Identifier: Apache-2.0
"""The procedures of electd-operations(7), and the upgrade and downgrade, on both recommended layouts.

A command is run only if the manual prints it, and the last case looks for printed commands that no case has run.
Each case begins with db1 as the leader, and must leave db1, db2 and db3 as healthy members.
With ELECTD_LAB_NAMED=1, the cluster is a named instance, and the hosts have no default cluster.
"""

import json
import re
import shutil
import time

import pytest

from harness import pages
from harness.paths import ROOT
from harness.systemd import applications, named
from harness.systemd.fleet import next_release, package
from harness.systemd.site_lab import LEASE, Site, broken, install_instance_job, install_job, roles, shell, status
from harness.waiting import eventually

OPERATIONS = pages.read("electd-operations.7", "autoscaling")
UPGRADE = (ROOT / "UPGRADING.md").read_text()
BEFORE = pages.example("electd-operations.7", "electctl lock upgrade")
AFTER = pages.example("electd-operations.7", "electctl ok-to-stop ")
STEPS = re.sub(r" &&( +#.*)?\n", "\n", BEFORE + AFTER).splitlines()
LOCK, CHECK, MOVE, *_, READY, VERIFY, UNLOCK = STEPS
STOP = f"{CHECK} && systemctl stop electd 'electd@*'"
SWITCH_ON = "electctl --all wait-leader && electctl --all set jobs=on"
FAILED = 1
NO = 3
REFUSED = 5
TIMED_OUT = 124
executed = set()
default_only = pytest.mark.skipif(bool(named.INSTANCE), reason="needs the default cluster")


def run(machine, printed, extra="", given=None, exits=0):
    """Runs a command of the manual, with the `extra` words that the text leaves to the reader."""
    is_step = printed in (BEFORE, AFTER, *STEPS)
    assert is_step or f"`{printed}`" in (OPERATIONS + UPGRADE).replace("+", ""), printed
    executed.add(printed)
    done = machine.run("sh", "-c", f"cd /root; {printed} {extra}", given=given or "")
    assert exits is None or done.returncode == exits, f"{machine.name}: {printed}: {done.stdout}{done.stderr}"
    return done.stdout + done.stderr


def install(machine):
    shutil.copy(package("electd"), machine.root / "root")
    run(machine, "apt install ./electd_*.deb")


def join(site, machine, printed="electctl join", extra=""):
    run(machine, printed, extra, given=run(site.machines[0], "electctl token"))


def wait_ready(*machines):
    for machine in machines:
        run(machine, "electctl wait-ready", "--timeout 2min")


def doctor(machine):
    parts = json.loads(run(machine, "electctl doctor", "--json", exits=None))["examinations"]
    faults = {finding["word"] for part in parts for finding in part["findings"] if finding["fault"]}
    # These depend on the load of the test machine.
    return faults - {"slow-disk", "late-loop", "way-long"}


def reboot(machine):
    run(machine, "electctl ok-to-stop")
    machine.reboot()


def move_the_instance_away(machine):
    shell(machine, MOVE.replace("electctl", "electctl --instance web"))


def patch(site, work, has_instance=False):
    """Follows the procedure on each host, of which db2 is the first."""
    db1, db2, db3 = site.members
    for machine in (db2, db3, db1):
        run(machine, BEFORE)
        if has_instance:
            move_the_instance_away(machine)
        work(machine)
        run(db3 if machine is db1 else db1, LOCK, "--no-wait", exits=NO)
        shell(machine, AFTER if machine is db2 else AFTER.replace(VERIFY, "true"))
        assert "locks" not in status(machine)
        assert status(site.server())["quorum"]["reachable"] == 3


@pytest.fixture(scope="module", params=["voter", "witness"], ids=["three_servers", "two_and_a_witness"])
def created(request):
    executed.clear()
    with Site(4) as site:
        site.third = request.param
        site.members = db1, db2, db3 = site.machines[:3]
        for machine in site.machines:
            install(machine)
        run(db1, "electctl create prod-db")
        run(db1, f"electctl set lease={LEASE}s")
        join(site, db2)
        join(site, db3, extra="--witness" if site.third == "witness" else "")
        for machine in site.members:
            assert doctor(machine) == set()
        for machine in site.members if site.third == "voter" else (db1, db2):
            install_job(machine)
        yield site


@pytest.fixture
def site(created):
    db1 = created.machines[0]
    wait_ready(*created.members)
    shell(db1, "electctl transfer --to db1")
    eventually("db1 serves", lambda: created.server() is db1, within=120)
    wait_ready(db1)
    yield created
    assert roles(db1) == {"db1": "voter", "db2": "voter", "db3": created.third}


@pytest.mark.case
def move_the_leader(site):
    db1, db2, db3 = site.members
    with site.watched("transfer --to", starts=1):
        run(db3, "electctl transfer --to db2")
        run(db3, "electctl job --wait")
    assert run(db1, "electctl status").startswith("the job runs on db2")
    assert "db2" in run(db1, "electctl --all job")
    assert "transfer" in run(db1, "electctl history")
    with site.watched("priority, and a restart of electd"):
        run(db1, "electctl set db1 priority=200")
        run(db1, "electctl set preempt-after=5min")
        shell(db2, "systemctl restart electd")
        wait_ready(db2)
    with site.watched("transfer", starts=1):
        assert "db1 leads now" in run(db1, "electctl transfer --wait")
    assert site.server() is db1
    shell(db1, "electctl set preempt-after=0 && electctl set db1 priority=100")


@pytest.mark.case
@pytest.mark.example("electd-operations.7", "electctl lock upgrade", "electctl ok-to-stop ")
def patch_each_host(site):
    with applications.surviving(site.members), site.watched("reboot each host", starts=1):
        patch(site, reboot)
    assert site.server().name == "db2"


@pytest.mark.case
@pytest.mark.parametrize(
    "work", ["systemctl restart app-waits", "dpkg --install /root/electd_*.deb"], ids=["application", "electd"]
)
def patch_without_a_reboot(site, work):
    """No boot follows that would start an application again."""
    with applications.surviving(site.members), site.watched(f"patch with '{work}'", starts=1):
        patch(site, lambda machine: shell(machine, work))


@pytest.mark.case
def bad_patch_is_found_after_the_job_has_returned(site):
    """The job returns before the patch breaks it, so only a new start shows the fault."""
    db1, db2, _ = site.members
    run(db2, BEFORE)
    shell(db1, "electctl transfer --wait db2 && electctl job --wait")
    with broken(db2, "web", "exit 1"):
        assert "transferred back" in run(db2, AFTER, exits=FAILED)
        assert site.server() is not db2
    run(db1, LOCK, "--no-wait", exits=NO)
    run(db2, UNLOCK)


@pytest.mark.case
@pytest.mark.parametrize("fault", ["exit 1", "sleep 3"], ids=["no_start", "crash"])
def bad_patch_stops_at_the_first_host(site, fault):
    db1, db2, _ = site.members
    with broken(db2, "web", fault):
        run(db2, READY)
        with site.watched(f"verify a service that does '{fault}'", starts=1, limit=10):
            assert "transferred back to db1" in run(db2, VERIFY, exits=FAILED)
            run(db2, "electctl job --wait")
        assert site.server() is db1


@pytest.mark.case
def broken_standby_stops_the_patch_of_the_leader(site):
    db1, db2, db3 = site.members
    with broken(db2, "web", "exit 1"), broken(db3, "web", "exit 1"):
        with site.watched("hand over to a standby that cannot run the job", starts=1, limit=10):
            assert "transferred back to db1" in run(db1, BEFORE, exits=FAILED)
            run(db1, "electctl job --wait")
        assert site.server() is db1
    run(db1, UNLOCK)


@pytest.mark.case
def maintenance_waits_for_a_timer(site):
    db1, db2, _ = site.members
    service = "[Service]\nType=oneshot\nExecStart=sh /root/backup\n"
    timer = "[Timer]\nOnCalendar=2099-01-01\n[Install]\nWantedBy=electd-leader.target\n"
    for machine in (db1, db2):
        machine.write("/etc/systemd/system/backup.service", service)
        machine.write("/etc/systemd/system/backup.timer", timer)
        shell(machine, "systemctl enable --now backup.timer")

    def begin(machine):
        machine.write("/root/backup", "until rm /root/enough; do sleep 0.2; done 2>/dev/null; touch /root/saved")
        shell(machine, "systemctl start --no-block backup")
        eventually("all know the run", lambda: all("runs" in status(one) for one in site.members), within=120)

    try:
        # A run does not wait for itself.
        db1.write("/root/backup", "electctl ok-to-stop --wait --timeout 1min")
        shell(db1, "systemctl start backup")

        begin(db1)
        assert "backup.service is at work on db1" in run(db1, "electctl ok-to-stop", exits=NO)
        process = db2.start("sh", "-c", VERIFY)
        time.sleep(3)
        shell(db1, "touch /root/enough")
        assert process.wait() == 0
        assert (db1.root / "root/saved").exists() and "interrupted_runs" not in status(db1)

        begin(db2)
        db2.cut()
        report = "the last run of backup.service on db2 was interrupted"
        eventually("db1 reports it", lambda: report in db1.run("electctl", "status").stdout, within=120)
        assert report in db1.run("electctl", "doctor").stdout and report in db1.journal("-u", "electd")
        site.boot(db2)
    finally:
        for machine in (db1, db2):
            machine.run("systemctl", "disable", "--now", "backup.timer")


@pytest.mark.case
def drain_or_follow_its_advice(site):
    db1 = site.machines[0]
    with site.watched("drain", starts=1):
        if site.third == "voter":
            assert "warning" not in run(db1, "electctl drain")
            steps = [CHECK, MOVE]
        else:
            steps = re.findall(r"'(.*?)'", run(db1, "electctl drain", exits=REFUSED))
        for step in steps:
            shell(db1, step)
        run(db1, "electctl --all undrain")


@pytest.mark.case
@pytest.mark.parametrize("index", [1, 2], ids=["db2", "db3"])
def no_harm_with_a_host_down(site, index):
    db1 = site.machines[0]
    dead = site.members[index]
    other = site.members[3 - index]
    with site.watched(f"refusals with {dead.name} down"):
        dead.cut()
        # The status still shows the dead host as reachable.
        for machine in (other, db1):
            assert f"bring back {dead.name}" in run(machine, "electctl ok-to-stop", exits=NO)
        # The patch procedure and the downgrade begin with the same check.
        waiting = [machine.start("sh", "-c", STOP) for machine in (other, db1)]
        assert [process.wait() for process in waiting] == [TIMED_OUT] * 2
        if site.third == "voter":
            assert "warning: do not stop" in run(other, "electctl drain", "--force --yes")
            run(other, "electctl --all undrain")
        if dead.name == "db2":
            run(db1, "electctl transfer --to db2", exits=REFUSED)
        else:
            run(db1, "electctl set --force db2 role=observer", "--yes", exits=REFUSED)
        for machine in (other, db1):
            run(machine, "electctl leave", exits=REFUSED)
            run(machine, "electctl leave --force", "--yes", exits=REFUSED)
            assert machine.is_active("electd")
        # The procedure goes on by itself when the host returns.
        process = other.start("sh", "-c", BEFORE)
        site.boot(dead)
        assert process.wait() == 0
        run(other, UNLOCK)


@pytest.mark.case
def no_harm_if_the_standbys_lack_the_virtual_ip(site):
    db1, db2, db3 = site.members
    standbys = [db2, db3] if site.third == "voter" else [db2]
    for machine in standbys:
        install_job(machine, address="")
    eventually("the check refuses", lambda: "db2 lacks " in db1.run("electctl", "ok-to-stop").stdout, within=120)
    run(db1, "electctl ok-to-stop", exits=NO)
    for machine in standbys:
        install_job(machine)


@pytest.mark.case
def upgrade_and_downgrade(site, tmp_path):
    """The two packages differ only in their version. Tests/Systemd and Tests/Root try the real previous release."""
    newer = next_release(package("electd"), tmp_path)
    db1, db2, db3 = site.members
    with applications.surviving(site.members), site.watched("upgrade", starts=1):
        for machine in (db2, db3, db1):
            shutil.copy(newer, machine.root / "root/newer.deb")
            run(machine, "electctl ok-to-stop")
            run(machine, "apt install", "./newer.deb")
            wait_ready(machine)
            if machine is db2:
                run(machine, VERIFY)
    assert f"`{STOP}`" in UPGRADE and f"`{VERIFY}`" in UPGRADE
    with site.watched("downgrade", starts=1):
        for machine in (db1, db3, db2):
            run(machine, STOP)
            run(machine, "apt install --allow-downgrades", "--yes ./electd_*.deb")
            run(machine, "systemctl start electd && electctl wait-leader")
            assert doctor(machine) == set()


@pytest.mark.case
def add_and_remove_hosts(site):
    db1, _, _, db4 = site.machines
    with site.watched("add and remove hosts"):
        run(db1, "electctl add db4")
        join(site, db4)
        assert roles(db1)["db4"] == "observer"
        run(db1, "electctl set auto-promote=no")
        run(db1, "electctl set db4 role=voter")
        run(db1, "electctl set db4 label=electd.forget-after=10min")
        assert roles(db1)["db4"] == "voter"
        run(db4, "electctl --all leave")
        join(site, db4, "electctl join --forget-after 10min")
        db4.cut()
        run(db1, "electctl --all remove db4")
        shell(db1, "electctl set auto-promote=yes")
        site.boot(db4)
        shell(db4, "electctl leave --force --yes")


@pytest.mark.case
def replace_a_lost_host(site):
    db1, db2, _, db4 = site.machines
    with site.watched("replace a lost host"):
        db2.cut()
        join(site, db4)
        assert roles(db1)["db4"] == "observer"
        run(db1, "electctl replace db2 --by db4")
        assert roles(db1) == {"db1": "voter", "db3": site.third, "db4": "voter"}
    with site.watched("retire one of three voters"):
        run(db4, "electctl ok-to-stop")
        run(db4, "electctl --all leave", "--force --yes")
        assert "db4" not in roles(db1)
    site.boot(db2)
    run(db2, "electctl leave --force", "--yes")
    join(site, db2)
    eventually("db2 votes again", lambda: roles(db1)["db2"] == "voter", within=120)


@pytest.mark.case
def rename_and_move_a_vote(site):
    db1, db2, _, db4 = site.machines
    with site.watched("rename, move a vote, and join on two networks"):
        run(db2, "electctl ok-to-stop")
        run(db2, "electctl leave --force", "--yes")
        join(site, db2, "electctl join --name", "c1")
        join(site, db4, "electctl join --name", "c2")
        run(db1, "electctl replace c1 --by c2")
        assert roles(db1) == {"db1": "voter", "c2": "voter", "db3": site.third}
        eventually("c1 has exited", lambda: not db2.is_active("electd"), within=120)
        run(db2, "electctl leave")
        for number, machine in enumerate(site.members, 1):
            shell(machine, f"ip address add 192.168.7.{number}/24 dev eth0")
        join(site, db2, "electctl join --address 10.0.0.2,192.168.7.2")
        shell(db1, "electctl replace c2 --by db2")
        eventually("c2 has exited", lambda: not db4.is_active("electd"), within=120)


@pytest.mark.case
def change_an_address(site):
    db1, db2, _ = site.members
    with site.watched("change an address"):
        run(db2, "electctl ok-to-stop")
        db2.address = "10.0.0.9"
        shell(db2, "ip address flush dev eth0 && ip address add 10.0.0.9/24 dev eth0")
        wait_ready(db2)
        run(db1, "electctl set db2 address=10.0.0.9")
        wait_ready(db2)


@pytest.mark.case
def other_work_goes_on_with_a_host_down(site):
    db1, db2, db3, db4 = site.machines
    path = "/etc/electd/cluster.key"
    with site.watched("pause, join, change the key and transfer with db3 down", starts=1):
        db3.cut()
        run(db1, "electctl pause --for 30min")
        assert "Paused" in run(db1, "electctl status")
        run(db1, "electctl resume")
        run(db4, "electctl leave")
        join(site, db4)
        run(db4, "electctl leave")
        run(db1, "electctl key rotate")
        assert sorted(status(db1)["without_new_key"]) == ["db2", "db3"]
        for machine in (db2, db3):
            machine.write(path, shell(db1, f"cat {path}"), mode=0o600)
        run(db2, "electctl key rotate")
        assert "no new key was created" in run(db1, "electctl key rotate --force")
        shell(db1, "electctl transfer")
        site.boot(db3)
        wait_ready(db3)
        eventually("all have the new key", lambda: "without_new_key" not in status(db2), within=120)


def power_off_and_on(site):
    for machine in site.members:
        machine.run("systemctl", "--no-block", "poweroff")
    eventually("all are off", lambda: not any(machine.pid() for machine in site.members), within=120)
    for machine in reversed(site.members):
        site.boot(machine)


@pytest.mark.case
def keep_the_job_off(site):
    db1 = site.machines[0]
    with site.watched("turn the job off and on", starts=1, limit=None):
        run(db1, "electctl set jobs=off")
        assert not db1.is_active("web")
        run(db1, "electctl set jobs=on")


@pytest.mark.case
def shut_down_the_cluster(site):
    db1 = site.machines[0]
    with site.watched("shut down all hosts", starts=1, limit=None):
        run(db1, "electctl --all set jobs=off")
        assert json.loads(db1.run("electctl", "job", "--json").stdout)["state"] == "off"
        count = len(site.client.replies)
        power_off_and_on(site)
        wait_ready(db1)
        assert len(site.client.replies) == count
        run(db1, SWITCH_ON)


@pytest.mark.case
def purge_and_reinstall(site):
    db1, db2, _ = site.members
    with site.watched("purge and reinstall a standby"):
        run(db2, "electctl ok-to-stop")
        run(db2, "apt purge electd", "--yes")
        install(db2)
        run(db2, "electctl join", "--timeout 1s", given=run(db1, "electctl token"), exits=TIMED_OUT)
        option = f" --instance {named.INSTANCE}" if named.INSTANCE else ""
        advice = f"if db2 was reinstalled, run 'electctl{option} replace db2 --by db2'"
        for machine in (db1, db2):
            eventually(
                "the status names the next step", lambda: advice in machine.run("electctl", "status").stdout, within=120
            )
        assert doctor(db2) == {"cluster-not-admitted"}
        run(db1, "electctl ok-to-stop", exits=NO)
        run(db2, "electctl wait-ready", "--timeout 1s", exits=TIMED_OUT)
        run(db1, "electctl replace db2 --by db2")
        install_job(db2)


@pytest.fixture
def instance(site):
    """Adds the instance `web` with a job of its own, and afterwards follows the steps that remove it."""
    db1, db2, db3 = site.members
    servers = site.members if site.third == "voter" else (db1, db2)
    token = shell(db1, "electctl --instance web create --port 7379")
    shell(db1, f"electctl --instance web set lease={LEASE}s")
    shell(db2, "electctl --instance web join", given=token)
    shell(db3, f"electctl --instance web join {'--witness' if site.third == 'witness' else ''}", given=token)
    for machine in servers:
        install_instance_job(machine)
    wait_ready(*site.members)
    yield
    with site.watched("remove an instance"):
        run(db1, "electctl --instance web set jobs=off")
        for machine in site.members:
            run(machine, "systemctl revert electd-leader@web.target")
        for machine in site.members:
            run(machine, "systemctl stop electd@web")
            assert "only in default" in run(machine, "electctl --instance web leave --force", "--yes")
    assert not site.ask_instance()
    for machine in site.members:
        assert doctor(machine) == set()
        assert "web" not in shell(machine, "systemctl list-units --state=running --no-legend 'electd*'")
        assert "instance" not in run(machine, "electctl status")
        shell(machine, "rm -r /etc/electd@web /var/lib/electd@web")


@pytest.mark.case
@default_only
def procedures_cover_an_instance(site, instance):
    db1, db2, _, db4 = site.machines
    saved, excluded = re.search(r"(?s)Back up `\+(.*?)\+`.*?Exclude `\+(.*?)\+`", OPERATIONS).groups()
    backup = shell(db1, f"tar c --exclude='{excluded}' {saved} /var/lib/electd* 2>/dev/null | tar t").split()
    assert {"etc/electd/cluster.key", "etc/electd@web/cluster.key"} <= set(backup)
    assert [path for path in backup if path.startswith("var/")] == []

    page = eventually("the instance answers", site.ask_instance)
    with site.watched("add and remove a host, and change an address and a key, in two clusters"):
        for is_dead in (False, True):
            for option in ("", "--instance web"):
                run(db4, "electctl join", option, given=run(db1, "electctl token", f"{option} 2>/dev/null"))
            assert roles(db1)["db4"] == roles(db1, "web")["db4"] == "observer"
            if is_dead:
                db4.cut()
                run(db1, "electctl --all remove db4")
                site.boot(db4)
            run(db4, "electctl --all leave", "--force --yes" if is_dead else "")
            assert "db4" not in roles(db1) | roles(db1, "web")
        shell(db2, "ip address replace 10.0.0.9/24 dev eth0")
        run(db1, "electctl --instance web set db2 address=10.0.0.9:7379")
        path = "/etc/electd@web/cluster.key"
        run(db1, "electctl key rotate", "--instance web")
        for machine in site.members[1:]:
            machine.write(path, shell(db1, f"cat {path}"), mode=0o600)
            run(machine, "electctl key rotate", "--instance web")
        eventually("all have the new key", lambda: "without_new_key" not in status(db1, "web"), within=120)
        wait_ready(*site.members)
    assert site.ask_instance() == page, "the job of the instance was restarted"

    with site.watched("move two clusters away from their leader", starts=1):
        # The second round must not bring either of them back.
        for _ in range(2):
            run(db1, BEFORE)
            move_the_instance_away(db1)
            assert db1 not in (site.server(), site.instance_server())
        run(db1, READY)
        run(db1, UNLOCK)

    shell(site.instance_server(), "systemctl stop shop")
    eventually("monitoring notices", lambda: db1.run("electctl", "--all", "job").returncode == NO)
    run(db1, "electctl --all set jobs=off")
    power_off_and_on(site)
    wait_ready(*site.members)
    assert not site.ask_instance()
    run(db1, SWITCH_ON)
    site.instance_server()
    wait_ready(*site.members)
    run(db1, "electctl --all job")


@pytest.mark.case
@default_only
def patch_with_an_instance(site, instance):
    db1, db2, _ = site.members
    with broken(db2, "shop", "exit 1"):
        run(db2, READY)
        with site.watched("verify two clusters, of which the instance is broken", starts=1):
            assert "transferred back to db1" in run(db2, VERIFY, exits=FAILED)
        assert site.instance_server() is db1
    shell(db1, "electctl transfer --wait db1")
    eventually("db1 serves", lambda: site.server() is db1, within=120)
    with site.watched("patch each host of two clusters", starts=1):
        patch(site, reboot, has_instance=True)
    assert site.server() is site.instance_server() is db2


def interrupt_the_network(site):
    for machine in site.members[1:]:
        machine.pull_out()
    time.sleep(LEASE + 1)
    for machine in site.members[1:]:
        machine.plug_in()
    wait_ready(*site.members)


@pytest.mark.case
def network_maintenance(site):
    db1 = site.machines[0]
    with site.watched("a network outage with one voter"):
        run(db1, "electctl set --force db2 role=observer", "--yes")
        shell(db1, "electctl set --force db3 role=observer --yes")
        interrupt_the_network(site)
        shell(db1, f"electctl set db2 role=voter && electctl set db3 role={site.third}")
    with site.watched("a network outage with a long lease"):
        run(db1, "electctl --all set lease=60s")
        wait_ready(db1)
        interrupt_the_network(site)


@pytest.mark.case
def give_the_job_time_to_stop(site):
    db1 = site.machines[0]
    with site.watched("change the lease and StopGuard="):
        run(db1, "electctl set lease=30s")
        for machine in site.members:
            machine.write("/etc/electd/electd.conf.d/stop.conf", "[Switch]\nStopGuard=10s\n")
            run(machine, "systemctl reload electd")
            run(machine, "systemctl restart electd-switch electd-guard")
    assert "lease=30s" in run(db1, "electctl settings")
    assert json.loads(run(db1, "electctl timing", "--json"))["job"]["stop_ns"] > 9e9


@pytest.mark.case
@default_only
def no_command_is_forgotten(created):
    # upgrades.py tests that section.
    text = re.sub(r"(?s)=== Unattended upgrades\n.*?\n=", "", OPERATIONS)
    printed = set(re.findall(r"`((?:electctl|systemctl) [^`]*)`", text))
    # The text only mentions these, without arguments.
    names = {f"electctl {name}" for name in ("create", "init", "pause", "remove", "run", "set")} | {"systemctl stop"}
    # patch_each_host runs the first two as lines of BEFORE and AFTER, and blocked_after_a_purge in Systemd the third.
    assert printed - names - executed - {CHECK, UNLOCK, "systemctl daemon-reload"} == set()
