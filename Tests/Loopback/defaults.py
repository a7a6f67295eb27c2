# SPDX-License-Identifier: Apache-2.0
"""The settings of a cluster whose configuration chooses none."""

import pytest

from harness.electctl import alone, configure, does, restart
from harness.hosts import Cluster, free_ports
from harness.paths import PROGRAMS


@pytest.mark.case
def init_and_create_agree() -> None:
    """a cluster from `init` and a plain file has the settings of one from `create`"""
    with alone(election="") as host:
        of_init = does(host, "settings").splitlines()
    with Cluster(PROGRAMS, [f"127.0.0.1:{free_ports(1)[0]}"], election="") as cluster:
        host = cluster.hosts[0]
        does(host, "create", "test", "--config", str(host.configuration), ask=False)
        restart(host)
        assert does(host, "settings").splitlines() == of_init
    assert {"lease=2s", "heartbeat=200ms", "max-voters=5"} <= set(of_init)


@pytest.mark.case
def existing_cluster_keeps_its_settings() -> None:
    """the defaults do not replace what a cluster has agreed on"""
    lines = "Lease=500ms\nHeartbeat=100ms\nMaxVoters=7"
    with alone(election=lines) as host:
        configure(host, lines, "")
        restart(host)
        assert {"lease=500ms", "heartbeat=100ms", "max-voters=7"} <= set(does(host, "settings").splitlines())
