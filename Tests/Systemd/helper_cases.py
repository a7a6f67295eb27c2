# SPDX-License-Identifier: Apache-2.0
"""A host without units runs no helper, and its first unit starts them."""

import json
import re
import tempfile
import time

import pytest

from harness.lease_page import boottime
from harness.systemd import ticks
from harness.systemd.fleet import everywhere, fleet, next_release, page, status
from harness.systemd.setting_up import become, readme_hosts
from harness.systemd.units import (
    INSTALL,
    UNITS,
    assert_silent,
    doctor_findings,
    edit,
    own_processes,
    prints,
    run_quoted,
    wait_until_ticking,
    write,
)
from harness.waiting import eventually

pytestmark = pytest.mark.machines("installed")

LEADER = "electd-leader.target"
SLEEPS = "[Service]\nExecStart=sleep infinity\n"
MASK = "systemctl mask electd-switch electd-guard"
DAEMON = ("electd", "electd")
WITH_HELPERS = [DAEMON, ("electd-guard", "root"), ("electd-switch", "root")]
# Asks the socket in its first argument for the leader, without electctl.
ASK = r"""
use IO::Socket::UNIX;
my $socket = IO::Socket::UNIX->new($ARGV[0]) or die;
print $socket qq({"method":"io.electd.WaitLeader","parameters":{"timeout_ms":30000}}\0);
$/ = "\0";
chomp(my $reply = <$socket>);
print $reply;
"""


@pytest.fixture
def hosts():
    """Three hosts in no cluster, with a service `work` that belongs to no target."""
    for machine in readme_hosts():
        machine.write(ticks.PROGRAM, ticks.SCRIPT)
        machine.write(f"{UNITS}/work.service", ticks.unit("work"))
    return fleet.machines


def set_up(create="create prod-db", join="join"):
    """Forms a cluster of the three hosts, in which the first one leads."""
    token = None
    for machine in fleet.machines:
        words = f"electctl {join if token else create} --timeout 1min".split()
        said = machine.run(*words, given=token, check=True).stdout
        token = token or said


def attach(target, machines):
    for machine in machines:
        edit(machine, target, "[Unit]\nWants=work.service\n")


def working(unit="work"):
    return [machine for machine in fleet.machines if machine.is_active(unit)]


def runs_on(machines, unit="work"):
    eventually(f"{unit} runs only on {[one.name for one in machines]}", lambda: working(unit) == machines)


def move_to(machine):
    """Repeats the transfer, which is refused until the host is ready."""
    words = ("electctl", "transfer", "--to", f"db{fleet.machines.index(machine) + 1}", "--wait")
    eventually(f"{machine.name} leads", lambda: machine.run(*words).returncode == 0, within=30)


def leader_name(machine, *options):
    return machine.run("electctl", *options, "wait-leader", "--timeout", "30s", check=True).stdout.strip()


def check_processes(expected, machines):
    for machine in machines:
        # Each start of the daemon also runs some short commands.
        eventually(f"{machine.name} runs only {expected}", lambda one=machine: own_processes(one) == expected)
        machine.run("systemctl", "is-system-running", check=True)


def check_clients(instance="default", socket="/run/electd/electd.sock"):
    """The socket, `wait-leader` and a lock work on every host, and `electctl run` on one."""
    electctl = ("electctl", "--instance", instance)
    names = ["db1", "db2", "db3"]
    for machine in fleet.machines:
        reply = json.loads(machine.run("perl", "-e", ASK, socket, check=True).stdout)
        assert reply["parameters"]["leader"] in names, reply
        waited = machine.run("runuser", "-u", "nobody", "--", *electctl, "wait-leader", "--timeout", "30s", check=True)
        assert waited.stdout.strip() in names
        assert machine.run(*electctl, "lock", "deploy", "--", "echo", "locked", check=True).stdout == "locked\n"

    def outputs():
        command = (*electctl, "run", "--no-wait", "--", "echo", "ran")
        return sorted(machine.run(*command).stdout for machine in fleet.machines)

    eventually("only the leader runs the command", lambda: outputs() == ["", "", "ran\n"])


def check_watchdog(machine, unit):
    before = int(machine.show(unit, "NRestarts")["NRestarts"])
    machine.run("systemctl", "kill", "--signal=STOP", unit, check=True)
    eventually("systemd restarts the daemon", lambda: int(machine.show(unit, "NRestarts")["NRestarts"]) > before)
    assert "watchdog" in machine.journal("-u", unit).lower()
    everywhere("electctl wait-ready --timeout 1min", [machine])


@pytest.mark.case
@pytest.mark.ci
def only_the_daemon_runs(hosts):
    """each host has one unprivileged process, which serves the socket, `wait-leader`, `run` and locks"""
    set_up()
    check_processes([DAEMON], hosts)
    check_clients()
    assert not [word for word in doctor_findings(hosts[0]) if word.startswith(("unit-", "job-", "not-ready"))]


