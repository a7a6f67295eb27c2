# SPDX-License-Identifier: Apache-2.0
"""A leader on a kernel of its own: after memory pressure its root disk hangs, and its cable is cut.

    .venv/bin/python Tests/Runs/hung_disk.py [PACKAGE]      needs root; by default the package of `make deb`

The guest's disk is served by a process, which SIGSTOP makes hang. The job ignores SIGTERM and writes to the serial
port, so its end is timed outside the guest. A second trial runs only the daemon, which the disk can freeze because no
guard keeps its code in RAM. There, an application reports on the serial port what the lease page says.
Whether the daemon does freeze depends on the layout of its code, so a third trial makes sure of it with SIGSTOP.
"""

import contextlib
import functools
import pathlib
import signal
import sys
import time

from harness.lease_page import LEADER, boottime
from harness.systemd import ticks
from harness.systemd.fleet import everywhere, fleet, page
from harness.systemd.guest import PACKAGES, PATIENCE, make_image, powered
from harness.waiting import eventually

# Writes the job's line while the lease page says that this host leads, and otherwise the state of the daemon's process.
# It runs the same code in both cases, so that it never needs the disk itself.
READER = r"""
open(my $log, '>>', '/var/log/ticks') or die;
open(my $lease, '<', '/run/electd/lease') or die;
open(my $process, '<', '/proc/' . (0 + `systemctl show -P MainPID electd`) . '/stat') or die;
open(my $uptime, '<', '/proc/uptime') or die;
sub content { sysseek($_[0], 0, 0); sysread($_[0], my $bytes, 256); $bytes }
while (1) {
    my ($answer, $valid_until) = unpack('@12 L @48 Q', content($lease));
    my $leads = ($answer == $ARGV[0]) & (content($uptime) * 1e9 < $valid_until);
    my $state = (split(' ', content($process)))[2];
    syswrite($log, ("expired, daemon $state\n", "runs ticking\n")[$leads]);
    select(undef, undef, undef, 0.05);
}
"""


def prepare_cluster():
    """Returns the machine that will become the guest, and the others, one of which leads."""
    first, *others = fleet.machines
    if fleet.ready() is first:
        fleet.transfer(others[0])
    first.run("electctl", "set", "lease=10s", "heartbeat=1s", check=True)
    everywhere("systemctl disable --now job")
    return first, others


@contextlib.contextmanager
def leader_with_hung_disk(first, other):
    """Boots a machine in qemu, lets it lead, and makes its disk hang. Yields the guest."""
    make_image(first)
    with powered(first) as (guest, disk):

        def leads():
            if page(other).leader != first.name:
                time.sleep(2)
                other.run("electctl", "transfer", "--to", first.name)
            return guest.runs_job()

        eventually("the guest leads", leads, PATIENCE)
        epoch = page(other).epoch
        # The kernel drops all code that it can, as it does when memory runs out.
        guest.run("sync; echo 256M >/sys/fs/cgroup/memory.reclaim")
        # The shell must be able to send a signal later, without the disk.
        guest.run("read daemon </sys/fs/cgroup/system.slice/electd.service/cgroup.procs; kill -CONT $daemon")
        time.sleep(5)
        disk.send_signal(signal.SIGSTOP)
        time.sleep(2)
        assert guest.runs_job() and page(other).epoch == epoch, "the leader has changed before the cable was cut"
        yield guest
        # A process that only waits for the disk would continue with it.
        time.sleep(5)
        disk.send_signal(signal.SIGCONT)
        time.sleep(5)


def assert_no_overlap(what, cut, last, successor):
    ended = (last - cut) / 1e9
    began = (successor - cut) / 1e9
    print(f"after the cut, the first {what} lasted until {ended:.2f} s, and the next began at {began:.2f} s")
    assert ended > 3, f"the {what} has ended before its lease did, so the trial shows nothing"
    assert ended < began, f"two hosts had the {what} at once"


def with_job():
    first, others = prepare_cluster()
    for machine in fleet.machines:
        machine.write(ticks.PROGRAM, ticks.SCRIPT)
        job = ticks.unit("ticking", "WantedBy=electd-leader.target", stop=600 if machine is first else 0)
        machine.write("/etc/systemd/system/ticking.service", job)
        machine.run("systemctl", "enable", "--now", "ticking", check=True)
    with leader_with_hung_disk(first, others[0]) as guest:
        cut = boottime()
        first.pull_out()
        successor = eventually("the next job", lambda: ticks.runs(others, cut), 60)[0]
    assert_no_overlap("job", cut, guest.last_tick, successor.begin)


def daemon_alone(freeze=False):
    first, others = prepare_cluster()
    everywhere("systemctl stop electd-switch electd-guard; systemctl mask electd-switch electd-guard")
    first.write(ticks.PROGRAM, READER)
    reader = ticks.unit(LEADER, "WantedBy=multi-user.target", "After=electd.service")
    first.write("/etc/systemd/system/reader.service", reader)
    first.run("systemctl", "enable", "reader", check=True)

    def next_leader():
        return next((one for one in map(page, others) if one and one.leads(one.seen_at)), None)

    with leader_with_hung_disk(first, others[0]) as guest:
        if freeze:
            guest.run("kill -STOP $daemon")
        mark = len(guest.lines)
        cut = boottime()
        first.pull_out()
        successor = eventually("the next leader", next_leader, 60, longest_pause=0.02)
        time.sleep(1)
        seen = {line for line in guest.lines[mark:] if line.startswith("expired")}
        print(f"while the disk hung, the application saw: {sorted(seen)}")
        assert seen, "the application hangs too, so the trial shows nothing"
    assert_no_overlap("leadership", cut, guest.last_tick, successor.written_at)


if __name__ == "__main__":
    fleet.packages = PACKAGES
    for trial in (with_job, daemon_alone, functools.partial(daemon_alone, freeze=True)):
        with fleet:
            fleet.package = pathlib.Path(sys.argv[1]) if sys.argv[1:] else fleet.package
            trial()
