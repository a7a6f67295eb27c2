# SPDX-License-Identifier: Apache-2.0
"""Judges the client's outages in the long run: the hosts must report them, and a failover must end them in time."""

import json
from collections.abc import Iterator

from harness.long_run.observers import Observers
from harness.long_run.step import Step
from harness.long_run.workload import MOVE_AFTER, QUEUE, STOP, WEB

# Seconds without service, after which no diagnosis may be `ok`. A usual hand-over is shorter, so it needs no exception.
ALARM_AFTER = 10
# Seconds at the end of an outage that no host can know: the client looks for the network card of the address again.
UNSEEN = 1
# Seconds that a gap may be longer, because the test machine is busy and a crashed job restarts with a delay.
SLACK = 5


def failover_bound(step: Step) -> float:
    """The longest failover in seconds. It can change, because electd lengthens a lease that is often lost."""
    timing = json.loads(step.leader().run("electctl", "timing", "--json", check=True).stdout)
    return next(one["ns"] for one in timing["bounds"] if one["name"] == "failover") / 1e9


def describe(port: int, begin: float, end: float) -> str:
    return f"the {'web server' if port == WEB else 'queue'} gave no answer for {end - begin:.1f} s from {begin:.1f}"


def false_diagnoses(observers: Observers, step: Step) -> Iterator[str]:
    """The second rule of the long run: while the client has had no service for 10 s, no host's diagnosis is `ok`."""
    for port in (WEB, QUEUE):
        for begin, end in observers.outages(port, step.began):
            reports = observers.reports_between(begin + ALARM_AFTER, end - UNSEEN)
            if wrong := next((report for report in reports if report.severity == "ok"), None):
                yield f"{describe(port, begin, end)}, but at {wrong.time:.1f} {wrong.host.name} said ok: {wrong.text}"


def bad_failovers(observers: Observers, step: Step, ended: float, bound: float) -> Iterator[str]:
    """The web server's outages that were too long, or outlasted a failover without appearing in the job's state."""
    for begin, end in observers.outages(WEB, step.began):
        if end - begin <= bound + UNSEEN:
            continue
        counts_from = begin if step.allows_failover else max(begin, ended)
        latest = counts_from + bound + STOP + SLACK + (0 if step.is_whole else MOVE_AFTER)
        if end > latest:
            yield f"{describe(WEB, begin, end)}, which is {end - latest:.1f} s too long"
        aware = {report.host for report in observers.reports_between(begin, end) if report.job != "running"}
        for machine in step.healthy:
            if machine not in aware and machine not in step.victims:
                yield f"{describe(WEB, begin, end)}, but {machine.name} said all the time that the job ran"
