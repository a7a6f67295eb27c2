# SPDX-License-Identifier: Apache-2.0
"""The fences of the manual, as they are printed, with real stores and with leaders that fail at the worst moment."""

import concurrent.futures
import contextlib
import itertools
import os
import signal
import subprocess
import threading
import time

import electd
import pytest

from harness import pages
from harness.hosts import Cluster
from harness.interop.databases import BOOKING, DatabaseError, MariaDB, PgBouncer, PostgreSQL, SQLite, printed
from harness.interop.servers import SERVERS, running
from harness.machine import Network
from harness.waiting import eventually

# The printed timeouts are 10 s, and the manual promises 15 s. Without them, each wait lasts a minute or more.
TIMEOUT = 10
LONGEST_WAIT = 15

REPEATABLE_READ = "ALTER ROLE CURRENT_USER SET default_transaction_isolation = 'repeatable read'"

DATABASE_SERVERS = [PostgreSQL, PgBouncer, MariaDB]
DATABASES = [*DATABASE_SERVERS, SQLite]
# How the leader fails, and what its transaction is doing then.
FAILURES = [(failure, moment) for failure in ("cut", "freeze") for moment in ("idle", "reading", "committing")]


def variants(names, rows, ci=()):
    """Like `parametrize`, but runs each row twice: with transactions that begin to write at once ("write"), and with
    transactions that begin with a locking read ("read"). `ci` has the variants that CI runs."""
    rows = [row if isinstance(row, tuple) else (row,) for row in rows]
    both = [(*row, first) for row, first in itertools.product(rows, ("write", "read"))]
    assert set(ci) <= set(both)
    marked = [pytest.param(*row, marks=pytest.mark.ci if row in ci else ()) for row in both]
    return pytest.mark.parametrize(f"{names}, first", marked)


@pytest.fixture
def network():
    """Three hosts for the cluster, and a fourth for the store."""
    with Network(4, 4) as network:
        yield network


@pytest.fixture
def cluster(network):
    with Cluster(os.environ["ELECTD_PROGRAMS"], network.endpoints[:3], network.inside[:3]) as cluster:
        yield cluster


@pytest.fixture
def database(kind, first, cluster, network):
    with kind(cluster.directory, network, locking_read=first == "read") as database:
        yield database


@contextlib.contextmanager
def frozen(process):
    process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)


@contextlib.contextmanager
def waiting_write(connection, epoch, seconds, note="new"):
    """Checks that a write waits for so long, and that it succeeds once the block has removed the cause."""
    with concurrent.futures.ThreadPoolExecutor() as threads:
        write = threads.submit(connection.write, epoch, note)
        assert not concurrent.futures.wait([write], seconds).done, "the successor does not wait"
        yield
        assert write.result()


@pytest.mark.case
@variants("kind", DATABASES)
def sql_fence_accepts_a_healthy_leader(database):
    """a leader writes again and again, also with the 16 digits that an epoch has after a recovery"""
    leader = database.connect()
    writes = [(epoch, note) for epoch in (7, 1_800_000_000_000_001) for note in ("first", "second", "third")]
    for epoch, note in writes:
        assert leader.write(epoch, note), f"the {note} transaction of epoch {epoch} is refused"
    assert database.results() == writes


@pytest.mark.case
@variants("kind", DATABASES, ci=[(PostgreSQL, "write"), (MariaDB, "write"), (SQLite, "write")])
def sql_fence_closes_before_the_first_read(database):
    """two leaders number invoices: once the successor has passed the fence, what it reads can no longer change"""
    old, new = database.connect(), database.connect()

    def next_number():
        return str(len(database.results()) + 1)

    assert old.write(7)
    assert old.write(7, next_number())
    number_of_old = next_number()
    assert new.write(8)
    number_of_new = next_number()
    assert not old.write(7, number_of_old)
    assert new.write(8, number_of_new)
    assert database.results() == [(7, "1"), (8, "2")]


