# SPDX-License-Identifier: Apache-2.0
"""Health checks that flap on all hosts, in this release and in the previous one side by side."""

import contextlib
import random
import time

import pytest

from harness.readiness import Checked
from harness.releases import previous_programs
from harness.socket_calls import call

ROUNDS = 60


@pytest.mark.case
def running_job_moves_no_more_often():
    """flapping checks move a running job no more often than in the previous release, even in a mixed cluster"""
    with previous_programs() as last, contextlib.ExitStack() as stack:
        clusters = {}
        for kind, old_hosts in (("previous", 3), ("mixed", 1), ("present", 0)):
            cluster = clusters[kind] = stack.enter_context(Checked("Link=flapping"))
            for host in cluster.hosts[:old_hosts]:
                host.programs = last
            cluster.start()
            for host in cluster.hosts:
                set_passing(host, True)
                cluster.run(host, "exec sleep 600", "--forever")
            cluster.shows_unready()
            assert cluster.agreed().electctl("transfer", "--wait", "--to", cluster.hosts[0].name)[0] == 0
        before = {kind: cluster.agreed().page().epoch for kind, cluster in clusters.items()}
        dice = random.Random(1)
        for _ in range(ROUNDS):
            index, is_passing = dice.randrange(3), dice.random() < 0.6
            for cluster in clusters.values():
                set_passing(cluster.hosts[index], is_passing)
            # Recovery delays last whole seconds, so none of them ends just when a check changes.
            time.sleep(1.37)
        moves = {kind: cluster.agreed().page().epoch - before[kind] for kind, cluster in clusters.items()}
        print(f"  moves: {moves}")
        assert moves["previous"] > 0 and max(moves.values()) == moves["previous"], moves


def set_passing(host, is_passing):
    call(host, "SetReady", name="Link=flapping", ready=is_passing, for_ms=600_000)
