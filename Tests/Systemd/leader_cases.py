# SPDX-License-Identifier: Apache-2.0
"""The job follows the leader when daemons, cables or power fail."""

import json
import time

import pytest

from harness.lease_page import boottime
from harness.systemd.daemon import led_since, said_at
from harness.systemd.fleet import fleet, page, says_unreachable
from harness.waiting import eventually


@pytest.mark.case
def started_at_once():
    """the job starts within 100 ms after the host has become the leader"""
    leader = fleet.ready()
    spans = []
    for taker in [*fleet.others(leader), leader]:
        fleet.transfer(taker)
        fleet.job_runs_on(taker)
        began = int(taker.show("job.service", "ExecMainStartTimestampMonotonic").popitem()[1])
        spans.append((began - led_since(taker)) / 1000)
    print(f"  the job began after {', '.join(f'{span:.0f}' for span in spans)} ms")
    # A busy test machine only adds time, so check the shortest.
    assert min(spans) <= 100, f"the job began only after {spans} ms"


def job_times(machine):
    """Each start and stop of the job, with the time in microseconds of the clock that all machines share."""
    text = machine.run(
        "journalctl", "-b", "-o", "json", "--no-pager", "UNIT=job.service"
    ).stdout
    times = []
    for entry in map(json.loads, text.splitlines()):
        word = str(entry["MESSAGE"]).split()[0]
        if word in ("Started", "Stopped"):
            times.append((int(entry["_SOURCE_REALTIME_TIMESTAMP"]), word, machine.name))
    return times


def never_at_once(since, runs_on):
    """Fails if the job began on a host before it had ended on another since then."""
    times = [one for machine in fleet.machines for one in job_times(machine) if one[0] >= since]
    for _, word, name in sorted(times):
        if word == "Started":
            assert runs_on in (None, name), f"the job began on {name} and ran on {runs_on}: {times}"
            runs_on = name
        elif runs_on == name:
            runs_on = None


@pytest.mark.case
@pytest.mark.ci
def handed_over():
    """in a transfer, the job ends on the old leader before it begins on the new one"""
    leader = fleet.ready()
    gaps = []
    for heir in [*fleet.others(leader), leader]:
        giver = fleet.agreed()
        fleet.transfer(heir)
        fleet.job_runs_on(heir)
        ended = [at for at, word, _ in job_times(giver) if word == "Stopped"][-1]
        began = [at for at, word, _ in job_times(heir) if word == "Started"][-1]
        gaps.append((began - ended) / 1000)
    print(f"  the job began {', '.join(f'{gap:.0f}' for gap in gaps)} ms after it had ended")
    assert min(gaps) > 0, "the job ran on two hosts at once"


