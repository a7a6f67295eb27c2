# SPDX-License-Identifier: Apache-2.0
"""Health checks on the fleet, and a second network for them to watch."""

from harness.systemd.fleet import everywhere, fleet, status
from harness.systemd.lab import command
from harness.waiting import eventually

ADDRESS = "10.0.0.100"
UNIT = f"electd-address@{ADDRESS}-24.service"
DROP_IN = "/etc/electd/electd.conf.d/ready.conf"


def says(machine, text):
    def look():
        return text in " ".join(status(machine).get("unready_reasons", []))

    eventually(f"{machine.name} says '{text}'", look)


def all_ready():
    eventually("all hosts are ready", lambda: not any(status(m).get("unready") for m in fleet.machines))
    return fleet.agreed()


def afresh():
    """Restarts electd, which then has forgotten the failures of its host."""
    everywhere("systemctl restart electd-switch electd")
    return all_ready()


def cable(machine, state):
    command("ip", "-n", machine.lab.switch, "link", "set", f"{machine.name}s", state)


def add_service_network():
    """Gives all machines an eth1 in 10.0.0.0/24, on a second switch."""
    fleet.client.switch_on()
    link = ("ip", "-n", fleet.client.lab.switch, "link")
    machines = (*fleet.machines, fleet.client)
    command(*link, "add", "br1", "up", "type", "bridge")
    for number, machine in enumerate(machines, 1):
        peer = ("peer", "name", "eth1", "netns", machine.namespace)
        command(*link, "add", f"{machine.name}s", "master", "br1", "up", "type", "veth", *peer)
        everywhere(f"ip address add 10.0.0.{number}/24 dev eth1; ip link set eth1 up", [machine])
    for machine in machines:
        eventually("a carrier", lambda m=machine: "state UP" in m.run("ip", "link", "show", "eth1").stdout)


def reconfigure(text):
    """Adds a drop-in to the configuration of all hosts, and returns the leader once all are ready."""
    for machine in fleet.machines:
        machine.write(DROP_IN, text)
    everywhere("systemctl reload electd; systemctl restart electd-switch")
    return all_ready()
