# SPDX-License-Identifier: Apache-2.0
"""What every host says about the job, and hosts that lack it."""

import time

import pytest

from harness.systemd.fleet import everywhere, fleet, page, status
from harness.systemd.jobs import WANTED
from harness.systemd.readiness import reconfigure
from harness.waiting import eventually


def all_say(state, words="", machines=None):
    """Waits for the state on each machine, and for the words in the headline of its status, or in its advice."""
    for machine in machines or fleet.machines:
        eventually(f"{machine.name} says {state}", lambda: status(machine)["job"]["state"] == state)
        line = machine.run("electctl", "status").stdout.replace("\nNext     ", "; ").splitlines()[0]
        assert words in line, f"{machine.name} says: {line}"


def doctor_finds(machine, word, exit_status):
    done = machine.run("electctl", "doctor", "--json")
    assert f'"{word}"' in done.stdout and done.returncode == exit_status, f"the doctor of {machine.name}: {done}"


@pytest.mark.case
def followers_know_the_job():
    """a follower says that the job was stopped, has failed, or has a silent electd-switch, and names the outage"""
    leader = fleet.ready()
    follower = fleet.others(leader)[0]
    drop_in = "/etc/systemd/system/job.service.d/fails.conf"
    late = "/etc/systemd/system/electd-switch.service.d/late.conf"
    all_say("running", f"the job runs on {leader.name}")
    everywhere("systemctl stop job", [leader])
    all_say("stopped", f"job.service was stopped on {leader.name}")
    doctor_finds(follower, "job-stopped", 1)
    leader.write(drop_in, "[Service]\nExecStartPre=false\nRestartSec=1h\n")
    everywhere("systemctl daemon-reload; systemctl start --no-block job", [leader])
    all_say("failed", "exit-code); it stays there because of MoveAfter=0")
    assert follower.run("electctl", "job").returncode == 3, "a script takes it for running"
    everywhere(f"rm {drop_in}; systemctl daemon-reload; systemctl restart job", [leader])
    follower.run("electctl", "job", "--wait", "--timeout", "20s", check=True)
    outage = status(follower)["last_outage"]
    assert outage["length_ms"] > 1000 and "job.service was stopped" in outage["text"], outage
    leader.write(late, "[Service]\nExecStartPre=sleep 600\n")
    everywhere("systemctl daemon-reload; systemctl kill -s KILL electd-switch", [leader])
    all_say("unknown", "electd-switch does not report")
    doctor_finds(follower, "job-unknown", 1)
    everywhere(f"rm {late}; systemctl daemon-reload", [leader])
    everywhere("systemctl kill -s KILL electd-switch; systemctl restart electd-switch", [leader])
    all_say("running")


@pytest.mark.case
def host_without_the_job():
    """removing and installing the job host by host moves nothing, and a failover passes a host that lacks it"""
    leader = fleet.ready()
    others = fleet.others(leader)
    epoch = page(leader).epoch
    everywhere("systemctl disable --now job", [leader])
    all_say("absent", f"not installed on {leader.name}")
    time.sleep(2)
    everywhere("systemctl disable --now job", others)
    all_say("none")
    # The next host in the order of succession is forgotten.
    lacking, heir = others
    everywhere("systemctl enable --now job", [heir])
    all_say("absent")
    time.sleep(2)
    everywhere("systemctl enable --now job", [leader])
    all_say("running")
    assert page(leader).epoch == epoch, "the leadership has moved"
    doctor_finds(heir, "job-not-installed", 0)
    leader.pull_out()
    assert fleet.agreed(others, above=epoch) is heir and page(heir).epoch == epoch + 1, "a wrong host has led"
    all_say("running", f"the job runs on {heir.name}", others)
    assert status(heir)["without_job"] == [lacking.name], status(heir)


