# SPDX-License-Identifier: Apache-2.0
"""Random faults and commands for minutes, while a client sends requests to the job. One host breaks for good.

    MINUTES=10 SEED=7 BREAK=no_switch make long-run

- The job may never run on two hosts at once.
- The client gets answers again after a failover and the stop and start of the job. Once a host is broken, that time
  counts from the end of each fault, and `MoveAfter=` is added.
- Each outage that is longer than a failover appears in the status of every host that the fault has spared.
"""

import collections
import json
import os
import pathlib
import random
import sys
import threading
import time

from harness.lease_page import boottime
from harness.long_run import breakage
from harness.systemd import jobs, ticks
from harness.systemd.addresses import ADDRESS, UNIT
from harness.systemd.fleet import everywhere, fleet, page
from harness.systemd.network_watch import GET, Answers
from harness.systemd.readiness import DROP_IN
from harness.waiting import eventually

SERVICES = ("electd", "electd-switch", "electd-guard", "dbus")
# Seconds that the job needs to stop.
STOP = 1
# Seconds that a gap may be longer, because the test machine is busy and a crashed job restarts with a delay.
SLACK = 5
MOVE_AFTER = 5
# Seconds of an outage that no host can know: the client looks for the network card of the address again.
UNSEEN = 1

WEB = r"""
use IO::Socket::INET;
$SIG{PIPE} = 'IGNORE';
my $listener = IO::Socket::INET->new(LocalPort => 80, Listen => 99, ReuseAddr => 1) or die;
while (my $client = $listener->accept) { print $client "HTTP/1.0 200 OK\r\n\r\n" }
"""
WEB_UNIT = f"[Service]\nExecStart=/usr/bin/perl /usr/local/bin/web\n[Install]\n{jobs.WANTED}\n"


class Reports(threading.Thread):
    """Records when the status of each host says that the job does not run."""

    def __init__(self):
        super().__init__(daemon=True)
        self.times = {machine: [] for machine in fleet.machines}
        self.start()

    def run(self):
        while True:
            for machine, times in self.times.items():
                try:
                    text = pathlib.Path(f"/proc/{machine.pid()}/root/run/electd/status.json").read_text()
                except OSError:
                    continue
                if json.loads(text)["job"]["state"] != "running":
                    times.append(time.time())
            time.sleep(0.05)

    def silent(self, machines, begin, end):
        return [m.name for m in machines if not any(begin <= moment <= end for moment in self.times[m])]


class Run:
    """One run of this test: its random numbers, and the number of faults and commands of each kind."""

    def __init__(self, seed):
        self.chance = random.Random(seed)
        self.done = collections.Counter()
        self.last = ""
        self.healthy = []
        # The hosts that the last step has chosen.
        self.chosen = []

    def choose(self, machine):
        self.chosen.append(machine)
        return machine

    def any(self):
        return self.choose(self.chance.choice(self.healthy))

    def agreed(self):
        return fleet.agreed(self.healthy)

    def leader(self):
        """The leader in most cases, because faults on other machines have little effect."""
        leader = self.agreed()
        return self.choose(leader) if self.chance.random() < 0.7 and leader in self.healthy else self.any()

    def wait(self, longest):
        time.sleep(self.chance.uniform(0.05, longest))

    # After each of these functions, all healthy machines are switched on and connected.

    def power_cut(self):
        machine = self.leader()
        machine.cut()
        self.wait(3)
        machine.boot()

    def reboot(self):
        self.leader().reboot()

    def cable(self):
        machine = self.leader()
        machine.pull_out()
        self.wait(4)
        machine.plug_in()

    def kill(self):
        service = self.chance.choice(SERVICES)
        self.leader().run("systemctl", "kill", "-s", "KILL", service)

    def hang(self, cable=False):
        """Stops one of the four services for a while, with or without a disconnected cable."""
        machine, service = self.leader(), self.chance.choice(SERVICES)
        machine.run("systemctl", "kill", "-s", "STOP", service)
        if cable:
            machine.pull_out()
        self.wait(4)
        machine.run("systemctl", "kill", "-s", "CONT", service)
        machine.plug_in()

    def hang_and_cable(self):
        self.hang(cable=True)

    def order(self):
        """Starts the job on any host, as an administrator or a playbook would."""
        words = self.chance.choice((["start"], ["restart"], ["enable", "--now"]))
        self.any().run("systemctl", *words, "ticking.service", check=True)

    def disable(self):
        machine = self.any()
        machine.run("systemctl", "disable", "ticking.service", check=True)
        self.wait(1)
        machine.run("systemctl", "enable", "--now", "ticking.service", check=True)

    def transfer(self):
        self.agreed().run("electctl", "transfer", "--to", self.any().name)

    def transfer_and_kill(self):
        """Kills electd, electd-switch or the guard while a hand-over waits for the job."""
        leader = self.choose(self.agreed())
        asked = leader.start("electctl", "transfer")
        self.wait(1)
        leader.run("systemctl", "kill", "-s", "KILL", self.chance.choice(SERVICES[:3]))
        asked.wait()

    def upgrade(self):
        fleet.install(self.any())

    KINDS = {
        power_cut: 1, reboot: 1, cable: 2, kill: 3, hang: 2, hang_and_cable: 3, order: 3,
        disable: 1, transfer: 3, transfer_and_kill: 2, upgrade: 1,
    }

    def break_for_good(self):
        ways = {way.__name__: way for way in breakage.WAYS}
        way = ways[os.environ.get("BREAK") or self.chance.choice(list(ways))]
        # A leader whose job is removed only reports that, because the job may be removed from all hosts.
        machine = fleet.others(self.agreed())[0] if way is breakage.no_job else self.leader()
        print(f"{machine.name} breaks for good: {way.__name__}", flush=True)
        self.healthy.remove(machine)
        way(machine)

    def step(self, kind=None):
        """Causes one random fault or command, and returns when it is over."""
        kind = kind or self.chance.choices(list(self.KINDS), list(self.KINDS.values()))[0]
        self.done[kind.__name__] += 1
        self.last, self.chosen = f"{kind.__name__} at {boottime() / 1e9:.3f}", []
        kind(self)
        for machine in self.healthy:
            # systemd does not restart a service that was killed too often in a short time.
            machine.run("systemctl", "reset-failed")
            machine.run("systemctl", "start", "dbus", "electd", "electd-switch", check=True)

    def is_settled(self):
        leader = self.agreed()
        return leader in self.healthy and [m for m in fleet.machines if m.is_active("ticking.service")] == [leader]


