# SPDX-License-Identifier: Apache-2.0
"""Checks five hosts under random faults: every kind of fault that one machine can cause.

  make chaos MINUTES=10 SEED=7

For each host, programs read the lease page and the socket, write to a fenced register, and run a job with
`electctl run`. Others change one label concurrently, and one order must explain their results. The checker
uses one clock and tests only the promises of the manual. The seed determines the faults and their order; the
effect of each fault depends on the machine.

In the first third of the time, the leader and a majority stay within the silence that `electctl timing`
promises. No job may end then.
"""

import collections
import contextlib
import json
import os
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time

from harness.checkers.epochs import Act, Register, violations
from harness.checkers.leaderless import ELECTION, ONSET, SECOND, gaps, longest_election
from harness.electctl import does
from harness.faults import FAULTS, dead_network, narrow, off, reply_lost
from harness.hosts import Cluster
from harness.lease_page import boottime
from harness.machine import Disk, Network, need
from harness.membership import configure
from harness.outages import label, silence
from harness.paths import PROGRAMS
from harness.waiting import eventually
from harness.writes import Recorder

COUNT = 5
LEASE = 1.0

# The job logs the time every 5 ms while it runs. So does its child, which has left the session and ignores
# SIGTERM.
JOB = """
import os, signal, sys, time
log = os.open(sys.argv[1], os.O_WRONLY | os.O_APPEND | os.O_CREAT)
who = " %s %s\\n" % (os.environ["ELECTD_EPOCH"], os.environ["ELECTD_LEADER"])
with open(sys.argv[1] + ".starts", "a") as starts:
    starts.write(who)
if os.fork() == 0:
    os.setsid()
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
while True:
    os.write(log, (str(time.clock_gettime_ns(time.CLOCK_BOOTTIME)) + who).encode())
    time.sleep(0.005)
"""


