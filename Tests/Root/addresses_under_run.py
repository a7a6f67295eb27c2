# SPDX-License-Identifier: Apache-2.0
"""Under `electctl run`, a virtual IP is gone before another host leads, even if its holder is killed."""

import os
import signal

import pytest
from commands import PROGRAMS, does, expect, hears, started
from hosts import Cluster, eventually
from machine import Network, command


@pytest.mark.case
@pytest.mark.ci
@pytest.mark.parametrize("steps", ["", "kill", "crash kill start", "crash start outwait kill", "restart start"])
def holder_under_run(steps):
    """under `electctl run`, a hand-over waits until the address is gone, even if its holder was killed"""
    script = f"echo $$; exec {PROGRAMS}/electctl hold-address --interface eth0 10.9.0.1/24"

    def outwait():
        """Waits until the daemon can know of the address only from a new connection."""
        end = leader.page().valid_until + 8e9
        eventually("the lease is renewed for 8 s", lambda: leader.page().valid_until > end, within=60)

    # A needless wait for the end of this grace would make the transfer time out.
    election = "Lease=4s\nRestartGrace=60s"
    with Network(2, 4) as network, Cluster(PROGRAMS, network.endpoints, network.inside, election) as cluster:
        leader = cluster.start()
        with started(leader, "run", "--", "sh", "-c", script, inside=leader.inside) as run:
            holder = int(run.stdout.readline())
            hears(run, b"is on eth0")
            # When this returns, the daemon has also read the holder's earlier call.
            does(leader, "wait-leader")
            actions = {
                "kill": lambda: os.kill(holder, signal.SIGKILL),
                "crash": leader.kill,
                "restart": lambda: (leader.send(signal.SIGUSR1), leader.process.wait()),
                "start": leader.start,
                "outwait": outwait,
            }
            for step in steps.split():
                actions[step]()
            does(leader, "wait-leader")
            does(leader, "transfer", "--timeout", "25s")
            expect("10.9.0.1/" not in command(*leader.inside, "ip", "address"), "the old leader has the address")
            expect("kill" in steps or "address has expired" not in cluster.journals(), "a clean hand-over waits")
