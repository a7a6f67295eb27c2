# SPDX-License-Identifier: Apache-2.0
"""With the default settings, a job that is down does not wait beside a host that works.

A client on the fourth machine measures each outage. The cases take minutes, because MoveAfter= is 30 s."""

import contextlib
import re
import time

import pytest

from harness.systemd.fleet import fleet, page, status
from harness.systemd.network_watch import GET, Answers
from harness.systemd.setting_up import become, follow_readme, readme_hosts
from harness.waiting import eventually

pytestmark = pytest.mark.machines("installed")

layouts = pytest.mark.parametrize("witness", [True, False], ids=["two servers and a witness", "three servers"])

# MoveAfter= plus 10 s, for each host that is tried.
TURN = 40
BROKEN = "/etc/broken-release"
SERVER = rf"""#!/usr/bin/perl
use IO::Socket::INET;
exit 1 if -e "{BROKEN}";
my $server = IO::Socket::INET->new(LocalPort => 80, Listen => 64, ReuseAddr => 1) or die;
$SIG{{PIPE}} = "IGNORE";
while (my $client = $server->accept) {{
    sysread $client, my $request, 1000;
    print $client "HTTP/1.0 200 OK\r\n\r\n";
}}
"""


@contextlib.contextmanager
def web_service(witness):
    """Yields the hosts that have the job, of which the first one leads, and the answers that a client gets."""
    machines = readme_hosts()
    follow_readme(witness=witness)
    servers = machines[:2] if witness else machines
    for machine in servers:
        machine.write("/usr/local/bin/the-one-job", SERVER, mode=0o755)
    servers[0].run("systemctl", "restart", "one-job", check=True)
    with Answers(fleet.client, "10.0.0.100", GET) as answers:
        eventually("the client gets an answer", answers.times)
        yield servers, answers


def install_bad_release(*machines):
    for machine in machines:
        machine.write(BROKEN, "")
        machine.run("systemctl", "try-restart", "one-job")


def repair(machine):
    machine.file(BROKEN).unlink(missing_ok=True)


def epoch():
    return page(fleet.machines[2]).epoch


def assert_back_within(seconds, answers, since, what):
    """Waits until the client gets answers again, and checks its longest wait after that time."""
    now = time.time()
    eventually("the job is back", lambda: answers.times()[-1] > now, within=seconds + 10)
    silence = answers.longest_silence(since)
    print(f"  {what}: {silence:.1f} s without an answer")
    assert silence <= seconds, fleet.journals()


def roll_back_first(servers, answers):
    """Lets a bad release drive the job from the first host, and then repairs only that one."""
    before = epoch()
    install_bad_release(*reversed(servers))
    eventually("the job moves", lambda: epoch() > before, within=TURN)
    repair(servers[0])
    assert_back_within(TURN * (len(servers) - 1), answers, time.time(), "after the rollback")
    assert epoch() == before + len(servers), "a host has had a second turn"


@pytest.mark.case
@layouts
def rollback_on_one_host(witness):
    """after a bad release, the job returns to the only repaired host, and the others show how long they wait"""
    with web_service(witness) as (servers, answers):
        roll_back_first(servers, answers)
        standby = servers[-1]
        standby.run("electctl", "job", "--wait", "--timeout=30s", check=True)
        said = standby.run("electctl", "status").stdout
        assert "one-job.service kept failing" in said, said
        wait = re.search(r"Wait +[45]min[^;]* more;.*'(.*)' ends the wait", said)
        assert wait, said
        standby.run(*wait[1].split(), check=True)
        eventually("the standby is ready", lambda: "unready_reasons" not in (seen := status(standby)) and seen)


@pytest.mark.case
@layouts
def broken_standbys(witness):
    """when the only working host has rebooted, the job returns there after one standby has been tried"""
    with web_service(witness) as ((leader, *standbys), answers):
        before = epoch()
        install_bad_release(*standbys)
        began = time.time()
        leader.reboot()
        become(leader, "db1", "10.0.0.1")
        assert_back_within(TURN, answers, began, "after the reboot")
        assert epoch() == before + 2, "another standby was tried"


@pytest.mark.case
@layouts
def standby_that_was_down_three_times(witness):
    """a standby that is still marked as down takes over from a leader whose health check fails"""
    with web_service(witness) as ((leader, standby, *others), answers):

        def member():
            return next(one for one in status(leader)["members"] if one["name"] == "db2")

        install_bad_release(*others)
        for machine in (leader, standby, *others):
            machine.write("/etc/electd/electd.conf.d/ready.conf", f"[Ready]\nCommand=test ! -e {BROKEN}\n")
            machine.run("systemctl", "reload", "electd", check=True)
        for _ in range(3):
            eventually("the standby is up", lambda: member()["up"], within=30)
            standby.pull_out()
            eventually("the standby is down", lambda: not member()["up"], within=30)
            standby.plug_in()
        eventually("the standby answers", lambda: member()["reachable"])
        assert not member()["up"], "the standby is not on probation"
        began = time.time()
        install_bad_release(leader)
        time.sleep(1)
        assert_back_within(10, answers, began, "after the failure")