class World:
    """The hosts, the programs that run on them, and the observations."""

    def __init__(self, network, cluster):
        self.network, self.cluster = network, cluster
        self.acts = []
        self.faults = collections.Counter()
        self.register = Register(threading.Lock())
        self.recorder = Recorder(cluster.hosts[-1])
        # The interval of each fault that has ended, and the last time at which a host was seen to lead.
        self.fault_times = []
        self.led_at = boottime()
        self.log = cluster.directory / "job"
        self.is_calm = threading.Event()
        self.is_over = threading.Event()
        # Only one host at a time may lose its promises, because a majority has to remember them.
        self.wiping = threading.Lock()
        # Only one network at a time is dead.
        self.networks = threading.Lock()
        self.longest_stall = self.recent_stall = 0
        for host in cluster.hosts:
            host.busy = threading.Lock()
            host.job = host.faulty_since = None

    def index(self, host):
        return self.cluster.hosts.index(host)

    def addresses(self, host):
        return [self.network.addresses[self.index(host)], self.network.second[self.index(host)]]

    def job_starts(self):
        """The epoch and the host of each start of the job."""
        path = self.log.with_suffix(".starts")
        return path.read_text().splitlines() if path.exists() else []

    def end(self):
        self.is_calm.set()
        self.is_over.set()
        for host in self.cluster.hosts:
            if host.job:
                host.job.terminate()

    def leader(self):
        """The host that leads by its lease page, or None."""
        return next((host for host in self.cluster.hosts if (page := host.page()) and page.leads(page.seen_at)), None)

    def victim(self, chance):
        """The host for the next fault: half of the time the leader, if there is one."""
        leader = self.leader()
        return leader if leader and chance.random() < 0.5 else chance.choice(self.cluster.hosts)

    def cause(self, fault, host, chance):
        """Causes a fault and records it. Returns False if the host already has one."""
        if not host.busy.acquire(blocking=False):
            return False
        try:
            host.faulty_since = boottime()
            if fault(self, host, chance) is not False:
                self.faults[fault.__name__.replace("_", " ")] += 1
                self.end_fault(host)
        finally:
            host.busy.release()
        return True

    def end_fault(self, host):
        """From now on, the fault of this host no longer excuses the lack of a leader."""
        if host.faulty_since:
            self.fault_times.append((host.faulty_since, boottime()))
            host.faulty_since = None

    # Each of the following functions runs in its own thread.

    def read_pages(self):
        """Records each host that leads by its lease page, and the longest stall of this machine."""
        last = boottime()
        while not self.is_over.is_set():
            for host in self.cluster.hosts:
                began = boottime()
                page = host.page()
                if page and page.leads(page.seen_at):
                    self.acts.append(Act(began, page.seen_at, page.epoch, host.name, "page"))
                    self.led_at = page.seen_at
            time.sleep(0.001)
            now = boottime()
            self.recent_stall, last = max(self.recent_stall, now - last), now
            self.longest_stall = max(self.longest_stall, self.recent_stall)

    def ask(self, host):
        """Calls GetLeader repeatedly, and connects again when the connection breaks."""
        while not self.is_over.is_set():
            with contextlib.suppress(OSError, ValueError, KeyError), socket.socket(
                socket.AF_UNIX
            ) as stream:
                stream.settimeout(1)
                stream.connect(str(host.socket))
                while not self.is_over.is_set():
                    began = boottime()
                    stream.sendall(b'{"method":"io.electd.GetLeader"}\0')
                    answer = b""
                    while not answer.endswith(b"\0"):
                        answer += stream.recv(4096) or b"?\0"
                    reply, now = json.loads(answer[:-1])["parameters"], boottime()
                    if reply["role"] == "leader" and now < reply["valid_until_boottime_ns"]:
                        self.acts.append(Act(began, now, reply["epoch"], host.name, "socket"))
                    time.sleep(0.02)
            time.sleep(0.1)

    def write(self, host, chance):
        """Updates the register while the host leads, sometimes so slowly that another host already leads."""
        while not self.is_over.is_set():
            time.sleep(0.01)
            page = host.page()
            if not (page and page.leads(page.seen_at)):
                continue
            value = self.register.read(page.epoch)
            if value is not None:
                time.sleep(chance.choice([0, 0, 0, 0.01, 2 * LEASE]))
                self.register.write(page.epoch, value + 1, host.name)

    def write_label(self, host, chance):
        """Changes the label through this host. Some timeouts are so short that they expire during a fault."""
        while not self.is_calm.wait(chance.uniform(0.05, 0.5)):
            self.recorder.write(host, seconds=chance.choice([0.2, 5, 5]))

    def read_label(self):
        """Reads the label on all hosts, and thereby sees the writes whose callers got no reply."""
        while not self.is_over.wait(0.05):
            for host in self.cluster.hosts:
                self.recorder.read(host)

    def run_job(self, host):
        """Starts `electctl run` again whenever it has ended, as a container runtime does."""
        words = [f"{PROGRAMS}/electctl", "run", "--socket", host.socket, "--"]
        words += [sys.executable, "-c", JOB, self.log]
        with open(host.directory / "job", "ab") as said:
            while not self.is_over.is_set():
                host.job = subprocess.Popen(words, stdout=said, stderr=said)
                host.job.wait()
                time.sleep(0.1)

    def restart_daemons(self):
        """Starts daemons that have ended, as a service manager does. A removed host joins as a new one."""
        while not self.is_over.wait(0.2):
            for host in self.cluster.hosts:
                if not host.busy.acquire(blocking=False):
                    continue
                with contextlib.ExitStack() as stack:
                    stack.callback(host.busy.release)
                    if host.process and host.process.poll() is not None:
                        if host.process.returncode == 77:
                            shutil.rmtree(host.state)
                        host.start()

    def job_acts(self):
        """The moments at which the job ran, from its log."""
        lines = self.log.read_text().splitlines() if self.log.exists() else []
        for line in lines:
            moment, epoch, name = line.split()
            yield Act(int(moment), int(moment), int(epoch), name, "job")


def misbehave(world, chance):
    """Causes one fault after another, each on a host that has none at the moment."""
    while not world.is_calm.is_set():
        # See leaderless.py for why a long time without a leader holds back new faults.
        if boottime() - world.led_at < ONSET * SECOND and world.cause(
            chance.choice(FAULTS), world.victim(chance), chance
        ):
            time.sleep(chance.choice([0, 0.1, 1]))
        else:
            time.sleep(0.01)