@pytest.mark.case
@variants("kind", DATABASE_SERVERS, ci=[(PostgreSQL, "write"), (MariaDB, "write")])
def sql_fence_lets_transactions_run_side_by_side(database):
    """an open transaction delays neither its own leader nor the successor, and cannot commit after the successor"""
    slow, quick = database.connect(), database.connect()
    assert quick.write(7)
    for epoch, is_committed in (7, True), (8, False):
        slow.begin(account=2)
        slow.insert(7, "slow")
        assert quick.write(epoch, "quick")
        assert slow.commit(7) == is_committed
    assert database.results() == [(7, "slow"), (7, "quick"), (8, "quick")]


@pytest.mark.case
@variants("kind", DATABASES)
def sql_fence_makes_the_successor_wait_for_a_commit(database):
    """the successor's first pass waits for a transaction that has passed the fence, and so sees its writes"""
    old = database.connect()
    old.begin()
    old.insert(7, "just in time")
    assert old.passes(7)
    with waiting_write(database.connect(), 8, seconds=1, note=None):
        old.run("COMMIT")
    assert database.results() == [(7, "just in time")]


@pytest.mark.case
@variants(
    "kind, setting, error",
    [
        (PostgreSQL, REPEATABLE_READ, "could not serialize"),
        (PgBouncer, REPEATABLE_READ, "could not serialize"),
        (MariaDB, "SET GLOBAL innodb_snapshot_isolation = ON", "Record has changed"),
    ],
)
def sql_fence_under_repeatable_read(database, setting, error):
    """as the manual warns, a transaction fails if another has committed meanwhile, and succeeds when it is repeated"""
    database.ask(setting)
    slow = database.connect()
    slow.begin(account=2)
    slow.run("SELECT * FROM results")
    assert database.connect().write(7, "quick")
    with pytest.raises(DatabaseError, match=error):
        slow.commit(7)
    slow.run("ROLLBACK")
    assert slow.write(7, "repeated")


def commit_implicitly(database, leader):
    leader.run("TRUNCATE results")


def lose_a_deadlock(database, leader):
    database.ask("CREATE TABLE queue (id integer PRIMARY KEY, owner integer)")
    database.ask("INSERT INTO queue VALUES (1, 0), (2, 0)")
    other = database.connect()
    # InnoDB rolls back the transaction that has changed fewer rows.
    other.run("INSERT INTO queue SELECT seq, 0 FROM seq_10_to_99")
    other.run("UPDATE queue SET owner = 1 WHERE id = 2")
    leader.run("UPDATE queue SET owner = 7 WHERE id = 1")
    other.send("UPDATE queue SET owner = 1 WHERE id = 1")
    with pytest.raises(DatabaseError, match="Deadlock"):
        leader.run("UPDATE queue SET owner = 7 WHERE id = 2")


@pytest.mark.case
@variants(
    "kind, end_early",
    [(MariaDB, commit_implicitly), (MariaDB, lose_a_deadlock)],
    ci=[(MariaDB, commit_implicitly, "write"), (MariaDB, lose_a_deadlock, "write")],
)
def sql_fence_outlasts_its_transaction(database, end_early):
    """MariaDB ends the leader's transaction, but the leader carries on after its successor has written"""
    old = database.connect()
    assert old.write(7)
    old.begin()
    end_early(database, old)
    assert database.connect().write(8, "new")
    old.insert(7, "late")
    assert not old.commit(7)
    assert database.results() == [(8, "new")]


@pytest.mark.case
@variants("kind", DATABASES)
def sql_fence_survives_a_repeated_setup(database):
    """psql and sqlite3 go on to the INSERT although the table exists, and that must not let a former leader in"""
    assert database.connect().write(8, "new")
    for statement in printed("CREATE TABLE fence"):
        with contextlib.suppress(DatabaseError):
            database.ask(statement)
    assert not database.connect().write(7, "late")


@pytest.mark.case
@variants("kind", DATABASE_SERVERS)
def sql_fence_keeps_a_healthy_connection(database):
    """the timeouts end neither a connection that rests between two transactions, nor a long statement"""
    resting = database.connect()
    assert resting.write(7, "before the rest")
    busy = database.connect()
    busy.begin()
    busy.run(BOOKING)
    busy.run(f"SELECT {database.sleep}({TIMEOUT + 3})")
    busy.insert(7, "slow")
    assert busy.commit(7)
    assert resting.write(7, "after the rest")
    assert database.results() == [(7, "before the rest"), (7, "slow"), (7, "after the rest")]


