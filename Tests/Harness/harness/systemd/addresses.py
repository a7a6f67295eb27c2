# SPDX-License-Identifier: Apache-2.0
"""A virtual IP on the machines of the fleet."""

import contextlib

from harness.systemd.fleet import fleet
from harness.systemd.network_watch import Holders
from harness.waiting import eventually

ADDRESS = "10.88.0.100"
UNIT = f"electd-address@{ADDRESS}-24.service"


def has(machine, address=ADDRESS):
    return f" {address}/" in machine.run("ip", "-o", "addr", "show").stdout


def there_alone(leader, machines=None, address=ADDRESS):
    """Waits until the address is on that machine and on no other."""

    def look():
        return [m for m in machines or fleet.machines if has(m, address)] == [leader]

    try:
        eventually(f"{address} is on {leader.name} alone", look, within=10)
    except AssertionError as failed:
        said = leader.run("systemctl", "status", "-n", "20", UNIT).stdout
        raise AssertionError(f"{failed}: {said}") from None


@contextlib.contextmanager
def address(*units):
    """Enables the address on every machine, yields the leader and the holders, and checks them at the end."""
    fleet.client.switch_on()
    leader = fleet.ready()
    units = units or (UNIT,)
    for machine in (*fleet.machines, fleet.client):
        # The machines of the lab have only IPv4 addresses, so add an IPv6 address.
        own = machine.address.replace("10.88.0.", "fd88::")
        machine.run("ip", "addr", "replace", f"{own}/64", "dev", "eth0", "nodad", check=True)
    for machine in fleet.machines:
        machine.run("systemctl", "enable", "--now", *units)
    there_alone(leader)
    with Holders(fleet.machines, ADDRESS) as holders:
        yield leader, holders
