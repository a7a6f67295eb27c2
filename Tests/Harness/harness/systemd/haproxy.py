# SPDX-License-Identifier: Apache-2.0
"""Sets up the manual's recipe for HAProxy, breaks it, and measures the outage that a client sees."""

import contextlib
import random
import time

from harness.systemd.addresses import has, there_alone
from harness.systemd.fleet import everywhere, fleet
from harness.systemd.following import follow
from harness.systemd.network_watch import GET, Answers, Holders
from harness.systemd.readiness import ADDRESS, cable
from harness.waiting import eventually

FAULTS = {
    "HAProxy is killed": lambda machine: machine.run("systemctl", "kill", "-s", "KILL", "haproxy"),
    "HAProxy hangs": lambda machine: machine.run("systemctl", "kill", "-s", "STOP", "haproxy"),
    "the cable is pulled": lambda machine: cable(machine, "down"),
}


@contextlib.contextmanager
def haproxy_pair():
    pair = fleet.machines[:2]
    fleet.ready()
    with Holders(fleet.machines, ADDRESS):
        for machine in pair:
            # Otherwise systemd repairs the fault before a check has noticed it.
            machine.write("/etc/systemd/system/haproxy.service.d/test.conf", "[Service]\nRestart=no\n")
        follow("HAProxy", pair)
        yield pair


def outages(fault, leader, addresses):
    """Causes a fault and repairs it. Returns the seconds without an answer at each address."""
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(Answers(fleet.client, address, GET)) for address in addresses]
        for address in addresses:
            there_alone(leader, address=address)
        eventually("the clients get answers", lambda: all(client.times() for client in clients))
        time.sleep(random.random())
        since = time.time()
        FAULTS[fault](leader)
        broken = time.time() + 0.1
        eventually(f"answers after {fault}", lambda: all(c.times()[-1] > broken for c in clients))
        assert not has(leader, ADDRESS), f"{leader.name} still has the address"
        spans = [client.longest_silence(since) for client in clients]
    cable(leader, "up")
    everywhere("systemctl reset-failed haproxy; systemctl restart haproxy", [leader])
    return spans