@pytest.mark.case
def daemon_stays_alone(hosts):
    """all of that, the watchdog and a named instance also work after a reboot and after an upgrade"""

    def check():
        everywhere("electctl wait-ready --timeout 1min")
        for unit in ("electd", "electd@web"):
            check_watchdog(hosts[0], unit)
        check_processes([DAEMON, ("electd@web", "electd")], hosts)
        check_clients()
        check_clients("web", "/run/electd@web/electd.sock")

    set_up()
    set_up(create="--instance web create --port 7379", join="--instance web join")
    check()
    for number, machine in enumerate(hosts, 1):
        machine.reboot()
        become(machine, f"db{number}", f"10.0.0.{number}")
        everywhere("electctl wait-ready --timeout 1min", [machine])
    check()
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
        later = next_release(fleet.package, directory)
        for machine in hosts:
            fleet.install(machine, later)
    check()


@pytest.mark.case
@pytest.mark.ci
def running_service_is_attached_and_detached(hosts):
    """a service that ran everywhere keeps its process on the leader, and ends with the leadership once detached"""
    db1, db2, db3 = hosts
    set_up()
    everywhere("systemctl start work")
    process, epoch = db1.show("work", "MainPID"), page(db1).epoch
    attach(LEADER, [db2, db3])
    runs_on([db1])
    # The followers must be ready to take the job, but after 10 s a leader without it would hand over anyway.
    time.sleep(2)
    attach(LEADER, [db1])
    check_processes(WITH_HELPERS, hosts)
    everywhere("electctl job --wait --timeout 20s", [db1])
    assert (db1.show("work", "MainPID"), page(db1).epoch) == (process, epoch)
    move_to(db2)
    runs_on([db2])

    everywhere(f"systemctl revert {LEADER}")
    assert working() == [db2]
    everywhere("systemctl stop electd", [db2])
    runs_on([])


# For each way of attaching a unit: its name, its files, and the command that follows.
WAYS = {
    "enable": ("one", {"one.service": SLEEPS + INSTALL}, "systemctl enable --now one"),
    "add-wants": ("one", {"/usr/lib/systemd/system/one.service": SLEEPS}, f"systemctl add-wants {LEADER} one"),
    "timer": (
        "one.timer",
        {"one.service": SLEEPS, "one.timer": f"[Timer]\nOnCalendar=daily\n{INSTALL}"},
        "systemctl enable --now one.timer",
    ),
    "fstab": (
        "srv.mount",
        {"/etc/fstab": f"tmpfs /srv tmpfs x-systemd.wanted-by={LEADER}\n"},
        "systemctl daemon-reload",
    ),
    "generator": (
        "one",
        {"/opt/one.service": SLEEPS, "/opt/other": f"#!/bin/sh\ncp /opt/one.service $1\nmkdir -p $1/{LEADER}.wants\n"
         f"ln -s ../one.service $1/{LEADER}.wants\n"},
        "install -D /opt/other /etc/systemd/system-generators/other; systemctl daemon-reload",
    ),
    "address": ("electd-address@10.0.0.100-24", {}, "systemctl enable electd-address@10.0.0.100-24"),
}


@pytest.mark.case
@pytest.mark.parametrize("way", WAYS)
def first_unit_starts_the_helpers(hosts, way):
    """however the first unit is attached, it runs on the leader alone, and moves with the leadership"""
    unit, files, command = WAYS[way]
    set_up()
    check_processes([DAEMON], hosts)
    write(files)
    everywhere(command)
    runs_on(hosts[:1], unit)
    move_to(hosts[1])
    runs_on([hosts[1]], unit)


@pytest.mark.case
def gated_template_starts_the_helpers(hosts):
    """a template that names no target, but requires a virtual IP, can start on the leader"""
    db1 = hosts[0]
    everywhere("electctl create prod-db", [db1])
    db1.write(f"{UNITS}/app@.service", f"[Unit]\nRequires=electd-address@10.0.0.100-24.service\n{SLEEPS}")
    everywhere("systemctl daemon-reload", [db1])
    prints(db1, "ls /run/electd-switch", "permitted")
    everywhere("systemctl start app@one; systemctl is-active app@one", [db1])


@pytest.mark.case
def first_unit_is_guarded(hosts):
    """`job --wait` waits for the service of the first `enable --now`, and the guard already protects it then"""
    db1, db2, db3 = hosts
    set_up()
    write({"work.service": ticks.unit("work") + INSTALL})
    began = boottime()
    everywhere("systemctl enable --now work; electctl job --wait --timeout 20s", [db1])
    everywhere("systemctl is-active work; systemctl is-active electd-guard", [db1])
    everywhere("systemctl enable --now work; electctl wait-ready --timeout 1min", [db2, db3])
    everywhere("systemctl kill -s STOP electd electd-switch", [db1])
    eventually("another host runs the service", lambda: ticks.runs([db2, db3], began))
    ticks.never_at_once(hosts, began)


