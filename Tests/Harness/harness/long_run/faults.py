# SPDX-License-Identifier: Apache-2.0
"""The faults of the long run. Each function ends its fault before it returns, but repairs none of the consequences."""

import time
from collections.abc import Callable

from harness.long_run.observers import published_status
from harness.long_run.step import Step
from harness.long_run.workload import HAS_JOB, NO_START
from harness.systemd import ticks
from harness.systemd.fleet import fleet
from harness.systemd.lab import Machine, command
from harness.waiting import eventually

OWN_SERVICES = ("electd", "electd-switch", "electd-guard")
SERVICES = (*OWN_SERVICES, "dbus")


def send(machine: Machine, signal: str, service: str) -> None:
    machine.run("systemctl", "kill", "-s", signal, service)


def is_needed(service: str) -> bool:
    """Whether a host needs this service to lead."""
    return HAS_JOB or service == "electd"


def isolate(machine: Machine) -> None:
    """Drops all packets of a host at the switch. Unlike with a pulled cable, the host keeps its carrier."""
    command("ip", "-n", machine.lab.switch, "link", "set", machine.name, "nomaster")


def reconnect(machine: Machine) -> None:
    command("ip", "-n", machine.lab.switch, "link", "set", machine.name, "master", "br0")


def reboot_promptly(machine: Machine) -> None:
    """Reboots a host, and fails if the shutdown hangs, for example because electctl waits to release a lock."""
    machine.run("systemctl", "--no-block", "reboot")
    eventually(f"{machine.name} shuts down", lambda: not machine.pid())
    machine.cut()
    machine.boot()


def power_cut(step: Step) -> None:
    machine = step.victim()
    machine.cut()
    step.wait(3)
    machine.boot()


def reboot(step: Step) -> None:
    reboot_promptly(step.victim())


def cable(step: Step) -> None:
    machine = step.victim()
    machine.pull_out()
    step.wait(4)
    machine.plug_in()


def long_partition(step: Step) -> None:
    machine = step.strike(step.leader())
    isolate(machine)
    step.wait_long()
    reconnect(machine)


def no_quorum(step: Step) -> None:
    step.strike_all()
    for machine in step.healthy:
        isolate(machine)
    step.wait_long()
    for machine in step.healthy:
        reconnect(machine)


def kill(step: Step) -> None:
    service = step.chance.choice(SERVICES)
    send(step.victim(is_harmless=not is_needed(service)), "KILL", service)


def crash(step: Step) -> None:
    """Kills a unit of the job, together with the electctl that holds its lock."""
    send(step.strike(step.leader()), "KILL", step.chance.choice(("web", "queue", "backup")))


def job_fails_everywhere(step: Step) -> None:
    """For a while no host can start the web server, as if its database were down."""
    step.strike_all()
    for machine in step.healthy:
        machine.write(NO_START, "")
    send(step.leader(), "KILL", "web")
    step.wait_long()
    for machine in step.healthy:
        machine.file(NO_START).unlink()


def hang(step: Step, cuts_cable: bool = False) -> None:
    service = step.chance.choice(SERVICES)
    machine = step.victim(is_harmless=not (cuts_cable or is_needed(service)))
    send(machine, "STOP", service)
    if cuts_cable:
        machine.pull_out()
    step.wait(4)
    send(machine, "CONT", service)
    machine.plug_in()


def hang_and_cable(step: Step) -> None:
    hang(step, cuts_cable=True)


def transfer_and_kill(step: Step) -> None:
    """Kills electd, electd-switch or the guard while a hand-over waits for the job."""
    leader = step.strike(step.leader())
    asked = leader.start("electctl", "transfer", "--timeout", "30s")
    step.wait(2)
    send(leader, "KILL", step.chance.choice(OWN_SERVICES))
    asked.communicate()


def sick_leader(step: Step, begin: Callable[[Machine], None], end: Callable[[Machine], None]) -> None:
    """Interrupts the leader again and again, for long enough to stop the job, but for less than a lease."""
    sick = step.strike(step.leader())
    # A host that was sick itself in the last ten minutes is not a successor.
    has_successor = step.is_whole and not all(published_status(other).get("suspect") for other in fleet.others(sick))
    step.allows_failover = has_successor
    for _ in range(6):
        begin(sick)
        time.sleep(1.3)
        end(sick)
        time.sleep(5)
    restarts = sum(run.name == "ticking" and run.begin / 1e9 > step.began for run in ticks.runs([sick]))
    assert restarts <= 4 or not has_successor, f"the job was restarted {restarts} times on the sick host {sick.name}"


def sick_daemon(step: Step) -> None:
    sick_leader(step, lambda sick: send(sick, "STOP", "electd"), lambda sick: send(sick, "CONT", "electd"))


def sick_link(step: Step) -> None:
    sick_leader(step, isolate, reconnect)