@pytest.mark.case
@variants("kind", DATABASE_SERVERS)
def sql_fence_with_a_resting_reader(database):
    """as the manual warns, a connection that rests after a query is closed, unless it has committed"""
    careless, careful = database.connect(), database.connect()
    for account, reader in enumerate((careless, careful), start=1):
        # With MariaDB's printed settings, a plain query begins the transaction by itself.
        if database.locking_read or not isinstance(database, MariaDB):
            reader.begin(account)
        reader.run("SELECT * FROM results")
    careful.run("COMMIT")
    time.sleep(TIMEOUT + 3)
    with pytest.raises(DatabaseError):
        careless.run("COMMIT")
    assert careful.write(7, "after the rest")


@pytest.mark.case
@variants("kind", DATABASES)
def sql_fence_refuses_a_deposed_leader(database, cluster):
    """a leader that was paused between two transactions wakes up after its successor has written"""
    leader = cluster.start()
    epoch = leader.page().epoch
    old = database.connect()
    assert old.write(epoch, "old")
    with frozen(old.process):
        leader.send(signal.SIGSTOP)
        new_epoch = cluster.agreed(cluster.others(leader), above=epoch).page().epoch
        new = database.connect()
        assert new.write(new_epoch, "new")
    assert not old.write(epoch, "late")
    assert new.write(new_epoch, "undisturbed")
    assert database.results() == [(epoch, "old"), (new_epoch, "new"), (new_epoch, "undisturbed")]


@pytest.mark.case
@pytest.mark.example("electd-recipes.7", "-- PostgreSQL")
@variants("kind", [PostgreSQL])
@pytest.mark.parametrize(("failure", "moment"), [*FAILURES, ("cut", "copying")])
def sql_fence_frees_the_successor_on_postgresql(database, cluster, network, failure, moment):
    """the leader fails inside a transaction: its successor soon writes, and its own write never arrives"""
    fail_inside_a_transaction(database, cluster, network, failure, moment)


@pytest.mark.case
@pytest.mark.example("electd-recipes.7", "; PgBouncer")
@variants("kind", [PgBouncer])
@pytest.mark.parametrize(("failure", "moment"), [*FAILURES, ("cut", "copying")])
def sql_fence_frees_the_successor_behind_pgbouncer(database, cluster, network, failure, moment):
    """the leader fails inside a transaction through a pooler, whose own connection to the database stays alive"""
    fail_inside_a_transaction(database, cluster, network, failure, moment)


@pytest.mark.case
@pytest.mark.example("electd-recipes.7", "-- MariaDB")
@variants("kind", [MariaDB])
@pytest.mark.parametrize(("failure", "moment"), FAILURES)
def sql_fence_frees_the_successor_on_mariadb(database, cluster, network, failure, moment):
    """the leader fails inside a transaction: its successor soon writes, and its own write never arrives"""
    fail_inside_a_transaction(database, cluster, network, failure, moment)


def fail_inside_a_transaction(database, cluster, network, failure, moment):
    leader = cluster.start()
    index = cluster.hosts.index(leader)
    epoch = leader.page().epoch
    old = database.connect(network.inside[index])
    old.begin()
    if not database.locking_read:
        old.run(BOOKING)
        old.insert(epoch, "unfinished")
    if moment == "committing":
        assert old.passes(epoch)
    elif moment == "reading":
        old.send(database.large_query)
        eventually("the query runs", lambda: database.is_running(database.large_query))
    elif moment == "copying":
        old.run("COPY results (epoch) FROM STDIN")

    with contextlib.ExitStack() as outage:
        if failure == "cut":
            network.pull_out(index)
            outage.callback(network.plug_in, index)
        else:
            outage.enter_context(frozen(old.process))
            leader.send(signal.SIGSTOP)
        failed_at = time.monotonic()
        successor = cluster.agreed(cluster.others(leader), above=epoch)
        new_epoch = successor.page().epoch
        new = database.connect(network.inside[cluster.hosts.index(successor)])
        assert new.write(new_epoch)
        assert new.write(new_epoch, "new")
        waited = time.monotonic() - failed_at
    print(f"   the successor has written after {waited:.1f} s", flush=True)
    assert waited < LONGEST_WAIT

    if moment == "reading":
        # A client that is cut off while it only reads hears nothing more from the server.
        old.process.kill()
    else:
        with pytest.raises(DatabaseError):
            old.commit(epoch)
    # Not from the old host, where an ARP request from the time of the cut can still fail a new connection.
    assert not database.connect().write(epoch, "repeated")
    assert database.results() == [(new_epoch, "new")]


