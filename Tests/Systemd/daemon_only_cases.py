# SPDX-License-Identifier: Apache-2.0
"""`create` and `join` with --daemon-only, and what someone is told who adds a unit later."""

import json
import tempfile

import pytest

from harness.lease_page import boottime
from harness.systemd import ticks
from harness.systemd.fleet import everywhere, fleet, next_release, status
from harness.systemd.setting_up import become, readme_hosts
from harness.systemd.units import (
    UNITS,
    assert_silent,
    doctor_findings,
    edit,
    own_processes,
    prints,
    run_quoted,
    wait_until_ticking,
)
from harness.waiting import eventually

pytestmark = pytest.mark.machines("installed")

OPTION = "--daemon-only"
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


def set_up(options=(OPTION, OPTION, OPTION), create="create prod-db", join="join"):
    """Forms a cluster of the three hosts, each with its option, and returns the token."""
    token = None
    for machine, option in zip(fleet.machines, options, strict=True):
        words = f"electctl {join if token else create} {option} --timeout 1min".split()
        said = machine.run(*words, given=token, check=True).stdout
        token = token or said
    return token


def attach(target, machines):
    for machine in machines:
        edit(machine, target, "[Unit]\nWants=work.service\n")


def working():
    return [machine for machine in fleet.machines if machine.is_active("work")]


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
def member_turns_its_helpers_off(hosts):
    """the option also works on members, whose daemons keep running, and the doctor has nothing new to say"""
    token = set_up(("", "", ""))
    check_processes(WITH_HELPERS, hosts)
    for machine in hosts:
        daemon = machine.show("electd", "MainPID")
        before = doctor_findings(machine).keys()
        machine.run("electctl", "join", OPTION, given=token, check=True)
        check_processes([DAEMON], [machine])
        assert machine.show("electd", "MainPID") == daemon
        assert doctor_findings(machine).keys() <= before


@pytest.mark.case
def option_is_only_for_its_instance(hosts):
    """neither the units nor the helpers of the default cluster concern an instance, and the token has no option"""
    db1, db2, _ = hosts
    everywhere("electctl create prod-db", [db1])
    attach("electd-leader.target", [db1])
    token = db1.run("electctl", "--instance", "web", "create", "--port", "7379", OPTION, check=True).stdout
    check_processes(sorted([*WITH_HELPERS, ("electd@web", "electd")]), [db1])
    wait_until_ticking(db1, "work")
    db2.run("electctl", "--instance", "web", "join", given=token, check=True)
    check_processes([("electd-guard@web", "root"), ("electd-switch@web", "root"), ("electd@web", "electd")], [db2])


@pytest.mark.case
def units_refuse_the_option(hosts):
    """a unit of either target refuses both commands before they change a file, even if systemd has not seen it yet"""
    db1, db2, _ = hosts
    token = db1.run("electctl", "create", "prod-db", check=True).stdout
    files = f"find /etc/electd* /var/lib/electd* {UNITS} | sort"
    for target in ("electd-leader.target", "electd-follower.target"):
        for command in (["create", "other"], ["join"]):
            # The helpers of a member keep the targets loaded, so it takes a reload to see a new link.
            for machine in (db2, db1) if command == ["join"] else (db2,):
                everywhere(f"cd {UNITS}; mkdir {target}.wants; ln -s ../work.service {target}.wants", [machine])
                before = machine.run("sh", "-c", files).stdout
                done = machine.run("electctl", *command, OPTION, given=token)
                assert done.returncode == 5 and f"{target} has work.service" in done.stderr, done
                assert machine.run("sh", "-c", files).stdout == before
                everywhere(f"rm -r {UNITS}/{target}.wants; systemctl daemon-reload; systemctl stop work", [machine])
    check_processes(WITH_HELPERS, [db1])
    done = db2.run("runuser", "-u", "nobody", "--", "electctl", "join", OPTION, given=token)
    assert done.returncode == 5 and "run it as root" in done.stderr, done


@pytest.mark.case
@pytest.mark.parametrize("key", ["PartOf", "BindsTo", "Requires", "Requisite", "StopPropagatedFrom"])
def dependent_unit_refuses_the_option(hosts, key):
    """each dependency with which a unit stops together with the leader target refuses the option"""
    machine = hosts[0]
    edit(machine, "work.service", f"[Unit]\n{key}=electd-leader.target\n[Install]\nWantedBy=multi-user.target\n")
    machine.run("systemctl", "enable", "work", check=True)
    done = machine.run("electctl", "create", "prod-db", OPTION)
    assert done.returncode == 5 and "electd-leader.target has work.service" in done.stderr, done


@pytest.mark.case
def image_gets_the_command(hosts):
    """where systemd is installed but does not run, the option prints a command that masks the helpers there"""
    machine = hosts[0]
    offline = ("unshare", "--mount", "sh", "-c", 'mount -t tmpfs tmpfs /run && exec "$@"', "sh")
    said = machine.run(*offline, "electctl", "create", "prod-db", OPTION, check=True).stderr
    [advice] = [line for line in said.splitlines() if "mask" in line]
    machine.run(*offline, *advice.split("'")[1].split(), check=True)
    machine.reboot()
    become(machine, "db1", "10.0.0.1")
    assert leader_name(machine) == "db1"
    check_processes([DAEMON], [machine])


@pytest.mark.case
def masks_outlast_leave(hosts):
    """without the option, `create` and `join` mention masks that are left, in one line with the remedy, and succeed"""
    db1, db2, db3 = hosts
    everywhere(f"electctl create trial {OPTION}; electctl leave --yes", [db1, db2])
    created = db1.run("electctl", "create", "prod-db", check=True)
    joined = db2.run("electctl", "join", given=created.stdout, check=True)
    for machine, done in ((db1, created), (db2, joined)):
        [advice] = [line for line in done.stderr.splitlines() if "mask" in line]
        assert "of prod-db" in done.stderr.splitlines()[-1]
        check_processes([DAEMON], [machine])
        run_quoted(advice, [machine])
        check_processes(WITH_HELPERS, [machine])
    assert "mask" not in db3.run("electctl", "join", given=created.stdout, check=True).stderr


@pytest.mark.case
def mixed_cluster_starts_a_unit_once(hosts):
    """a leader unit that all hosts have runs only on the host with the helpers, and nowhere while that is cut off"""
    db1, db2, db3 = hosts
    set_up(("", OPTION, OPTION))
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
def running_service_is_attached_later(hosts):
    """`status` points to the doctor, whose remedy leaves a service that ran on every host on the leader alone"""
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
def follower_unit_is_attached_later(hosts):
    """the doctor finds a follower unit that stays down, and its remedy starts the unit on the followers"""
    set_up()
    attach("electd-follower.target", hosts)
    assert hosts[1].run("electctl", "doctor").returncode == 1
    fault = doctor_findings(hosts[1])["unit-companion"]
    assert "follower units" in fault["sentence"] and not working()
    run_quoted(fault["step"], hosts)
    eventually("the followers run the unit", lambda: working() == [m for m in hosts if status(m)["role"] == "follower"])
    assert len(working()) == 2
