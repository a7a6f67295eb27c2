# SPDX-License-Identifier: Apache-2.0
"""A job on three hosts, while datagrams are lost or the lease changes."""

import time

import pytest

from harness.electctl import does
from harness.outages import job_on_three_hosts, lose, ran_once, silence


@pytest.mark.case
def job_survives_loss() -> None:
    """with one follower down and half of all datagrams lost, the job continues"""
    with job_on_three_hosts("Lease=3s\nHeartbeat=500ms") as (network, cluster, job):
        cluster.others(cluster.agreed())[0].kill()
        # The first replies wait for a sync, so they do not show the round trip.
        time.sleep(1)
        lose(network, 50)
        time.sleep(8)
        ran_once(job)


@pytest.mark.case
@pytest.mark.ci
def job_survives_silence() -> None:
    """the job survives a silence, which the metrics show, and for which the doctor names a longer lease"""
    with job_on_three_hosts("Lease=5s\nHeartbeat=100ms") as (network, cluster, job):
        leader = cluster.agreed()
        silence(network, cluster.hosts.index(leader), 1.6)
        ran_once(job)
        metrics = dict(line.rsplit(" ", 1) for line in does(leader, "metrics").splitlines())
        delay, limit = (float(metrics[f"electd_renewal_delay_{name}_seconds"]) for name in ("max", "limit"))
        assert 1.4 < delay < limit < 2.7, f"a delay of {delay} s, and a limit of {limit} s"
        said = leader.electctl("doctor", "--config", str(leader.configuration))[1]
        assert "run 'electctl set lease=10s'" in said, said


@pytest.mark.case
def job_survives_another_lease() -> None:
    """the lease alone can be set shorter and longer, and the job continues"""
    with job_on_three_hosts("Lease=10s") as (_, cluster, job):
        leader = cluster.agreed()
        said = does(leader, "set", "lease=2s")
        assert said.startswith("set lease=2s and, to fit it, heartbeat=200ms, by decree "), said
        # Until the last grant of ten seconds has nearly ended, no renewal moves the end of the lease.
        time.sleep(7)
        said = does(leader, "set", "lease=10s")
        assert said.startswith("set lease=10s, by decree "), said
        ran_once(job)