@pytest.mark.case
@variants(
    "kind, failure",
    itertools.product(DATABASE_SERVERS, ("freeze", "cut")),
    ci=[(MariaDB, "freeze", "read"), (PgBouncer, "cut", "write")],
)
def sql_fence_frees_the_successor_of_a_pool(database, network, kind, failure):
    """a leader with five connections fails while one has the row and the others wait: they add no delay"""
    threads = 5
    waiters = (PgBouncer.SERVER_CONNECTIONS if kind is PgBouncer else threads) - 1

    def has_written(epoch):
        return (epoch, "pooled") in database.results()

    def is_caught(process):
        process.send_signal(signal.SIGCONT)
        time.sleep(0.1)
        process.send_signal(signal.SIGSTOP)
        time.sleep(0.2)
        return database.holders_and_waiters() == (1, waiters)

    with database.pooled_writer(network.inside[0], 7, threads) as old:
        eventually("the leader writes", lambda: has_written(7))
        eventually("the leader freezes with a queue behind it", lambda: is_caught(old))
        failed_at = time.monotonic()
        if failure == "cut":
            network.pull_out(0)
            old.kill()
        with database.pooled_writer(network.inside[1], 8, threads):
            eventually("the successor writes", lambda: has_written(8), within=4 * LONGEST_WAIT)
            waited = time.monotonic() - failed_at
    print(f"   the successor has written after {waited:.1f} s", flush=True)
    assert waited < LONGEST_WAIT
    epochs = [epoch for epoch, _ in database.results()]
    assert epochs == sorted(epochs)


@pytest.mark.case
@variants("kind", [PostgreSQL, PgBouncer])
def sql_fence_waits_for_a_frozen_copy(database):
    """no timeout ends a client that freezes during COPY, but pg_terminate_backend does"""
    old = database.connect()
    old.begin()
    if not database.locking_read:
        old.run(BOOKING)
    old.run("COPY results (epoch) FROM STDIN")
    with frozen(old.process), waiting_write(database.connect(), 8, seconds=TIMEOUT + 3):
        database.ask("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE query LIKE 'COPY%'")
    assert database.results() == [(8, "new")]


@pytest.mark.case
@variants("kind", DATABASE_SERVERS)
def sql_fence_ends_a_refused_transaction(database):
    """a former leader that fails before its rollback keeps no lock, although MariaDB takes one for a refused update"""
    new = database.connect()
    assert new.write(8, "first")
    old = database.connect()
    old.begin()
    assert not old.passes(7)
    with frozen(old.process):
        failed_at = time.monotonic()
        assert new.write(8, "second")
        assert time.monotonic() - failed_at < LONGEST_WAIT


@pytest.mark.case
@variants("kind", [SQLite])
def sql_fence_waits_for_a_frozen_process(database):
    """SQLite keeps the lock of a writer that freezes inside a transaction, and drops its write when it is killed"""
    old = database.connect()
    old.begin()
    if not database.locking_read:
        old.insert(7, "unfinished")
    with frozen(old.process), waiting_write(database.connect(), 8, seconds=2):
        old.process.kill()
    assert not database.connect().write(7, "repeated")
    assert database.results() == [(8, "new")]


