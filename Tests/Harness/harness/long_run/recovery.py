# SPDX-License-Identifier: Apache-2.0
"""The first rule of the long run: once a fault has ended, everything returns to normal, with nobody intervening."""

import time
from collections.abc import Callable, Iterator

from harness.long_run import answers, application
from harness.long_run.observers import ask, now, published_status
from harness.long_run.step import Step
from harness.long_run.workload import HAS_JOB, HOST_UNITS, MOVE_AFTER, QUEUE, READER_LOG, WEB
from harness.systemd import ticks
from harness.systemd.addresses import ADDRESS
from harness.systemd.fleet import fleet
from harness.systemd.lab import Machine

# Seconds for a failover, a restart of the job, the next run of the timer, and each host's turn with the lock.
LIMIT = 30
# Seconds for which a host stays unready at most, after its cable was pulled several times; see Sources/Job/README.md.
RECOVERY_DELAY = 60
# The diagnosis mentions these problems for a while after the fault, on purpose.
REMINDERS = ("missed-renewals", "job-run-interrupted", "move-delayed")


def wait_until_normal(step: Step, ended: float) -> list[str]:
    """Waits for the cluster to recover from a fault that has `ended`, and returns what is still wrong at the limit."""
    # The job may first be tried on the broken host.
    limit = LIMIT if step.is_whole else LIMIT + MOVE_AFTER
    remaining = wait_out(lambda: service_symptoms(step, ended), ended, limit)
    if remaining or not step.is_whole:
        return remaining
    remaining = wait_out(diagnosis_symptoms, ended, limit + RECOVERY_DELAY)
    # The job may have moved meanwhile, and the diagnosis does not show a unit that waits for its lock.
    again = now()
    return remaining or wait_out(lambda: service_symptoms(step, ended), again, LIMIT)


def wait_out(symptoms: Callable[[], Iterator[str]], ended: float, limit: int) -> list[str]:
    while now() < ended + limit:
        if not any(symptoms()):
            return []
        time.sleep(0.5)
    return [f"{limit} s after the fault, {symptom}" for symptom in symptoms()]


def service_symptoms(step: Step, ended: float) -> Iterator[str]:
    if HAS_JOB:
        server = ask(fleet.client, ADDRESS, WEB)
        yield from job_symptoms(step, server, ended)
    else:
        server = published_status(step.healthy[0]).get("leader")
    for machine in step.healthy:
        yield from reader_symptoms(machine, server)
        if answers.last_leader(machine, ended) != server:
            yield f"requests on {machine.name} do not get the leader {server}"
    yield from lock_symptoms(step, ended)
    for machine in step.healthy:
        yield from (f"{unit} has ended on {machine.name}" for unit in HOST_UNITS if not machine.is_active(unit))
        if any(lock["name"] == "schema" for lock in (published_status(machine) or {}).get("locks", [])):
            yield f"{machine.name} says that the lock 'schema' is still held"


def reader_symptoms(machine: Machine, server: str) -> Iterator[str]:
    log = machine.file(READER_LOG)
    lines = log.read_text().splitlines() if log.exists() else []
    name, _, address = (lines or [""])[-1].partition(" ")
    if not name:
        yield f"the reader on {machine.name} has no leader"
    elif name != server or ask(machine, address, WEB) != name:
        yield f"the reader on {machine.name} has the leader {name} at {address}, which does not answer"
    if application.last_leader(machine) != server:
        yield f"the follower on {machine.name} does not know that {server} leads"


def job_symptoms(step: Step, server: str, ended: float) -> Iterator[str]:
    if server not in [machine.name for machine in step.healthy]:
        yield "no healthy host answers as the web server"
    if not ask(fleet.client, ADDRESS, QUEUE):
        yield "the queue does not answer"
    recently = now() - 0.5
    runs = ticks.runs(step.healthy, ended * 1e9)
    if not any(run.name == "ticking" and run.end / 1e9 > recently for run in runs):
        yield "ticking.service does not run"
    if ("backup", server) not in work_begun(step, ended):
        yield "the timer has not made a backup on the leader"


def work_begun(step: Step, since: float) -> set[tuple[str, str]]:
    return {(run.name, run.host) for run in ticks.runs(step.healthy, since * 1e9) if run.begin / 1e9 > since}


def lock_symptoms(step: Step, ended: float) -> Iterator[str]:
    begun = work_begun(step, ended)
    for machine in step.healthy:
        if ("deploy", machine.name) not in begun:
            yield f"{machine.name} has not had the lock 'data'"


def diagnosis_symptoms() -> Iterator[str]:
    for machine in fleet.machines:
        if not (status := published_status(machine)):
            yield f"{machine.name} has no valid status"
            continue
        diagnosis = status["diagnosis"]
        for problem in diagnosis["problems"]:
            if problem["code"] not in REMINDERS:
                yield f"{machine.name} says: {problem['message']}"