@pytest.mark.case
def twelve_changes():
    """after twelve quick changes of the leader, the job runs only on the leader"""
    leader = fleet.ready()
    before = (time.time_ns() // 1000, leader.name)
    # Ignore earlier lines: a job that another case has killed could not log its stop.
    seen = {machine.name: len(fleet.job_lines(machine)) for machine in fleet.machines}
    for turn in range(12):
        leader = fleet.others(leader)[turn % 2]
        fleet.transfer(leader)
    fleet.job_runs_on(leader)
    never_at_once(*before)
    for machine in fleet.machines:
        lines = fleet.job_lines(machine)[seen[machine.name] :]
        # A cancelled start also logs `stop`.
        assert all((a, b) != ("start", "start") for a, b in zip(lines, lines[1:])), (
            f"the job on {machine.name} was started twice: {lines}"
        )


@pytest.mark.case
def told_to_stop_ahead_of_the_end():
    """the job ends before the lease if the lease is not renewed"""
    leader = fleet.ready()
    # A stopped daemon does not renew the lease, and does not tell electd-switch.
    leader.run("systemctl", "kill", "-s", "STOP", "electd.service", check=True)
    end = page(leader).valid_until
    eventually("the job is gone", lambda: not leader.is_active("job.service"), within=10, longest_pause=0)
    late = (boottime() - end) / 1e6
    print(f"  the job was seen gone {-late:.0f} ms before the end of the lease")
    assert late < 0, f"the job ended {late:.0f} ms after the lease"
    fleet.agreed(fleet.others(leader), above=page(leader).epoch)
    leader.run("systemctl", "kill", "-s", "CONT", "electd.service")
    fleet.agreed()


@pytest.mark.case
def stopped_leader():
    """`systemctl stop` of the leader first ends the job and then hands over, and electctl starts no daemon"""
    leader = fleet.ready()
    epoch = page(leader).epoch
    leader.run("systemctl", "stop", "electd.service", check=True)
    heir = fleet.agreed(fleet.others(leader), above=epoch)
    fleet.job_runs_on(heir)
    gap = (led_since(heir) - said_at(leader, "Stopped ", "UNIT=job.service")) / 1000
    print(f"  the job had ended {gap:.0f} ms before the next leader's lease began")
    assert gap > 0, f"the job ended {-gap:.0f} ms after the next leader's lease began"
    for _ in range(5):
        says_unreachable(leader)
    assert not leader.is_active("electd.service"), "electctl has started the daemon"
    assert not leader.is_active("electd.socket"), "the socket is open"
    leader.run("systemctl", "start", "electd.service", check=True)
    assert leader.is_active("electd.socket"), "the socket is not open"
    assert fleet.agreed() is heir, "the return of the old leader has changed the leader"


@pytest.mark.case
def without_polkit():
    """the job also follows the leader on hosts without polkit"""
    leader = fleet.ready()
    for machine in fleet.machines:
        machine.run("systemctl", "mask", "--now", "polkit.service", check=True)
    try:
        heir = fleet.others(leader)[0]
        fleet.transfer(heir)
        fleet.job_runs_on(heir)
    finally:
        for machine in fleet.machines:
            machine.run("systemctl", "unmask", "polkit.service", check=True)


@pytest.mark.case
@pytest.mark.ci
def cable():
    """a disconnected leader stops the job, and another host runs it, also when the old leader is back"""
    leader = fleet.ready()
    epoch = page(leader).epoch
    leader.pull_out()
    heir = fleet.agreed(fleet.others(leader), above=epoch)
    fleet.job_runs_on(heir)
    leader.plug_in()
    assert fleet.agreed() is heir, "the return of the old leader has changed the leader"
    fleet.job_runs_on(heir)


@pytest.mark.case
@pytest.mark.ci
def power_cut():
    """after a power cut of the leader another host leads, and the old leader follows after its boot"""
    leader = fleet.ready()
    epoch = page(leader).epoch
    leader.cut()
    heir = fleet.agreed(fleet.others(leader), above=epoch)
    fleet.job_runs_on(heir, fleet.others(leader))
    leader.boot()
    assert fleet.agreed() is heir, "the return of the old leader has changed the leader"
    fleet.job_runs_on(heir)


def votes_again(machine):
    """Waits for a lease after the start of a voter: from then on it may vote for any host."""
    began = int(machine.show("electd.service", "ActiveEnterTimestampMonotonic").popitem()[1])
    over = began * 1000 + 1_100_000_000
    eventually(f"{machine.name} may vote", lambda: time.clock_gettime_ns(time.CLOCK_MONOTONIC) > over)


@pytest.mark.case
def rebooted():
    """a leader hands over before a reboot, and each rebooted host returns to the cluster by itself"""
    fleet.ready()
    for machine in fleet.machines:
        for other in fleet.machines:
            votes_again(other)
        epoch = page(fleet.agreed()).epoch
        led = fleet.agreed() is machine
        machine.reboot()
        found = fleet.agreed(above=epoch if led else 0)
        assert page(found).epoch == epoch + led, (
            f"the epoch went from {epoch} to {page(found).epoch} in the reboot of "
            f"{machine.name}: {found.journal('-u', 'electd', '-n', '12')}"
        )
        fleet.job_runs_on(found)