@pytest.mark.case
@pytest.mark.parametrize("ending", [signal.SIGCONT, signal.SIGKILL], ids=["continued", "killed"])
def directory_fence_waits_for_a_frozen_command(tmp_path, ending):
    """the successor writes only when the old command has finished or is killed, and a later one is refused"""
    script = pages.example("electd-recipes.7", "#!/bin/sh\n# Usage: fenced").replace("/srv/shared", str(tmp_path))
    (tmp_path / "fence").write_text("0\n")
    results = tmp_path / "results"

    def fenced(epoch, work):
        return subprocess.Popen(["sh", "-c", script, "fenced", epoch, "sh", "-c", work], start_new_session=True)

    old = fenced("7", "echo begun >>results; until [ -e go ]; do sleep 0.1; done; echo old >>results")
    try:
        eventually("the old command begins", lambda: results.exists() and results.read_text())
        os.killpg(old.pid, signal.SIGSTOP)
        new = fenced("8", "echo new >>results")
        with pytest.raises(subprocess.TimeoutExpired):
            new.wait(2)
    finally:
        (tmp_path / "go").touch()
        os.killpg(old.pid, ending)
        old.wait()
    assert new.wait(LONGEST_WAIT) == 0
    assert fenced("7", "echo late >>results").wait(LONGEST_WAIT) == 5
    assert results.read_text().split() == (["begun", "old", "new"] if ending == signal.SIGCONT else ["begun", "new"])


@pytest.mark.case
def redis_fence_never_waits(network, tmp_path):
    """a worker that is cut off does not delay its successor, and is refused when it returns"""
    address = network.addresses[-1]
    script = pages.example("electd-recipes.7", "# /usr/local/lib/worker.sh").replace("10.0.0.4", address)
    programs = SERVERS / "usr/bin"
    log = tmp_path / "log"

    def worker(index, epoch):
        environment = {"PATH": f"{programs}:{os.environ['PATH']}", "ELECTD_EPOCH": epoch}
        return running(*network.inside[index], "sh", "-c", script, log=log, env=environment)

    def fence():
        words = [*network.inside[-1], programs / "redis-cli", "get", "fence"]
        return subprocess.run(words, capture_output=True, text=True).stdout.strip()

    options = ["--protected-mode", "no", "--save", "", "--dir", tmp_path]
    with running(*network.inside[-1], programs / "redis-server", *options, log=log):
        eventually("Redis starts", lambda: "Ready to accept" in log.read_text())
        with worker(0, "7") as old:
            eventually("the old worker writes", lambda: fence() == "7")
            network.pull_out(0)
            with worker(1, "8"):
                eventually("the successor writes", lambda: fence() == "8", within=TIMEOUT)
            network.plug_in(0)
            assert old.wait(LONGEST_WAIT) == 1
        assert "fenced" in log.read_text()
        assert fence() == "8"


class Worker(threading.Thread):
    """The job of one host. It writes with the epoch with which it began, until the store rejects that."""

    def __init__(self, host, database):
        super().__init__(daemon=True)
        self.host = host
        self.written = []
        self.refused = 0
        self.is_done = False
        self.error = None
        self._connection = database.connect()

    def run(self):
        try:
            lease, last = electd.Lease(self.host.runtime / "lease"), 0
            while not self.is_done:
                epoch = lease.epoch()
                if epoch is None or epoch == last:
                    time.sleep(0.002)
                    continue
                last = epoch
                self._connection.write(epoch)
                while not self.is_done and self._write(epoch):
                    time.sleep(0.002)
        except Exception as error:  # the test checks it at the end
            self.error = error

    def _write(self, epoch):
        note = f"{self.host.name} {len(self.written)}"
        if not self._connection.write(epoch, note):
            self.refused += 1
            return False
        self.written.append((epoch, note))
        return True


@pytest.mark.case
@variants("kind", DATABASE_SERVERS)
def a_store_refuses_late_writes(database, cluster, network):
    """leaders are killed, paused and cut off for two minutes: no write is late, and none is lost"""
    cluster.start()
    workers = [Worker(host, database) for host in cluster.hosts]
    for worker in workers:
        worker.start()
    leaders = trouble(cluster, network, float(os.environ.get("SECONDS_OF_TROUBLE", 120)))
    for worker in workers:
        worker.is_done = True
    for worker in workers:
        worker.join(30)
        assert worker.error is None, f"{worker.host.name}: {worker.error}"
    stored = database.results()
    epochs = [epoch for epoch, _ in stored]
    written = {write for worker in workers for write in worker.written}
    refused = sum(worker.refused for worker in workers)
    print(f"   {leaders} leaders, {len(written)} writes, {refused} refused", flush=True)
    assert epochs == sorted(epochs), "a write came after those of a newer leader"
    assert written <= set(stored), "a write was confirmed and is lost"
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