def lose_replies(world, chance):
    """Causes this fault a few times on its own, because a short run would seldom complete it among the others."""
    for _ in range(4):
        leader = world.cluster.agreed()
        world.cause(reply_lost, chance.choice(world.cluster.others(leader)), chance)


def keep_promise(world, seconds, chance):
    """Causes only faults that the job must survive. Returns a violation if it is ended."""
    leader = world.cluster.agreed()
    # With this lease, half of the promised silence is left for stalls of this machine.
    does(leader, "set", "lease=3s")
    promised = json.loads(does(leader, "timing", "--json"))["job"]["silence_ns"] / 1e9
    starts = eventually("the job runs", world.job_starts)
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        world.recent_stall = 0
        faults = tolerable_faults(world, leader, promised / 2, chance)
        if world.job_starts() != starts or not leader.page().leads(boottime()):
            if world.recent_stall / 1e9 < promised / 4:
                return [f"the job was ended within the promised silence: {faults}"]
            print(f"this machine has stalled for {world.recent_stall / 1e6:.0f} ms, and the job was ended")
            break
        world.faults["within the promise"] += 1
    leader.electctl("set", f"lease={LEASE:g}s")
    return []


def tolerable_faults(world, leader, seconds, chance):
    """Some lasting faults, a decree, and then a silence of one host. Returns them in words."""
    absent = chance.sample(world.cluster.others(leader), chance.choice([0, 1, 2, 2]))
    narrowed, silent = (chance.choice(world.cluster.others(*absent)) for _ in range(2))
    is_dead = chance.random() < 0.7
    with contextlib.ExitStack() as stack:
        for host in absent:
            stack.enter_context(host.busy)
            stack.enter_context(off(world, host))
        if is_dead:
            stack.enter_context(dead_network(world, chance))
        stack.enter_context(narrow(world, narrowed, chance))
        leader.electctl("set", leader.name, f"label=turn={chance.random()}", "--timeout", "10s")
        silence(world.network, world.index(silent), seconds, keeps_sending=True)
        time.sleep(2 * seconds)
    # The hosts that were off must count for the next majority, and both networks must work.
    world.cluster.agreed()
    time.sleep(1)
    names = [host.name for host in absent]
    return f"{names} off, {'a' if is_dead else 'no'} network dead, {narrowed.name} narrow, {silent.name} silent"


@contextlib.contextmanager
def five_hosts():
    """A cluster in which each host has its own network namespace and disk, and two networks."""
    with Network(COUNT, 4) as network, contextlib.ExitStack() as stack:
        join = " ".join(network.endpoints)
        election = f"Lease={LEASE:g}s\n[Cluster]\nJoin={join}\n[Node]\nHoldLimit=2s"
        cluster = stack.enter_context(
            Cluster(PROGRAMS, network.endpoints, network.inside, election)
        )
        for index, (host, second) in enumerate(zip(cluster.hosts, network.add_second())):
            host.disk = stack.enter_context(Disk(host.directory / "disk"))
            host.state = host.disk.path / "state"
            cluster.members[index] += f",{second}"
            addresses, host.endpoint = f"{host.endpoint} {second}", "0.0.0.0:7377"
            configure(host, f"[Node]\nAddress={addresses}")
        stack.callback(lambda: [host.kill() for host in cluster.hosts])
        leader = cluster.start()
        leader.electctl("set", "down-after=2s")
        # The decree is longer than the queue of a narrow link.
        label(leader, [host.name for host in cluster.hosts], 2)
        yield World(network, cluster)


def run(seconds, seed):
    with five_hosts() as world:
        try:
            return play(world, seconds, seed)
        finally:
            world.end()


