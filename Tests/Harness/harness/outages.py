# SPDX-License-Identifier: Apache-2.0
"""Hosts in network namespaces, a job that runs on them, and outages of their network."""

import contextlib
import subprocess
import threading
import time
from collections.abc import Iterator

from harness.electctl import does
from harness.hosts import Cluster, Host
from harness.machine import Network, memory_disk
from harness.paths import PROGRAMS
from harness.waiting import eventually

NARROW = "rate 2mbit burst 3000 latency 20ms"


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
    assert len(job.starts()) == 1, f"the job was started under the epochs {job.starts()}"


@contextlib.contextmanager
def three_hosts(family=4):
    """A cluster of three hosts with a leader, and the leader's index among them."""
    with Network(3, family) as network:
        with Cluster(PROGRAMS, network.endpoints, network.inside) as cluster:
            leader = cluster.start()
            yield network, cluster, leader, cluster.hosts.index(leader)


def label(leader: Host, names: list[str], kilobytes: int) -> None:
    """Makes the decree longer by so much for each of these members."""
    for name in names:
        does(leader, "set", name, *(f"label=l{number}={'x' * 240}" for number in range(4 * kilobytes)))
