# SPDX-License-Identifier: Apache-2.0
"""What every host says about the job, and hosts that lack it."""

import time

from fleet import expect, fleet, page, status
from hosts import eventually
from job_cases import WANTED
from ready_cases import configured, everywhere


def all_say(state, words="", machines=None):
    """Waits for the state on each machine, and for the words in the first line of its status."""
    for machine in machines or fleet.machines:
        eventually(f"{machine.name} says {state}", lambda: time.sleep(0.1) or status(machine)["job"]["state"] == state)
        line = machine.run("electctl", "status").stdout.splitlines()[0]
        expect(words in line, f"{machine.name} says: {line}")


def doctor_finds(machine, word, exit_status):
    done = machine.run("electctl", "doctor", "--json")
    expect(f'"{word}"' in done.stdout and done.returncode == exit_status, f"the doctor of {machine.name}: {done}")


def followers_know_the_job():
    """a follower says that the job was stopped, has failed, or has a silent companion, and names the outage"""
    leader = fleet.ready()
    follower = fleet.others(leader)[0]
    drop_in = "/etc/systemd/system/job.service.d/fails.conf"
    late = "/etc/systemd/system/electd-switch.service.d/late.conf"
    try:
        all_say("running", f"the job runs on {leader.name}")
        everywhere("systemctl stop job", [leader])
        all_say("stopped", f"job.service was stopped on {leader.name}")
        doctor_finds(follower, "job-stopped", 1)
        leader.write(drop_in, "[Service]\nExecStartPre=false\nRestartSec=1h\n")
        everywhere("systemctl daemon-reload; systemctl start --no-block job", [leader])
        all_say("failed", "exit-code); it stays there without MoveAfter=")
        expect(follower.run("electctl", "job").returncode == 3, "a script takes it for running")
        everywhere(f"rm {drop_in}; systemctl daemon-reload; systemctl restart job", [leader])
        follower.run("electctl", "job", "--wait", "--timeout", "20s", check=True)
        outage = status(follower)["last_outage"]
        expect(outage["length_ms"] > 1000 and "job.service was stopped" in outage["text"], outage)
        leader.write(late, "[Service]\nExecStartPre=sleep 600\n")
        everywhere("systemctl daemon-reload; systemctl kill -s KILL electd-switch", [leader])
        all_say("unknown", "electd-switch does not report")
        doctor_finds(follower, "job-unknown", 1)
    finally:
        everywhere(f"rm -f {drop_in} {late}; systemctl daemon-reload", [leader])
        everywhere("systemctl kill -s KILL electd-switch; systemctl restart electd-switch", [leader])
    all_say("running")


def host_without_the_job():
    """removing and installing the job host by host moves nothing, and a failover passes a host that lacks it"""
    leader = fleet.ready()
    others = fleet.others(leader)
    epoch = page(leader).epoch
    try:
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
        expect(page(leader).epoch == epoch, "the leadership has moved")
        doctor_finds(heir, "job-not-installed", 0)
        leader.pull_out()
        expect(fleet.agreed(others, above=epoch) is heir and page(heir).epoch == epoch + 1, "a wrong host has led")
        all_say("running", f"the job runs on {heir.name}", others)
        expect(status(heir)["without_job"] == [lacking.name], status(heir))
    finally:
        leader.plug_in()
        everywhere("systemctl enable --now job")


# Takes a hold, waits for `held`, and then never reads again.
DEAF_HOLDER = r"""use IO::Socket::UNIX;
my $electd = IO::Socket::UNIX->new("/run/electd/electd.sock") or die;
print $electd qq({"method":"io.electd.Hold","more":true}\0);
sysread($electd, my $reply, 1000);
$0 = "deaf-holder";
sleep;
"""


def blocking_program_is_named():
    """status, doctor and journal name the process of another user that does not let go, also on a follower"""
    leader = fleet.ready()
    leader.write("/usr/local/lib/deaf-holder", DEAF_HOLDER)
    everywhere("systemd-run -u deaf --uid=nobody --gid=electd perl /usr/local/lib/deaf-holder", [leader])
    try:
        pid = eventually("it holds", lambda: leader.run("pgrep", "-x", "deaf-holder").stdout.strip())
        name = f"process {pid} (deaf-holder)"
        transfer = leader.start("electctl", "transfer", "--timeout", "60s")
        eventually("the journal names it", lambda: name in leader.journal("-u", "electd", "-n", "20"))
        for machine in fleet.machines:
            eventually("the status names it", lambda m=machine: name in m.run("electctl", "status").stdout)
            expect(name in machine.run("electctl", "doctor").stdout, f"the doctor of {machine.name} does not name it")
    finally:
        everywhere("systemctl stop deaf", [leader])
    said = transfer.communicate()[0]
    expect(transfer.returncode == 0, f"the transfer fails: {said}")


def aborted_hand_over_stays_visible():
    """while a failing stop command keeps an unready leader in place, all hosts say so between the attempts"""
    unit = "/etc/systemd/system/stubborn.service"
    text = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=true\nExecStop=test ! -e /run/broken\n"

    def reports_it(machine):
        done = machine.run("electctl", "doctor", "--json")
        job = status(machine)["job"]
        said = job["state"] == "running" and "aborted: the stop command of stubborn.service failed" in job["text"]
        return said and '"job-cannot-move"' in done.stdout and done.returncode == 1

    with configured("[Ready]\nCommand=test ! -e /run/broken\n") as leader:
        try:
            for machine in fleet.machines:
                machine.write(unit, f"{text}[Install]\n{WANTED}\n")
            everywhere("systemctl enable --now stubborn")
            eventually("the unit is known", lambda: "stubborn" in leader.run("cat", "/run/electd-switch/units").stdout)
            everywhere("touch /run/broken", [leader])
            for machine in fleet.machines:
                eventually(f"{machine.name} reports the aborted hand-over", lambda m=machine: reports_it(m), within=40)
            everywhere("rm /run/broken", [leader])
            for machine in fleet.machines:
                eventually("the report ends", lambda m=machine: "aborted" not in status(m)["job"]["text"], within=30)
        finally:
            everywhere(f"rm -f /run/broken; systemctl disable --now stubborn; rm {unit}; systemctl daemon-reload")


CASES = [followers_know_the_job, host_without_the_job, blocking_program_is_named, aborted_hand_over_stays_visible]