def play(world, seconds, seed):
    """Causes faults for that many seconds, lets the cluster recover, and returns each violation."""
    hosts = world.cluster.hosts
    calls = [(world.read_pages,), (world.restart_daemons,)]
    for host in hosts:
        calls += [(world.ask, host), (world.run_job, host)]
        calls.append((world.write, host, random.Random(f"{seed} {host.name}")))
    # Up to three faults at once.
    storms = [(misbehave, world, random.Random(f"{seed} {number}")) for number in range(3)]
    wrong = []
    workers = [started(wrong, *call) for call in calls]
    wrong += keep_promise(world, seconds / 3, random.Random(f"{seed} promise"))
    # The writers begin only now, because a stream of long decrees on a narrow link is beyond the promise.
    began = boottime()
    workers.append(started(wrong, world.read_label))
    writers = [started(wrong, world.write_label, host, random.Random(f"{seed} label {host.name}")) for host in hosts]
    started(wrong, lose_replies, world, random.Random(f"{seed} replies")).join()
    storms = [started(wrong, *call) for call in storms]
    world.is_calm.wait(seconds * 2 / 3)
    world.is_calm.set()
    for thread in storms + writers:
        thread.join()
    try:
        world.cluster.agreed()
    except AssertionError as what:
        wrong.append(f"after the end of all faults: {what}")
    ended = boottime()
    world.end()
    for worker in workers:
        worker.join()
    acts = world.acts + list(world.job_acts())
    wrong += world.register.lost + violations(acts) + world.recorder.violations()
    report(world, acts)
    wrong += judge_elections(world, gaps(world.acts, began, ended))
    if wrong:
        keep_journals(hosts, seed)
    return wrong


def judge_elections(world, intervals):
    """Prints the times without a leader, and returns a violation if an election took too long."""
    longest = max(ended - began for began, ended in intervals) / SECOND
    election = longest_election(intervals, world.fault_times) / SECOND
    # A stall of this machine can delay both the election and its observation.
    bound = ELECTION + 2 * world.longest_stall / SECOND
    print(f"worst time without a leader: {longest:.1f} s; without a fault too: {election:.1f} s of {bound:.1f} allowed")
    return [f"no host led for {election:.1f} s although there was no fault"] if election > bound else []


def keep_journals(hosts, seed):
    directory = pathlib.Path(f"/var/tmp/electd-chaos-{seed}")
    directory.mkdir(exist_ok=True)
    for host in hosts:
        (directory / host.name).write_text(host.journal)
        shutil.copy(host.directory / "job", directory / f"{host.name}-run")
    print(f"journals: {directory}")


def started(wrong, call, *arguments):
    """Starts a thread whose exceptions are failures of the test."""

    def body():
        try:
            call(*arguments)
        except Exception as what:
            wrong.append(f"{call.__name__} failed: {what!r}")

    thread = threading.Thread(target=body, daemon=True)
    thread.start()
    return thread


def report(world, acts):
    faults = ", ".join(f"{count} {name}" for name, count in sorted(world.faults.items()))
    sources = collections.Counter(act.source for act in acts)
    print(f"faults: {faults}")
    print(f"leaderships: {len({act.epoch for act in acts})}")
    starts = world.job_starts()
    print(f"jobs ended although their host stayed the leader: {len(starts) - len(set(starts))} of {len(starts)}")
    print(f"writes of the label: {world.recorder.summary()}")
    print(f"seen: {', '.join(f'{count} times by {name}' for name, count in sources.items())}")
    print(f"register: {world.register.written} written, {world.register.refused} refused")
    print(f"longest stall of this machine: {world.longest_stall / 1e6:.0f} ms")


def enter():
    """Runs this program again with its own mounts, so that no other process keeps an unmounted disk busy.

    The hosts share these mounts, so they lose the disk as well."""
    if os.environ.get("ELECTD_CHAOS") == "inside":
        return
    words = ["unshare", "--mount", "--propagation", "private"]
    os.environ["ELECTD_CHAOS"] = "inside"
    words += ["sh", "-c", 'mount --make-rshared / && exec "$@"', "sh", sys.executable, "-B"]
    os.execvp(words[0], [*words, *sys.argv])


def main():
    minutes = float(sys.argv[1]) if len(sys.argv) > 1 else 10
    seed = int(sys.argv[2]) if len(sys.argv) > 2 else random.SystemRandom().randrange(1 << 32)
    need("ip", "nft", "tc", "mkfs.ext4", "fsfreeze", "unshare")
    enter()
    again = f"make chaos MINUTES={minutes:g} SEED={seed}"
    print(f"{minutes:g} minutes of chaos; to repeat this run: '{again}'", flush=True)
    wrong = run(60 * minutes, seed)
    for sentence in wrong[:20]:
        print(f"VIOLATION: {sentence}")
    print(f"{len(wrong)} violations")
    return 1 if wrong else 0


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.exit(main())
