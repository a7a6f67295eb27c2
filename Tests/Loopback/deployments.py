# SPDX-License-Identifier: Apache-2.0
"""Real daemons keep a program running through deployments and rollbacks. `pytest -s` shows the times."""

import os
import signal
import time

import pytest

from harness.readiness import Checked, says
from harness.socket_calls import call
from harness.waiting import eventually


def start_app(cluster, host):
    return cluster.run(host, f"echo $$ >{host.directory}/epoch-$ELECTD_EPOCH; exec sleep 600", "--as", "app")


def await_app(cluster, epoch):
    """Returns the host on which the program has started under this epoch."""
    return eventually(
        f"the program starts under epoch {epoch}",
        lambda: next((host for host in cluster.hosts if (host.directory / f"epoch-{epoch}").exists()), None),
    )


def set_ready(host, is_ready):
    call(host, "SetReady", name="app", ready=is_ready, for_ms=600_000)


@pytest.mark.case
@pytest.mark.slow
def ten_deployments():
    """restarts of the standbys and transfers cause no recovery delay, and a failover follows them"""
    with Checked("Program=app") as cluster:
        leader = cluster.start()
        epoch = leader.page().epoch
        apps = {leader: start_app(cluster, leader)}
        await_app(cluster, epoch)
        for _ in range(10):
            began = time.monotonic()
            for host in cluster.others(leader):
                if host in apps:
                    apps[host].terminate()
                    apps[host].wait()
                    says(host, "Program=app: no such program has reported")
                apps[host] = start_app(cluster, host)
            cluster.shows_unready()
            code, text = leader.electctl("transfer")
            assert code == 0, text
            apps[leader].wait(30)
            apps[leader] = start_app(cluster, leader)
            epoch += 1
            leader = await_app(cluster, epoch)
            print(f"  deployment: {time.monotonic() - began:.2f} s")
        assert not any("just recovered" in host.journal for host in cluster.hosts)
        began = time.monotonic()
        # SIGTERM for electctl would be a planned stop, so let the program itself crash.
        program = eventually("the program has noted its ID", (leader.directory / f"epoch-{epoch}").read_text)
        os.kill(int(program), signal.SIGKILL)
        assert await_app(cluster, epoch + 1) is not leader
        print(f"  failover: {time.monotonic() - began:.2f} s")


@pytest.mark.case
@pytest.mark.slow
def repaired_host_takes_the_job():
    """a follower skips a recovery delay of a minute when the leader's program is gone"""
    with Checked("Program=app") as cluster:
        repaired = cluster.start()
        leader = cluster.others(repaired)[0]
        # A leader is ready again at once, so each of these failures doubles its delay.
        for is_ready in [True, False] * 6:
            set_ready(repaired, is_ready)
            cluster.shows_unready(*(cluster.others(repaired) if is_ready else cluster.hosts))
        epoch = repaired.page().epoch
        assert repaired.electctl("transfer", "--to", leader.name)[0] == 0
        app = start_app(cluster, leader)
        await_app(cluster, epoch + 1)
        start_app(cluster, repaired)
        says(repaired, "it has just recovered, and must stay well for 60 s")
        began = time.monotonic()
        app.terminate()
        assert await_app(cluster, epoch + 2) is repaired
        print(f"  takeover: {time.monotonic() - began:.2f} s")


@pytest.mark.case
@pytest.mark.slow
def transfer_waits_for_a_recovery():
    """a transfer to a host that has just recovered succeeds after its delay"""
    with Checked("Program=app") as cluster:
        leader = cluster.start()
        second, third = cluster.others(leader)
        for host in leader, second:
            set_ready(host, True)
        cluster.shows_unready(third)
        set_ready(second, False)
        cluster.shows_unready(second, third)
        set_ready(second, True)
        code, text = leader.electctl("transfer")
        assert code == 0, text
        cluster.led_by(second)