@pytest.mark.case
@pytest.mark.parametrize("instance", ["default", "prod-db"])
def doctor_starts_the_helpers_for_a_transient_unit(hosts, instance):
    """the doctor's command leaves a transient unit on the leader alone, and outlasts an upgrade and a reboot"""
    suffix = "" if instance == "default" else f"@{instance}"
    set_up(create=f"--instance {instance} create prod-db --port 7377", join=f"--instance {instance} join")
    everywhere(f"systemd-run --unit=one --property=PartOf=electd-leader{suffix}.target sleep infinity")
    said = hosts[1].run("electctl", "--instance", instance, "doctor")
    command = re.search("run '(systemctl enable --now electd-switch.*?)'", said.stdout)
    assert said.returncode == 1 and command, said
    everywhere(command[1])
    runs_on(hosts[:1], "one")
    fleet.install(hosts[2])
    hosts[2].reboot()
    become(hosts[2], "db3", "10.0.0.3")
    check_processes(sorted((unit + suffix, user) for unit, user in WITH_HELPERS), hosts[2:])


@pytest.mark.case
def doctor_starts_the_helpers_for_a_script(hosts):
    """a virtual IP that only a script starts is skipped, until the command that the doctor names has run"""
    db1 = hosts[0]
    start = "systemctl start electd-address@10.0.0.100-24"
    everywhere(f"electctl create prod-db; {start}", [db1])
    assert "10.0.0.100/" not in db1.run("ip", "address").stdout
    prints(db1, "electctl doctor", "'systemctl enable --now electd-switch'")
    everywhere("systemctl enable --now electd-switch", [db1])
    prints(db1, "ls /run/electd-switch", "permitted")
    everywhere(f"{start}; ip address | grep 10.0.0.100/", [db1])


@pytest.mark.case
def stopped_switch_stays_down(hosts):
    """after many restarts the first unit still starts the helpers, and only a start of the daemon undoes their stop"""
    db1 = hosts[0]
    everywhere("electctl create prod-db; for round in $(seq 8); do systemctl restart electd; done", [db1])
    attach(LEADER, [db1])
    wait_until_ticking(db1, "work")
    everywhere("systemctl stop electd-switch; systemctl daemon-reload; sleep 2", [db1])
    assert not db1.is_active("electd-switch")
    everywhere("systemctl restart electd", [db1])
    wait_until_ticking(db1, "work")


@pytest.mark.case
def follower_unit_starts_the_helpers(hosts):
    """a cluster that has only a follower unit runs it on the followers"""
    db1, db2, db3 = hosts
    set_up()
    attach("electd-follower.target", hosts)
    runs_on([db2, db3])
    move_to(db2)
    runs_on([db1, db3])


@pytest.mark.case
def mistyped_first_unit_is_reported(hosts):
    """a name that systemd ignores starts electd-switch, which reports it"""
    db1 = hosts[0]
    everywhere("electctl create prod-db", [db1])
    edit(db1, LEADER, "[Unit]\nWants=work.servcie\n")
    prints(db1, "electctl status", "work.servcie")


@pytest.mark.case
def unit_that_reads_the_files_keeps_working(hosts):
    """a unit that is not attached, but tests `permitted` and reads `leader.env`, still finds them on the leader"""
    set_up()
    unit = "[Unit]\nConditionPathExists=/run/electd-switch/permitted\n"
    write({"/opt/one.service": f"{unit}{SLEEPS}EnvironmentFile=/run/electd-switch/leader.env\n"})
    everywhere("systemctl link /opt/one.service")
    check_processes(WITH_HELPERS, hosts)
    prints(hosts[0], "ls /run/electd-switch", "permitted")
    everywhere("systemctl start one")
    assert working("one") == hosts[:1]


@pytest.mark.case
def instances_start_their_own_helpers(hosts):
    """a unit starts only the helpers of its own cluster, and after the last unit, the next boot does not"""
    db1 = hosts[0]
    web = [("electd-guard@web", "root"), ("electd-switch@web", "root")]
    daemons = [DAEMON, ("electd@web", "electd")]
    everywhere("electctl create prod-db; electctl --instance web create --port 7379", [db1])
    check_processes(daemons, [db1])
    attach("electd-leader@web.target", [db1])
    check_processes(sorted(daemons + web), [db1])
    wait_until_ticking(db1, "work")
    everywhere("systemctl stop work; systemctl revert electd-leader@web.target", [db1])
    db1.reboot()
    become(db1, "db1", "10.0.0.1")
    check_processes(daemons, [db1])
    attach(LEADER, [db1])
    check_processes(sorted([*WITH_HELPERS, daemons[1]]), [db1])


