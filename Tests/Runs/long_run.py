# SPDX-License-Identifier: Apache-2.0
"""Random faults and maintenance on three hosts with systemd, which use electd's features all at once.

    make soak NAME=long-run MINUTES=10 SEED=7
    make soak NAME=long-run JOB=0
    make soak NAME=long-run STEPS="drain no_switch cable replace_broken"

Features that pass their own cases can still block each other, for example when a job needs a lock while a transfer
waits for that job. The run therefore uses them together, with the settings of `electctl create`. It is a sequence of
random steps, which are faults and procedures, and this must hold throughout:

1. Once a fault has ended, everything returns to normal with nobody intervening.
2. While a client has had no service for 10 s, no host's diagnosis has the severity `ok`.
3. An application that follows the leader, or asks for it at each request, never exits while its host is up.
4. Each change of leader follows a fault or a command that justifies it.
5. No request gets a leader that is false, or that its own host has withdrawn.

Moreover, the job never runs on two hosts, no lock is held twice, and each failover ends in time.
Every few minutes one host breaks for good, and is replaced only after several more steps. The others may report a
problem meanwhile. The run makes only one repair itself: it frees the locks of a lost host, because they never expire.

The parts of the run are in `harness.long_run`. These variables select it:

    MINUTES=60           the length, by default 10 minutes; every kind of step usually occurs within an hour
    SEED=7               the order of the steps; several runs can share a machine if you pass PREBUILT=1
    JOB=0                a cluster without a job, in which only the readers and the lock remain
    STEPS="drain cable"  these steps of `harness.long_run.plan` instead of random ones, to repeat a failure
    BREAK=no_switch      how hosts break for good; see `harness.long_run.breakage`
    PACKAGE=FILE         another Debian package, such as that of the previous release
"""

import collections
import os
import random
import sys
from collections.abc import Iterable

from harness.long_run import answers, application, outages, overlaps, plan, recovery, workload
from harness.long_run.observers import Observers, now
from harness.long_run.step import Step
from harness.systemd.fleet import fleet


def perform(action: plan.Action, step: Step, observers: Observers) -> list[str]:
    """Performs one action, waits for the cluster to recover, and returns the violations of the rules."""
    print(f"{step.began:.1f} {action.__name__}", end="", flush=True)
    violations = []
    bound = outages.failover_bound(step)
    # Without this pause, each fault would come just after a lock was taken.
    step.wait(3)
    try:
        action(step)
    except AssertionError as failed:
        violations.append(str(failed))
    ended = now()
    violations += recovery.wait_until_normal(step, ended)
    if workload.HAS_JOB:
        violations += outages.false_diagnoses(observers, step)
        violations += outages.bad_failovers(observers, step, ended, bound)
    violations += overlaps.since(step.began)
    violations += application.exits()
    violations += application.needless_moves(step.began, step.may_lose_leadership)
    violations += answers.false_leaders()

    victims = "".join(f" on {machine.name}" for machine in step.victims)
    web = sum(end - begin for begin, end in observers.outages(workload.WEB, step.began))
    queue = sum(end - begin for begin, end in observers.outages(workload.QUEUE, step.began))
    downtime = f"web down {web:.1f} s, queue down {queue:.1f} s, " if workload.HAS_JOB else ""
    failures = " ".join(answers.hosts_with_failures(step.began)) or "no host"
    print(f"{victims}: {downtime}requests failed on {failures}, judged after {now() - ended:.1f} s", flush=True)
    return violations


def print_evidence(since: float) -> None:
    """Prints the journals of all hosts in the order of time, and then the status of each."""
    lines = []
    for machine in fleet.machines:
        journal = machine.journal("-o", "short-monotonic", f"--since=-{now() - since + 10:.0f}s")
        lines += [line for line in journal.splitlines() if line.startswith("[")]
    print(*sorted(lines, key=lambda line: float(line[1 : line.index("]")])), sep="\n")
    for machine in fleet.machines:
        print(f"\n{machine.name}# electctl status\n{machine.run('sh', '-c', 'electctl status 2>&1').stdout}")


def long_run(actions: Iterable[plan.Action], chance: random.Random, observers: Observers) -> int:
    step = Step(chance, list(fleet.machines))
    done = []
    violations = recovery.wait_until_normal(step, step.began)
    for action in actions:
        if violations:
            break
        step = Step(chance, step.healthy)
        done.append(action.__name__)
        violations = perform(action, step, observers)
    if violations:
        print_evidence(step.began)
        print(f"FAIL after {done[-1] if done else 'the setup'}:", *violations, sep="\n  ")
        return 1
    print("PASS:", ", ".join(f"{count} {name}" for name, count in collections.Counter(done).most_common()))
    return 0


def main() -> int:
    minutes = float(os.environ.get("MINUTES", "10"))
    seed = int(os.environ.get("SEED") or random.randrange(1 << 32))
    steps = plan.named(os.environ.get("STEPS", "").split())
    ways = plan.named(os.environ.get("BREAK", "").split())
    print(f"SEED={seed} MINUTES={minutes:g}", flush=True)
    fleet.packages = application.PACKAGES
    with fleet:
        fleet.package = os.environ.get("PACKAGE") or fleet.package
        workload.create_cluster()
        with Observers() as observers:
            # The plan has its own random numbers, so that a seed gives the same order whichever hosts are elected.
            actions = steps or plan.at_random(random.Random(seed), minutes, ways)
            return long_run(actions, random.Random(f"steps {seed}"), observers)


if __name__ == "__main__":
    sys.exit(main())
