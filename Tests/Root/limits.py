# SPDX-License-Identifier: Apache-2.0
"""Limits of a process: the daemon without free descriptors, or with little processor time."""

import os
import resource
import socket
import threading

import pytest

from harness.hosts import Cluster, Host
from harness.machine import Quota
from harness.membership import Readers, leads_on
from harness.paths import PROGRAMS
from harness.waiting import eventually


@pytest.mark.case
@pytest.mark.ci
def descriptors_run_out():
    """a leader without free descriptors warns once and still leads; with free ones it accepts connections"""
    with Cluster(PROGRAMS) as cluster:
        leader = cluster.start()
        epoch, number = leader.page().epoch, leader.process.pid
        before = resource.prlimit(number, resource.RLIMIT_NOFILE)
        # The limit is the first free number, and no program is connected, so no descriptor becomes free.
        # Status files are open only for a moment, and must not count.
        looks = [set(os.listdir(f"/proc/{number}/fd")) for _ in range(50)]
        used = set.intersection(*looks)
        free = next(n for n in range(len(used) + 1) if str(n) not in used)
        resource.prlimit(number, resource.RLIMIT_NOFILE, (free, before[1]))
        with socket.socket(socket.AF_UNIX) as caller:
            caller.connect(str(leader.socket))
            caller.sendall(b'{"method":"io.electd.GetLeader"}\0')
            warning = "cannot accept new connections"
            eventually(f"the warning of {leader.name}", lambda: warning in leader.journal)
            leads_on(leader, epoch)
            assert leader.journal.count(warning) <= 1, f"{leader.name} repeats the warning"
            resource.prlimit(number, resource.RLIMIT_NOFILE, before)
            # Now the program that has waited all the time gets its answer.
            caller.settimeout(10)
            assert b'"role":"leader"' in caller.recv(4096), "the program that waited got another answer"
        code, text = leader.electctl("is-leader")
        assert (code, text) == (0, "leader") and leader.page().epoch == epoch, (
            f"electctl is-leader exits with {code}: {text}"
        )


@pytest.mark.case
def quota_of_the_leader():
    """a leader that gets only 1 ms of processor time per second never leads at the same time as the next"""
    with Cluster(PROGRAMS) as cluster:
        leader = cluster.start()
        epoch = leader.page().epoch
        with Readers(cluster.hosts) as readers, Quota(leader.process.pid) as quota:
            with Questions(leader):
                eventually(f"3 stalls of {leader.name}", lambda: quota.stalls() >= 3)
                # The leader may be elected again when it runs, and another host between these moments.
                eventually(
                    f"another epoch than {epoch}",
                    lambda: any(page and page.epoch > epoch for page in map(Host.page, cluster.hosts)),
                )
        assert not readers.overlap, f"these hosts led at the same time: {sorted(readers.overlap)}"
        cluster.agreed(above=epoch)


class Questions(threading.Thread):
    """A program that sends requests all the time, so that the daemon needs its processor time."""

    def __init__(self, host):
        super().__init__(daemon=True)
        self._host = host
        self._is_over = False

    def run(self):
        call = b'{"method":"io.electd.GetStatus"}\0' * 50
        while not self._is_over:
            try:
                with socket.socket(socket.AF_UNIX) as caller:
                    caller.settimeout(0.2)
                    caller.connect(str(self._host.socket))
                    while not self._is_over:
                        caller.sendall(call)
                        caller.recv(1 << 20)
            except OSError:
                continue

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self._is_over = True
        self.join()
