# SPDX-License-Identifier: Apache-2.0
"""Ordinary applications, which run beside electd on every host and are no part of the job."""

import contextlib
from collections.abc import Iterator

from harness.systemd import named
from harness.systemd.lab import Machine
from harness.systemd.site_lab import shell, status
from harness.waiting import eventually

LOG = "/var/log/leaders"
# None has Restart=, which would hide a failure.
UNITS = {
    "app-requires": "[Unit]\nRequires=electd.service\n[Service]\nExecStart=sleep infinity\n",
    "app-waits": "[Service]\nExecStartPre=electctl wait-leader --timeout 30s\nExecStart=sleep infinity\n",
    "app-follows": f"[Service]\nDynamicUser=yes\nExecStart=electctl leader --watch\nStandardOutput=append:{LOG}\n",
}
COMMON = "[Unit]\nAfter=electd.service\n[Install]\nWantedBy=multi-user.target\n"


def install(machines: list[Machine]) -> None:
    selection = f"Environment=ELECTD_INSTANCE={named.INSTANCE}\n" if named.INSTANCE else ""
    for machine in machines:
        for name, text in UNITS.items():
            machine.write(f"/etc/systemd/system/{name}.service", text + selection + COMMON)
        shell(machine, f"systemctl enable --now {' '.join(UNITS)}")


def check(machines: list[Machine]) -> None:
    """All applications must run, and the one that follows the leader must know the current one."""
    down = [f"{name} on {machine.name}" for machine in machines for name in UNITS if not machine.is_active(name)]
    assert not down, f"these applications are down: {', '.join(down)}"
    eventually("the applications know the leader", lambda: all(map(knows_the_leader, machines)))


def knows_the_leader(machine: Machine) -> bool:
    return machine.file(LOG).read_text().splitlines()[-1:] == [status(machine)["leader"]]


@contextlib.contextmanager
def surviving(machines: list[Machine]) -> Iterator[None]:
    """Runs the applications during the block, and checks them at its end."""
    install(machines)
    try:
        yield
        check(machines)
    finally:
        for machine in machines:
            machine.run("systemctl", "disable", "--now", *UNITS)
