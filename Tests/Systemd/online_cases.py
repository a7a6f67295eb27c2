# SPDX-License-Identifier: Apache-2.0
"""electd-online.target, when a unit pulls it into the boot as it would network-online.target."""

import pytest

from harness.systemd.fleet import fleet
from harness.systemd.lab import Machine, at_once
from harness.systemd.units import UNITS, prints
from harness.waiting import eventually

SERVICE = "[Service]\nExecStart=sleep infinity\n"
ATTACHED = "[Install]\nWantedBy=electd-online.target\n"
AT_BOOT = f"After=electd-online.target\n{SERVICE}[Install]\nWantedBy=multi-user.target\n"
FILES = {
    "natural.service": f"[Unit]\nWants=electd-online.target\n{AT_BOOT}",
    "strict.service": f"[Unit]\nRequires=electd-online.target\n{AT_BOOT}",
    "attached.service": SERVICE + ATTACHED,
    "talk.socket": f"[Socket]\nListenStream=127.0.0.1:7001\nAccept=yes\n{ATTACHED}",
}


def active(machine: Machine) -> set[str]:
    return {unit for unit in FILES if machine.is_active(unit)}


@pytest.mark.case
@pytest.mark.parametrize("leader", ["in-time", "late"])
def waits_for_the_target(leader: str) -> None:
    """Wants= waits for a leader or a timeout, Requires= and WantedBy= only for a leader; electd restarts no unit"""
    machine, *others = fleet.machines
    for name, text in FILES.items():
        machine.write(f"{UNITS}/{name}", text)
    if leader == "late":
        hurry = "[Service]\nExecStart=\nExecStart=electctl wait-leader --quiet --timeout 1s\n"
        machine.write(f"{UNITS}/electd-wait-leader.service.d/hurry.conf", hurry)
    machine.run("systemctl", "enable", *FILES, check=True)
    at_once(Machine.shut_down, fleet.machines)
    machine.boot(waits=leader == "late")
    prints(machine, "systemctl is-active electd-wait-leader", "failed" if leader == "late" else "activating")
    assert active(machine) == ({"natural.service"} if leader == "late" else set())
    assert not machine.is_active("electd-online.target"), "the target is active without a leader"
    at_once(Machine.boot, others)
    eventually("all units run", lambda: active(machine) == set(FILES), within=30)
    assert "ordering cycle" not in machine.journal("-b"), "the boot has an ordering cycle"

    before = [machine.show(unit, "InvocationID") for unit in FILES]
    machine.run("systemctl", "restart", "electd", check=True)
    fleet.install(machine)
    machine.run("systemctl", "stop", "electd", check=True)
    assert [machine.show(unit, "InvocationID") for unit in FILES] == before, "a unit was restarted"
    assert active(machine) == set(FILES)
    machine.run("systemctl", "restart", "attached", check=True)
    assert not machine.is_active("electd"), "the restart of a unit has started electd"
    machine.run("dpkg", "--remove", "electd", check=True)
    assert active(machine) >= set(FILES) - {"strict.service"}, "the removal has stopped a unit that can do without it"
