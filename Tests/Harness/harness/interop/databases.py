# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL, MariaDB and SQLite with the fence of electd-recipes(7), whose statements are taken from that page."""

import contextlib
import json
import os
import select
import signal
import subprocess

from harness import pages
from harness.interop.servers import SERVERS, running
from harness.machine import command
from harness.paths import TEST_PROGRAMS
from harness.waiting import PATIENCE, eventually

# The servers refuse to run as root.
NOBODY = 65534
AS_NOBODY = ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"]

# A write that every leader needs the same row for.
BOOKING = "UPDATE account SET balance = balance + 1 WHERE id = 1"
# The usual way to claim a row before writing it. MariaDB does not count it as a write.
LOCKING_READ = "SELECT balance FROM account WHERE id = :account FOR UPDATE"


class DatabaseError(Exception):
    """The driver has reported an error, such as a lost connection."""


def printed(beginning):
    """The statements of an example in electd-recipes(7), without its comments."""
    lines = pages.example("electd-recipes.7", beginning).splitlines()
    code = "\n".join(line for line in lines if not line.startswith("--"))
    return [statement.strip() for statement in code.split(";") if statement.strip()]


def is_lock_timeout(error):
    return "lock timeout" in str(error) or "Lock wait timeout" in str(error)


class Connection:
    """A process with one connection to a database."""

    def __init__(self, kind, address, inside, opening=None):
        self._opening = opening or printed("BEGIN;")[:1]
        # The drivers are Debian's, so they belong to Debian's Python.
        words = [*inside, "/usr/bin/python3", "-B", TEST_PROGRAMS / "sql_client.py", kind, address]
        self.process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()

    def send(self, statement):
        print(json.dumps(statement), file=self.process.stdin, flush=True)

    def _answer(self):
        is_ready = select.select([self.process.stdout], [], [], PATIENCE)[0]
        assert is_ready, f"the database does not answer within {PATIENCE:g} s"
        answer = json.loads(self.process.stdout.readline())
        if "error" in answer:
            raise DatabaseError(answer["error"])
        return answer

    def run(self, statement):
        self.send(statement)
        return self._answer()

    def begin(self, account=1):
        """Begins a transaction. If that includes a locking read, it locks this account."""
        for statement in self._opening:
            self.run(statement.replace(":account", str(account)))

    def insert(self, epoch, note):
        self.run(f"INSERT INTO results (epoch, note) VALUES ({epoch}, '{note}')")

    def passes(self, epoch):
        """Runs the printed update, and returns whether the fence accepts the epoch."""
        _, fence, _ = printed("BEGIN;")
        return self.run(fence.replace(":epoch", str(epoch)))["count"] > 0

    def commit(self, epoch):
        """Runs the rest of the printed transaction. Returns whether it was committed."""
        is_accepted = self.passes(epoch)
        self.run(printed("BEGIN;")[-1] if is_accepted else "ROLLBACK")
        return is_accepted

    def write(self, epoch, note=None):
        """Runs the whole transaction, with a booking if there is a note. Returns whether it was committed."""
        while True:
            try:
                if note is None:
                    self.run(printed("BEGIN;")[0])
                else:
                    self.begin()
                    self.run(BOOKING)
                    self.insert(epoch, note)
                return self.commit(epoch)
            except DatabaseError as error:
                if not is_lock_timeout(error):
                    raise
                self.run("ROLLBACK")


class Database:
    """A database on the last host of a network, with the fence and the tables `results` and `account`.

    With `locking_read`, its writers begin their work by reading an account in a way that locks it.
    """

    # The beginnings of the printed settings: those to run once, and those for each connection.
    role_settings = None
    connection_settings = None
    # How a writer connects, if not as the owner does.
    writer_kind = None
    # The beginning of a transaction with a locking read.
    locking_opening = ("BEGIN", LOCKING_READ)

    def __init__(self, directory, network, locking_read=False):
        self.locking_read = locking_read
        self.directory = directory / "database"
        self.log = directory / "database.log"
        self.address = network.addresses[-1]
        self.inside = network.inside[-1]
        self._stack = contextlib.ExitStack()

    def __enter__(self):
        self.directory.mkdir()
        os.chown(self.directory, NOBODY, NOBODY)
        try:
            self._start()
            self._owner = self._stack.enter_context(Connection(self.kind, self.address, self.inside))
            for statement in printed("CREATE TABLE fence"):
                self.ask(statement)
            for statement in printed(self.role_settings) if self.role_settings else []:
                self.ask(statement)
            self.ask(f"CREATE TABLE results (id {self.serial} PRIMARY KEY, epoch bigint, note text)")
            self.ask("CREATE TABLE account (id integer PRIMARY KEY, balance bigint)")
            self.ask("INSERT INTO account VALUES (1, 0), (2, 0)")
        except BaseException:
            self._stack.close()
            raise
        return self

    def __exit__(self, *_):
        self._stack.close()

    def _serve(self, *words, ready):
        server = self._stack.enter_context(running(*self.inside, *AS_NOBODY, *words, log=self.log))
        eventually(f"the start of {self.kind}", lambda: ready in self.log.read_text() or server.poll() is not None)
        assert server.poll() is None, self.log.read_text()
        return server

    def connect(self, inside=None):
        """A writer's connection with the printed settings, from the host that `inside` enters."""
        kind = self.writer_kind or self.kind
        opening = self.locking_opening if self.locking_read else None
        connection = self._stack.enter_context(Connection(kind, self.address, inside or self.inside, opening))
        for statement in self._connection_setup():
            connection.run(statement)
        return connection

    def _connection_setup(self):
        return printed(self.connection_settings) if self.connection_settings else []

    @contextlib.contextmanager
    def pooled_writer(self, inside, epoch, threads):
        """An application whose threads run the printed transaction again and again, through SQLAlchemy's pool."""
        _, fence, _ = printed("BEGIN;")
        reads = [LOCKING_READ.replace(":account", "1")] if self.locking_read else []
        work = {"work": [*reads, "INSERT INTO results (epoch, note) VALUES (:epoch, 'pooled')"], "fence": fence}
        task = {"url": self.url, "setup": self._connection_setup(), **work, "epoch": epoch, "threads": threads}
        words = [*inside, "/usr/bin/python3", "-B", TEST_PROGRAMS / "pooled_writer.py", json.dumps(task)]
        with running(*words, log=self.log.with_name("writers.log")) as process:
            try:
                yield process
            finally:
                process.kill()

    def ask(self, statement):
        return [tuple(row) for row in self._owner.run(statement)["rows"]]

    def results(self):
        """The epoch and the note of each committed write, in the order of the writes."""
        return self.ask("SELECT epoch, note FROM results ORDER BY id")