class Judge:
    """Compares the client's outages with their limits, and with the status of the hosts."""

    def __init__(self, run, answers):
        self.run, self.answers, self.reports = run, answers, Reports()
        self.bound = self.failover_bound()
        self.until = eventually("the client gets answers", answers.times)[-1]
        self.outages = []

    def failover_bound(self):
        timing = json.loads(self.run.agreed().run("electctl", "timing", "--json", check=True).stdout)
        return next(one["ns"] for one in timing["bounds"] if one["name"] == "failover") / 1e9

    def after_step(self):
        over = time.time()
        eventually("the job runs only on a healthy leader", self.run.is_settled, within=40)
        settled = time.time()
        eventually("the client gets answers", lambda: self.answers.times()[-1] > settled)
        times = [moment for moment in self.answers.times() if moment >= self.until]
        self.until = times[-1]
        for begin, end in zip(times, times[1:]):
            if end - begin > self.bound + UNSEEN:
                self.judge(begin, end, over)
        # After several lost leases, electd lengthens the lease. The next fault can then go unnoticed for longer.
        self.bound = self.failover_bound()

    def judge(self, begin, end, over):
        self.outages.append(end - begin)
        outage = f"the client had no answer for {end - begin:.1f} s, until {time.time() - end:.1f} s ago"
        is_whole = self.run.healthy == fleet.machines
        latest = (begin if is_whole else max(begin, over) + MOVE_AFTER) + self.bound + STOP + SLACK
        assert end <= latest, f"{outage}: {end - latest:.1f} s too long"
        silent = self.reports.silent([m for m in self.run.healthy if m not in self.run.chosen], begin, end)
        assert not silent, f"{outage}, but the status of {' and '.join(silent)} said that the job ran"


def journals():
    """The journals of all machines for the last minute, in the order of time."""
    lines = []
    for machine in fleet.machines:
        words = "journalctl -b --no-pager -o short-monotonic --since=-60s -u electd* -u ticking -u web".split()
        lines += [f"{machine.name} {line}" for line in machine.run(*words).stdout.splitlines()]
    return "\n".join(sorted(lines, key=lambda line: line.split("]")[0].split("[")[-1]))


def long_run(run, minutes):
    fleet.ready()
    run.healthy = list(fleet.machines)
    for machine in fleet.machines:
        machine.write("/usr/local/bin/web", WEB)
        machine.write(DROP_IN, f"[Switch]\nMoveAfter={MOVE_AFTER}s\n")
    everywhere(f"systemctl restart electd-switch; systemctl reload electd; systemctl enable --now {UNIT}")
    with jobs.job({"web.service": WEB_UNIT}, stop=STOP) as leader, Answers(fleet.client, ADDRESS, GET) as answers:
        judge, began, epoch = Judge(run, answers), boottime(), page(leader).epoch
        breaks_at = began + run.chance.uniform(0.2, 0.6) * minutes * 60e9
        while boottime() < began + minutes * 60e9 or run.healthy == fleet.machines:
            run.step(Run.break_for_good if breaks_at < boottime() and run.healthy == fleet.machines else None)
            judge.after_step()
            found = ticks.never_at_once(fleet.machines, began)
        print(", ".join(f"{count} {kind}" for kind, count in run.done.most_common()))
        print(
            f"{page(run.agreed()).epoch - epoch} changes of the leader, {len(found)} runs of the job, never two at "
            f"once; {len(judge.outages)} long outages, all in the status, at most {max([0, *judge.outages]):.1f} s"
        )


def main():
    minutes = float(os.environ.get("MINUTES", "10"))
    seed = int(os.environ.get("SEED") or random.randrange(1 << 32))
    print(f"SEED={seed} MINUTES={minutes:g}", flush=True)
    run = Run(seed)
    with fleet:
        try:
            long_run(run, minutes)
        except AssertionError as failed:
            print(f"FAIL after {run.last}: {failed}\n{journals()}", flush=True)
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
