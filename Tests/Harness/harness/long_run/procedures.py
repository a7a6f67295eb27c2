# SPDX-License-Identifier: Apache-2.0
"""What the operator does in the long run. The commands follow the manual, so each must succeed at the first attempt."""

import contextlib
from collections.abc import Iterator

from harness import pages
from harness.long_run import application, workload
from harness.long_run.faults import reboot_promptly
from harness.long_run.step import Step
from harness.systemd import ticks
from harness.systemd.fleet import fleet, status
from harness.systemd.lab import NETWORK, Machine
from harness.waiting import eventually

BEFORE_PATCH = pages.example("electd-operations.7", "electctl lock upgrade")
AFTER_PATCH = pages.example("electd-operations.7", "electctl ok-to-stop ")
# A command may have to wait a minute for a host that is recovering from a failure.
SHELL = ("timeout", "--kill-after=10", "90", "sh", "-c")


def enter(machine: Machine, line: str) -> str:
    return machine.run(*SHELL, line, check=True).stdout


@contextlib.contextmanager
def in_background(machine: Machine, line: str) -> Iterator[None]:
    process = machine.start(*SHELL, line)
    yield
    output, _ = process.communicate()
    assert process.returncode == 0, f"{machine.name}: {line} exits with {process.returncode}: {output}"


def member(asked: Machine, machine: Machine) -> dict:
    """What one host knows about another."""
    return next(entry for entry in status(asked)["members"] if entry["name"] == machine.name)


@contextlib.contextmanager
def hand_over(step: Step) -> Iterator[Machine]:
    """Yields the leader. Afterwards another host must lead, and have the label that the job set while it stopped."""
    former = step.leader()
    step.may_lose_leadership.add(former)
    invocation = former.show("web.service", "InvocationID")["InvocationID"]
    yield former
    eventually("another host leads", lambda: step.leader() is not former, within=10)
    if not workload.HAS_JOB:
        return
    labels = member(step.leader(), former)["labels"]
    assert labels.get("stopped") == invocation, f"the stopping job did not set its label on {former.name}: {labels}"


def start_by_hand(step: Step) -> None:
    """Starts the job on any host, as an administrator or a playbook would."""
    verb = step.chance.choice(("start", "restart", "enable --now"))
    enter(step.any(), f"systemctl {verb} ticking.service")


def disable(step: Step) -> None:
    machine = step.any()
    enter(machine, "systemctl disable ticking.service")
    step.wait(1)
    enter(machine, "systemctl enable --now ticking.service")


def transfer(step: Step) -> None:
    with hand_over(step):
        enter(step.any(), f"electctl transfer --to {step.standby().name}")


def slow_transfer(step: Step) -> None:
    """The job takes much longer to stop than usual."""
    step.allows_failover = False
    with hand_over(step) as leader:
        leader.write(workload.NO_STOP, "")
        with in_background(step.any(), "electctl transfer"):
            step.wait_long()
            leader.file(workload.NO_STOP).unlink()


def drain(step: Step) -> None:
    with hand_over(step) as leader:
        enter(leader, "electctl drain")
    step.wait(4)
    enter(leader, "electctl undrain")


def upgrade(step: Step) -> None:
    fleet.install(step.victim(is_harmless=True))


def patch(step: Step) -> None:
    machine = step.victim()
    enter(machine, BEFORE_PATCH)
    fleet.install(machine)
    enter(machine, "electctl ok-to-stop --wait")
    reboot_promptly(machine)
    step.may_lose_leadership.add(fleet.agreed(fleet.others(machine)))
    enter(machine, AFTER_PATCH.replace("db2", machine.name))


def renumber(step: Step) -> None:
    """A host reboots with another address and takes the job, so the readers need that address."""
    machine = step.strike(step.standby())
    enter(machine, "electctl ok-to-stop --wait")
    taken = {other.address for other in fleet.machines}
    machine.address = step.chance.choice(sorted({f"{NETWORK}.{number}" for number in range(20, 100)} - taken))
    reboot_promptly(machine)
    step.may_lose_leadership.add(fleet.agreed(fleet.others(machine)))
    enter(machine, f"electctl wait-ready && electctl transfer --to {machine.name}")


def reinstall(machine: Machine) -> None:
    """Gives a host an empty disk, the package, and a join token in /root/token."""
    # The search for overlaps and false answers still needs the old host's logs. A last line may be incomplete.
    logs = {}
    for path in ticks.LOG, application.log_of(application.ASKER):
        log = machine.root / path.lstrip("/")
        logs[path] = "".join(log.read_text().splitlines(keepends=True)[:-1]) if log.exists() else ""
    machine.erase()
    machine.boot()
    for path, text in logs.items():
        machine.write(path, text)
    fleet.install(machine)
    machine.write("/root/token", enter(fleet.others(machine)[0], "electctl token"), mode=0o600)


def replace(step: Step) -> None:
    """A working host leaves, and a new one joins."""
    machine = step.victim()
    # Leaving frees the host's locks even if their work goes on, so that work is stopped first.
    enter(machine, "systemctl stop deploy && electctl ok-to-stop --wait && electctl leave --force --yes")
    reinstall(machine)
    enter(machine, "electctl join --token-file /root/token")
    workload.start(machine)


def free_locks_of(lost: Machine, step: Step) -> None:
    """Frees the locks of a host that will not return. Only a person may decide that, because a lock never expires."""
    survivor = step.any()
    eventually(f"{lost.name} is declared down", lambda: not member(survivor, lost)["up"], 60, longest_pause=1)
    for lock in status(survivor).get("locks", []):
        if lock["host"] == lost.name:
            enter(survivor, f"electctl unlock --force --yes {lock['name']}")


def replace_broken(step: Step) -> None:
    """The broken host is reinstalled, and takes its own place."""
    (machine,) = fleet.others(*step.healthy)
    survivor = step.any()
    reinstall(step.strike(machine, is_harmless=True))
    free_locks_of(machine, step)
    with in_background(machine, "electctl join --token-file /root/token"):
        eventually("the new host applies", lambda: status(survivor).get("applicants"), longest_pause=1)
        enter(survivor, f"electctl replace {machine.name} --by {machine.name}")
    workload.start(machine)
    step.healthy.append(machine)