class PostgreSQL(Database):
    kind = "postgresql"
    serial = "bigserial"
    role_settings = "-- PostgreSQL"
    sleep = "pg_sleep"
    # The result begins after a second, and is too large for the buffers of TCP.
    large_query = "SELECT repeat('x', 1000000) FROM pg_sleep(1), generate_series(1, 64)"

    def _start(self):
        programs = next(SERVERS.glob("usr/lib/postgresql/*/bin"))
        data = self.directory / "data"
        command(*AS_NOBODY, str(programs / "initdb"), "-D", str(data), "-A", "trust", "-U", "job", "--no-sync")
        (data / "pg_hba.conf").write_text("local all all trust\nhost all all samenet trust\n")
        options = ["-D", data, "-k", self.directory, "-h", self.address]
        server = self._serve(programs / "postgres", *options, ready="ready to accept connections")
        # After SIGTERM, the server would wait for its clients.
        self._stack.callback(server.send_signal, signal.SIGINT)
        self.url = f"postgresql+psycopg2://job@{self.address}/postgres"

    def is_running(self, statement):
        return (statement,) in self.ask("SELECT query FROM pg_stat_activity WHERE state = 'active'")

    def holders_and_waiters(self):
        """How many connections rest after their locking read, or else after a write, and how many wait for a lock."""
        has_locked = "query LIKE '%FOR UPDATE'" if self.locking_read else "backend_xid IS NOT NULL"
        holds = f"state = 'idle in transaction' AND {has_locked}"
        counts = f"count(*) FILTER (WHERE {holds}), count(*) FILTER (WHERE wait_event_type = 'Lock')"
        return self.ask(f"SELECT {counts} FROM pg_stat_activity")[0]


class PgBouncer(PostgreSQL):
    """PostgreSQL, which the writers reach through PgBouncer in transaction mode."""

    # The owner's connection bypasses the pooler, whose connections a frozen writer can use up.
    writer_kind = "pgbouncer"
    SERVER_CONNECTIONS = 3

    def _start(self):
        super()._start()
        (self.directory / "users").write_text('"job" ""\n')
        lines = [
            "[databases]",
            # No timeout of TCP applies to a Unix socket, so only the pooler can notice a dead leader.
            f"postgres = host={self.directory}",
            "[pgbouncer]",
            f"listen_addr = {self.address}",
            "unix_socket_dir =",
            "auth_type = trust",
            f"auth_file = {self.directory}/users",
            "pool_mode = transaction",
            f"default_pool_size = {self.SERVER_CONNECTIONS}",
            # The pooler keeps replacing its connections, which would lose any setting that a client had made.
            "server_lifetime = 0",
            pages.example("electd-recipes.7", "; PgBouncer"),
        ]
        (self.directory / "pgbouncer.ini").write_text("\n".join(lines) + "\n")
        self._serve(SERVERS / "usr/sbin/pgbouncer", self.directory / "pgbouncer.ini", ready="process up")
        self.url = f"postgresql+psycopg2://job@{self.address}:6432/postgres"


class MariaDB(Database):
    kind = "mariadb"
    serial = "bigint AUTO_INCREMENT"
    connection_settings = "-- MariaDB"
    sleep = "sleep"
    large_query = "SELECT repeat('x', 1000000), sleep(seq = 1) FROM seq_1_to_64"

    def _start(self):
        (self.directory / "job").mkdir()
        os.chown(self.directory / "job", NOBODY, NOBODY)
        options = [
            "--no-defaults",
            f"--basedir={SERVERS}/usr",
            f"--datadir={self.directory}",
            f"--socket={self.directory}/socket",
            f"--bind-address={self.address}",
            "--skip-grant-tables",
            "--skip-name-resolve",
            "--innodb-log-file-size=4M",
        ]
        self._serve(SERVERS / "usr/sbin/mariadbd", *options, ready="ready for connections")
        self.url = f"mysql+pymysql://job@{self.address}/job"

    def is_running(self, statement):
        return (statement,) in self.ask("SELECT info FROM information_schema.processlist")

    def holders_and_waiters(self):
        waits = "trx_state = 'LOCK WAIT'"
        has_locked = "trx_rows_locked > 0 AND trx_rows_modified = 0" if self.locking_read else "trx_rows_modified > 0"
        counts = f"count(IF({has_locked} AND NOT {waits}, 1, NULL)), count(IF({waits}, 1, NULL))"
        return self.ask(f"SELECT {counts} FROM information_schema.innodb_trx")[0]


class SQLite(Database):
    kind = "sqlite"
    serial = "integer"
    # SQLite has no FOR UPDATE, and can only lock the whole database.
    locking_opening = ("BEGIN IMMEDIATE", LOCKING_READ.removesuffix(" FOR UPDATE"))

    def _start(self):
        self.address = self.directory / "file"
