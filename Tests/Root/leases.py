# SPDX-License-Identifier: Apache-2.0
"""A job on three hosts, while datagrams are lost or the lease changes."""

import contextlib
import json
import os
import subprocess
import threading
import time
from collections.abc import Iterator

import pytest
from hosts import Cluster, Failed, Host, eventually
from machine import Network, memory_disk
from membership import ask

PROGRAMS = os.environ["ELECTD_PROGRAMS"]


class Job:
    """Runs `electctl run` on every host, and again whenever it ends."""

    def __init__(self, cluster: Cluster) -> None:
        self._log = cluster.directory / "starts"
        self._log.touch()
        self._is_over = threading.Event()
        self._threads = [threading.Thread(target=self._keep, args=[host]) for host in cluster.hosts]
        for thread in self._threads:
            thread.start()

    def _keep(self, host: Host) -> None:
        script = f"echo $ELECTD_EPOCH >>{self._log}; exec sleep infinity"
        words = [str(host.programs / "electctl"), "run", "--socket", str(host.socket), "--", "sh", "-c", script]
        while not self._is_over.is_set():
            with subprocess.Popen(words, stderr=subprocess.DEVNULL) as process:
                while process.poll() is None:
                    if self._is_over.wait(0.2):
                        process.terminate()
                        break

    def close(self) -> None:
        self._is_over.set()
        for thread in self._threads:
            thread.join()

    def starts(self) -> list[str]:
        """The epoch of each start."""
        return list(self._log.read_text().split())


@contextlib.contextmanager
def job_on_three_hosts(election: str, programs: str = PROGRAMS) -> Iterator[tuple[Network, Cluster, Job]]:
    with Network(3, 4) as network, Cluster(programs, network.endpoints, network.inside, election) as cluster:
        with memory_disk(cluster.directory / "run", 4 << 20):
            for host in cluster.hosts:
                host.runtime = cluster.directory / "run" / host.name
                host.write_configuration()
            cluster.start()
            with contextlib.closing(Job(cluster)) as job:
                eventually("the job runs", job.starts)
                yield network, cluster, job


def lease_of(host: Host) -> int:
    """The lease in force, in milliseconds."""
    return int(json.loads(ask(host, "timing", "--json"))["lease_ms"])


def lose(network: Network, percent: int) -> None:
    """Drops this share of the datagrams, in each direction."""
    for index in range(3):
        network.filter(index, "input", f"udp dport 7377 numgen random mod 100 < {percent} drop")


def silence(network: Network, index: int, seconds: float, keeps_sending: bool = False) -> None:
    """Drops all datagrams to a host, and from it unless it keeps sending.

    The kernel ends the silence, so a busy machine cannot prolong it."""
    leaving = "accept" if keeps_sending else "drop"
    rules = f"""
        table inet silence
        delete table inet silence
        table inet silence {{
            set ports {{ type inet_service; flags timeout; elements = {{ 7377 timeout {seconds * 1000:.0f}ms }}; }}
            chain arriving {{ type filter hook input priority 0; udp dport @ports drop; }}
            chain leaving {{ type filter hook output priority 0; udp dport @ports {leaving}; }}
        }}
    """
    subprocess.run([*network.inside[index], "nft", "-f", "-"], input=rules, text=True, check=True)
    time.sleep(seconds)


def ran_once(job: Job) -> None:
    # An ended job would start again within this time.
    time.sleep(1.5)
    if len(job.starts()) != 1:
        raise Failed(f"the job was started under the epochs {job.starts()}")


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
        metrics = dict(line.rsplit(" ", 1) for line in ask(leader, "metrics").splitlines())
        delay, limit = (float(metrics[f"electd_renewal_delay_{name}_seconds"]) for name in ("max", "limit"))
        if not 1.4 < delay < limit < 2.7:
            raise Failed(f"a delay of {delay} s, and a limit of {limit} s")
        said = leader.electctl("doctor", "--config", str(leader.configuration))[1]
        if "run 'electctl set lease=10s'" not in said:
            raise Failed(said)


@pytest.mark.case
def job_survives_another_lease() -> None:
    """the lease alone can be set shorter and longer, and the job continues"""
    with job_on_three_hosts("Lease=10s") as (_, cluster, job):
        leader = cluster.agreed()
        said = ask(leader, "set", "lease=2s")
        if not said.startswith("set lease=2s and, to fit it, heartbeat=400ms, by decree "):
            raise Failed(said)
        # Until the last grant of ten seconds has nearly ended, no renewal moves the end of the lease.
        time.sleep(7)
        said = ask(leader, "set", "lease=10s")
        if not said.startswith("set lease=10s, by decree "):
            raise Failed(said)
        ran_once(job)