# Takes a hold, waits for `held`, and then never reads again. Its name has bytes that must not reach a terminal.
DEAF_HOLDER = r"""use IO::Socket::UNIX;
my $electd = IO::Socket::UNIX->new('/run/electd/electd.sock') or die;
print $electd qq({"method":"io.electd.Hold","more":true}\0);
sysread($electd, my $reply, 1000);
$0 = "deaf\e\xff\t-holder";
sleep;
"""


@pytest.mark.case
@pytest.mark.ci
def blocking_program_is_named():
    """status, doctor and journal name the process of another user that does not let go, also on a follower"""
    leader = fleet.ready()
    leader.write("/usr/local/lib/deaf-holder", DEAF_HOLDER)
    everywhere("systemd-run -u deaf --uid=nobody --gid=electd perl /usr/local/lib/deaf-holder", [leader])
    pid = eventually("it holds", lambda: leader.run("pgrep", "-u", "nobody", "^deaf").stdout.strip())
    name = f"process {pid} (deaf-holder)"
    transfer = leader.start("electctl", "transfer", "--timeout", "60s")
    eventually("the journal names it", lambda: name in leader.journal("-u", "electd", "-n", "20"))
    for machine in fleet.machines:
        eventually("the status names it", lambda m=machine: name in m.run("electctl", "status").stdout)
        assert name in machine.run("electctl", "doctor").stdout, f"the doctor of {machine.name} does not name it"
    everywhere("systemctl stop deaf", [leader])
    said = transfer.communicate()[0]
    assert transfer.returncode == 0, f"the transfer fails: {said}"


def add_stubborn_unit(leader):
    """Adds a leader unit whose stop command fails while /run/broken exists."""
    unit = "/etc/systemd/system/stubborn.service"
    text = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=true\nExecStop=test ! -e /run/broken\n"
    for machine in fleet.machines:
        machine.write(unit, f"{text}[Install]\n{WANTED}\n")
    everywhere("systemctl enable --now stubborn")
    eventually("the unit is known", lambda: "stubborn" in leader.run("cat", "/run/electd-switch/units").stdout)
    everywhere("touch /run/broken", [leader])


def abort_is_reported(machines):
    def reports_it(machine):
        done = machine.run("electctl", "doctor", "--json")
        job = status(machine)["job"]
        said = job["state"] == "running" and "aborted: the stop command of stubborn.service failed" in job["text"]
        return said and '"job-cannot-move"' in done.stdout and done.returncode == 1

    for machine in machines:
        eventually(f"{machine.name} reports the aborted hand-over", lambda m=machine: reports_it(m), within=40)


def report_ends():
    for machine in fleet.machines:
        eventually("the report ends", lambda m=machine: "aborted" not in status(m)["job"]["text"], within=30)


@pytest.mark.case
def aborted_hand_over_stays_visible():
    """while a failing stop command keeps an unready leader in place, all hosts say so between the attempts"""
    leader = reconfigure("[Ready]\nCommand=test ! -e /run/broken\n")
    add_stubborn_unit(leader)
    abort_is_reported(fleet.machines)
    everywhere("rm /run/broken", [leader])
    report_ends()


@pytest.mark.case
def aborted_change_of_voters_stays_visible():
    """the same holds on a ready leader that must end its job because a new voter does not reply"""
    leader = fleet.ready()
    silent, other = fleet.others(leader)
    for machine in (silent, other):
        leader.run("electctl", "set", machine.name, "role=observer", "--force", "--yes", check=True)
    add_stubborn_unit(leader)
    route = f"blackhole {silent.address}"
    # The leader has just heard the host, so it accepts the command.
    leader.run("sh", "-c", f"ip route add {route}; electctl set {silent.name} role=voter --timeout 2s")
    abort_is_reported([leader, other])
    everywhere(f"ip route del {route}", [leader])
    report_ends()
    for machine in (silent, other):
        words = ("electctl", "set", machine.name, "role=voter")
        eventually(f"{machine.name} votes again", lambda w=words: leader.run(*w).returncode == 0)
