# SPDX-License-Identifier: Apache-2.0
"""Real daemons compare their units, timers and failing checks. The cases play the part of electd-switch."""

import signal
import time

import pytest

from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.switch_files import ADDRESS, all_say, attended, install, set_ready
from harness.waiting import eventually


@pytest.mark.case
@pytest.mark.slow
def an_address_hides_no_missing_service():
    """all hosts name a missing service, and a host with only the address is passed over"""
    with attended() as (cluster, leader):
        lacking, complete = cluster.others(leader)
        epoch = leader.page().epoch
        install(leader, ADDRESS, "app.service")
        install(complete, ADDRESS, "app.service")
        install(lacking, ADDRESS)
        all_say(cluster.hosts, "missing_units", [{"unit": "app.service", "hosts": [lacking.name]}])
        all_say(cluster.hosts, "without_job", [lacking.name])
        sentence = f"app.service is missing from the job on {lacking.name}"
        for host in cluster.hosts:
            doctor = " ".join(host.electctl("doctor")[1].split())
            assert sentence in doctor and "Wants=app.service" in doctor
            assert sentence in host.electctl("status")[1] and sentence in host.journal

        leader.kill()
        eventually("the host with the service leads", lambda: cluster.agreed([lacking, complete], epoch) is complete)
        # A transfer to a host without the service is refused while jobs are on.
        eventually("jobs are off", lambda: complete.electctl("set", "jobs=off")[0] == 0)
        eventually("a transfer", lambda: complete.electctl("transfer", "--to", lacking.name)[0] == 0)
        eventually("jobs are on", lambda: complete.electctl("set", "jobs=on")[0] == 0)
        eventually("the job is absent", lambda: "it has no service" in complete.electctl("job")[1])
        install(lacking, ADDRESS, "app.service")
        all_say([lacking, complete], "missing_units", None)


@pytest.mark.case
@pytest.mark.slow
def a_lost_address_returns():
    """after a failover to a host without the address, and a restart there, the job returns to the complete host"""
    with attended() as (cluster, complete):
        standbys = cluster.others(complete)
        install(complete, ADDRESS, "app.service")
        for host in standbys:
            install(host, "app.service")
        all_say(cluster.hosts, "missing_units", [{"unit": ADDRESS, "hosts": [host.name for host in standbys]}])
        epoch = complete.page().epoch
        complete.send(signal.SIGTERM)
        complete.ended()
        standby = cluster.agreed(standbys, above=epoch)
        standby.send(signal.SIGUSR1)
        standby.ended()
        standby.start()
        complete.start()
        assert cluster.agreed(above=epoch + 1) is complete
        eventually("the reason", lambda: "lacked a part of the job" in complete.electctl("status")[1])


@pytest.mark.case
def runs_of_timers_spread():
    """the last run of a timer reaches all voters, even one that returns after the host that made it has gone"""

    def knows(host, run):
        file = host.runtime / "timers"
        eventually(f"{host.name} knows the run", lambda: file.exists() and file.read_text() == f"a.timer {run}\n")

    with attended() as (cluster, leader):
        absent, present = cluster.others(leader)
        assert not (present.runtime / "timers").exists()
        run = time.time_ns() // 1000
        install(leader, f"a.timer {run}")
        for host in cluster.hosts:
            knows(host, run)
        absent.send(signal.SIGTERM)
        absent.ended()
        install(leader, f"a.timer {run + 1}")
        knows(present, run + 1)
        leader.kill()
        present.kill()
        for host in present, absent:
            host.start()
        knows(absent, run + 1)


@pytest.mark.case
@pytest.mark.slow
def a_common_failure_allows_a_failover():
    """while one condition fails on all hosts, the leadership still follows the other one"""
    with Cluster(PROGRAMS, election=f"{LONG_LEASE}\n[Ready]\nProgram=never\nProgram=app") as cluster:
        first = cluster.start()
        second = cluster.others(first)[-1]
        epoch = first.page().epoch
        for broken, healthy in (first, second), (second, first):
            set_ready(broken, {"name": "app", "ready": False, "for_ms": 60_000})
            set_ready(healthy, {"name": "app", "ready": True, "for_ms": 60_000})
            assert cluster.agreed(above=epoch) is healthy
            epoch += 1
