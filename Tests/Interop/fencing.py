# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL as a fenced store, for a job that continues after its host has lost the leadership."""

import contextlib
import os
import pathlib
import signal
import subprocess
import threading
import time

import electd
import pytest

from harness.hosts import Cluster
from harness.interop.servers import SERVERS, running
from harness.machine import Network
from harness.waiting import eventually

# The fence of electd(7) and the write that it protects, in one statement.
WRITE = """WITH fenced AS (UPDATE fence SET epoch = {epoch} WHERE epoch <= {epoch} RETURNING epoch)
INSERT INTO results (epoch, worker, number) SELECT epoch, '{worker}', {number} FROM fenced RETURNING id;"""

LATE = """SELECT count(*) FROM (
SELECT epoch, max(epoch) OVER (ORDER BY id) AS newest FROM results) AS all_results
WHERE epoch < newest;"""


class Store:
    """A PostgreSQL that listens on a Unix socket in its own directory."""

    def __init__(self, directory):
        places = [*SERVERS.glob("usr/lib/postgresql/*/bin"), *pathlib.Path("/usr/lib/postgresql").glob("*/bin")]
        self._programs = next(place for place in places if (place / "initdb").exists())
        self.directory = directory / "store"
        self.directory.mkdir()
        # PostgreSQL refuses to run as root.
        self._user = []
        if os.geteuid() == 0:
            self._user = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
            os.chown(self.directory, 65534, 65534)

    @contextlib.contextmanager
    def running(self):
        data = self.directory / "data"
        command = [*self._user, self._programs / "initdb", "-D", data, "-A", "trust", "-U", "job"]
        made = subprocess.run(command, capture_output=True, text=True)
        assert made.returncode == 0, f"initdb: {made.stderr}"
        log = self.directory.parent / "store.log"
        options = ["-k", self.directory, "-c", "listen_addresses="]
        with running(*self._user, self._programs / "postgres", "-D", data, *options, log=log) as server:
            eventually("the store", lambda: self.ask("SELECT 1;") == "1")
            try:
                yield self
            finally:
                server.send_signal(signal.SIGINT)

    def psql(self):
        """A psql that answers line by line."""
        command = [self._programs / "psql", "-AtqX", "-h", self.directory, "-U", "job", "postgres"]
        return subprocess.Popen(
            ["stdbuf", "-oL", *map(str, command)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
        )

    def ask(self, text):
        return self.psql().communicate(text)[0].strip()


class Worker(threading.Thread):
    """The job of one host. It writes with the epoch with which it began, until the store rejects that."""

    def __init__(self, host, store):
        super().__init__(daemon=True)
        self.host = host
        self.written = {}
        self.refused = 0
        self.is_done = False
        self.error = None
        self._psql = store.psql()

    def run(self):
        try:
            lease, last = electd.Lease(self.host.runtime / "lease"), 0
            while not self.is_done:
                epoch = lease.epoch()
                if epoch is None or epoch == last:
                    time.sleep(0.002)
                    continue
                last = epoch
                while not self.is_done and self._write(epoch):
                    time.sleep(0.002)
        except Exception as error:  # the test checks it at the end
            self.error = error

    def _write(self, epoch):
        number = len(self.written) + self.refused
        text = WRITE.format(epoch=epoch, worker=self.host.name, number=number)
        self._psql.stdin.write(f"{text}\n\\echo done\n")
        self._psql.stdin.flush()
        answer = self._psql.stdout.readline().strip()
        if answer == "done":
            self.refused += 1
            return False
        assert self._psql.stdout.readline().strip() == "done", f"the store answers {answer!r}"
        self.written[int(answer)] = (epoch, self.host.name, number)
        return True


@pytest.mark.case
def a_store_refuses_late_writes():
    """leaders are killed, paused and cut off for two minutes: no write is late, and none is lost"""
    if os.geteuid() != 0:
        pytest.skip("needs root, for a network that can be cut")
    programs = os.environ["ELECTD_PROGRAMS"]
    with Network(3, 4) as network:
        with Cluster(programs, network.endpoints, network.inside, "Lease=1s") as cluster:
            with Store(cluster.directory).running() as store:
                store.ask(
                    "CREATE TABLE fence (epoch bigint NOT NULL); INSERT INTO fence VALUES (0);"
                    "CREATE TABLE results (id bigserial, epoch bigint, worker text, number int);"
                )
                cluster.start()
                workers = [Worker(host, store) for host in cluster.hosts]
                for worker in workers:
                    worker.start()
                leaders = trouble(cluster, network, float(os.environ.get("SECONDS_OF_TROUBLE", 120)))
                for worker in workers:
                    worker.is_done = True
                for worker in workers:
                    worker.join(30)
                    assert worker.error is None, f"{worker.host.name}: {worker.error}"
                rows = store.ask("SELECT id, epoch, worker, number FROM results;").splitlines()
                late = store.ask(LATE)
    stored = {int(i): (int(e), w, int(n)) for i, e, w, n in (row.split("|") for row in rows)}
    written = {key: value for worker in workers for key, value in worker.written.items()}
    refused = sum(worker.refused for worker in workers)
    print(f"   {leaders} leaders, {len(written)} writes, {refused} refused", flush=True)
    assert late == "0", f"{late} writes came after those of a newer leader"
    assert written.items() <= stored.items(), "a write was confirmed and is lost"
    assert refused > 0 and leaders > 3, "nothing was tried"


def trouble(cluster, network, seconds):
    """Kills, pauses and cuts off one leader after the other. Returns how many leaders there were."""
    end = time.monotonic() + seconds
    leader, leaders = cluster.agreed(), 1
    while time.monotonic() < end:
        for kind in ("kill", "stop", "cut"):
            index, epoch = cluster.hosts.index(leader), leader.page().epoch
            if kind == "kill":
                leader.kill()
            elif kind == "stop":
                leader.send(signal.SIGSTOP)
            else:
                network.pull_out(index)
            old, leader = leader, cluster.agreed(cluster.others(leader), above=epoch)
            leaders += 1
            time.sleep(1)
            if kind == "kill":
                old.start()
            elif kind == "stop":
                old.send(signal.SIGCONT)
            else:
                network.plug_in(index)
            leader = cluster.agreed(above=epoch)
    return leaders
