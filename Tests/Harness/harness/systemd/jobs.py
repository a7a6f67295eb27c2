# SPDX-License-Identifier: Apache-2.0
"""One service as the job of the fleet, which logs when it runs."""

import contextlib

from harness.lease_page import boottime
from harness.systemd import ticks
from harness.systemd.fleet import fleet
from harness.waiting import eventually

UNIT = "/etc/systemd/system/ticking.service"
WANTED = "WantedBy=electd-leader.target"


@contextlib.contextmanager
def job(units=None, **words):
    """Enables the job on every host, yields the leader, and checks at the end that no two hosts ran it at once.

    `units` has the text of further units, by name.
    """
    leader = fleet.ready()
    files = {"ticking.service": ticks.unit("ticking", WANTED, **words), **(units or {})}
    for machine in fleet.machines:
        machine.write(ticks.PROGRAM, ticks.SCRIPT)
        for name, text in files.items():
            machine.write(f"/etc/systemd/system/{name}", text)
        enabled = [name for name, text in files.items() if "[Install]" in text]
        machine.run("systemctl", "enable", "--now", *enabled, check=True)
    began = boottime()
    runs_on(leader)
    eventually(
        "the job in the list of the guard",
        lambda: "ticking" in leader.run("cat", "/run/electd-switch/units").stdout,
    )
    yield leader
    ticks.never_at_once(fleet.machines, began)


def runs_on(leader, unit="ticking.service", machines=None, within=10):
    """Waits until a unit runs only on the leader."""

    def look():
        return [m for m in machines or fleet.machines if m.is_active(unit)] == [leader]

    try:
        eventually(f"{unit} runs on {leader.name} alone", look, within=within)
    except AssertionError as failed:
        said = leader.journal("-u", "electd-switch", "-u", "electd-guard", "-n", "20")
        shown = leader.run("systemctl", "status", "-n", "10", unit).stdout
        raise AssertionError(f"{failed}: {shown}\n{said}") from None


def set_hold_limit(limit):
    """Changes HoldLimit= on all hosts."""
    path = "/etc/electd/electd.conf"
    for machine in fleet.machines:
        machine.write(path, machine.file(path).read_text() + f"\n[Node]\nHoldLimit={limit}\n")
        machine.run("systemctl", "reload", "electd.service")
        machine.run("systemctl", "restart", "electd-switch.service")


@contextlib.contextmanager
def handing_over(giver, taker, unit="ticking.service"):
    """Runs the block during a transfer that waits for the job."""
    asked = None

    def begun():
        nonlocal asked
        # The command is refused while the taker still lags behind.
        if not asked or asked.poll():
            asked = giver.start("electctl", "transfer", "--to", taker.name)
        return not permitted(giver)

    try:
        eventually("the job is told to stop", begun)
        yield
    finally:
        asked.wait()
    runs_on(taker, unit)


def permitted(machine):
    return machine.run("test", "-e", "/run/electd-switch/permitted").returncode == 0