@pytest.mark.case
def template_names_the_instance(hosts):
    """a template that names an instance's target with a specifier starts its helpers, so it runs on the leader alone"""
    set_up(create="--instance web create --port 7379", join="--instance web join")
    write({"app@.service": f"[Unit]\nPartOf=electd-leader@%i.target\n{SLEEPS}"})
    everywhere("systemctl daemon-reload; systemctl start app@web")
    runs_on(hosts[:1], "app@web")


@pytest.mark.case
def many_logins_leave_no_trace(hosts):
    """a burst of transient units runs nothing of electd, and the first unit still starts the helpers"""
    db1 = hosts[0]
    everywhere("electctl create prod-db", [db1])
    check_processes([DAEMON], [db1])
    changes = ("systemctl", "show", "--all", "--property=Id,StateChangeTimestampMonotonic", "electd*")
    prints(db1, "systemctl list-jobs", "No jobs")
    before = sorted(db1.run(*changes, check=True).stdout.strip().split("\n\n"))
    everywhere("seq 300 | xargs -P 8 -I N systemd-run --quiet --scope true", [db1])
    assert sorted(db1.run(*changes, check=True).stdout.strip().split("\n\n")) == before
    assert "Started" not in db1.journal("-u", "electd-switch", "-u", "electd-guard")
    attach(LEADER, [db1])
    wait_until_ticking(db1, "work")


@pytest.mark.case
def mixed_cluster_starts_a_unit_once(hosts):
    """a leader unit that all hosts have runs only on the host with the helpers, and nowhere while that is cut off"""
    db1, db2, db3 = hosts
    everywhere(MASK, [db2, db3])
    set_up()
    began = boottime()
    attach("electd-leader.target", hosts)
    everywhere("systemctl start work")
    wait_until_ticking(db1, "work")
    db1.pull_out()
    eventually("another host leads", lambda: status(db2).get("leader") in ("db2", "db3"))
    everywhere("systemctl start work", [db2, db3])
    assert_silent(db1, "work")
    db1.plug_in()
    eventually("the unit returns", lambda: working() == [db1], within=120)
    assert {run.host for run in ticks.runs(hosts, began)} == {db1.name}


@pytest.mark.case
def service_is_attached_despite_masks(hosts):
    """`status` points to the doctor, whose remedy leaves a service that ran on every host on the leader alone"""
    everywhere(MASK)
    set_up()
    everywhere("systemctl start work")
    attach("electd-leader.target", hosts)
    for machine in hosts:
        prints(machine, "electctl status", "electd-switch does not report")
        # The leader's job is unknown, and this host is not ready.
        prints(machine, "electctl status | grep -c \"'electctl doctor' if it is masked\"", "2")
    assert working() == hosts
    fault = doctor_findings(hosts[1])["unit-companion"]
    assert fault["fault"] and fault["step"].startswith("on every host, beginning with the leader, ")
    leader = hosts[int(leader_name(hosts[0])[-1]) - 1]
    process = leader.show("work", "MainPID")
    run_quoted(fault["step"], [leader, *fleet.others(leader)])
    eventually("the service runs on the leader alone", lambda: working() == [leader])
    assert leader.show("work", "MainPID") == process, "the service was interrupted"
    everywhere("electctl wait-ready --timeout 1min")


@pytest.mark.case
def follower_unit_is_attached_despite_masks(hosts):
    """the doctor finds a follower unit that stays down, and its remedy starts the unit on the followers"""
    everywhere(MASK)
    set_up()
    attach("electd-follower.target", hosts)
    assert hosts[1].run("electctl", "doctor").returncode == 1
    fault = doctor_findings(hosts[1])["unit-companion"]
    assert "follower units" in fault["sentence"] and not working()
    run_quoted(fault["step"], hosts)
    eventually("the followers run the unit", lambda: working() == [m for m in hosts if status(m)["role"] == "follower"])
    assert len(working()) == 2


@pytest.mark.case
def service_is_attached_without_the_path_unit(hosts):
    """the doctor's remedy also starts the helpers if the path unit is down, as after a shortage of inotify instances"""
    set_up()
    check_processes([DAEMON], hosts)
    everywhere("systemctl stop electd-helpers.path; systemctl start work")
    attach(LEADER, hosts)
    fault = doctor_findings(hosts[1])["unit-companion"]
    assert working() == hosts
    run_quoted(fault["step"], hosts)
    eventually("the service runs on one host", lambda: len(working()) == 1)
    check_processes(WITH_HELPERS, hosts)
