# SPDX-License-Identifier: Apache-2.0
"""Users: root prepares a host, another user runs the daemon, and users without permission are refused."""

import contextlib
import json
import os
import pathlib
import pwd
import re
import resource
import socket
import subprocess
import tempfile

import pytest

from harness.hosts import LONG_LEASE, Cluster, free_ports
from harness.injection import injecting
from harness.membership import leads_on
from harness.paths import PROGRAMS
from harness.processes import become, resident, someone
from harness.waiting import eventually

# The number of connections that electd accepts from one user.
LIMIT = 2048
WATCHERS = 1000
# How much more memory electd may need for each watcher, in bytes.
COST = 8 << 10


@contextlib.contextmanager
def prepared_for(user, size=1):
    """A cluster that root has prepared. Yields it and its first host, whose directories belong to this user."""
    with Cluster(PROGRAMS, [f"127.0.0.1:{port}" for port in free_ports(size)]) as cluster:
        host = cluster.hosts[0]
        for directory in (cluster.directory, host.directory):
            os.chown(directory, user.pw_uid, user.pw_gid)
        cluster.prepare()
        (host.directory / "journal").touch()
        host.inside = become(user)
        yield cluster, host


@pytest.mark.case
@pytest.mark.ci
def new_socket_admits_its_group():
    """without systemd too, neither the socket nor its directory refuses the group before electd has set their modes"""
    with Cluster(PROGRAMS, [f"127.0.0.1:{free_ports(1)[0]}"]) as cluster:
        [host] = cluster.hosts
        cluster.prepare()
        without_chmod = [*injecting("/chmod:retval=0"), "-D"]
        host.inside = ["sh", "-c", 'umask 077; exec "$@"', "sh", *without_chmod]
        host.start()
        cluster.agreed()
        assert host.runtime.stat().st_mode & 0o777 == 0o755
        assert host.socket.stat().st_mode & 0o222 == 0o220
        assert not [file for file in host.state.iterdir() if file.stat().st_mode & 0o022]


@pytest.mark.case
@pytest.mark.parametrize("size", [1, 2], ids=["create", "init"])
def setup_by_root_for_another_user(size):
    """files that `electctl create` or `init` makes as root belong to the owner of the parent directory"""
    user = someone()
    with prepared_for(user, size) as (cluster, host):
        made = [host.state, *host.state.iterdir(), cluster.directory / "cluster.key"]
        for path in made:
            assert path.stat().st_uid == user.pw_uid, f"{path.name} belongs to user {path.stat().st_uid}"
            assert not (path.stat().st_mode & 0o077 and path != host.state), (
                f"{path.name} can be read by others: {path.stat().st_mode:o}"
            )
        for one in cluster.hosts:
            one.start()
        cluster.agreed()


def rotates_only_its_own(host, key, secret):
    """Root's `key rotate` must fail while the key is a link to a secret of root, and succeed without that link."""
    host.electctl("key", "generate", str(secret), ask=False, inside=())
    os.chown(secret, 0, 0)
    before = secret.read_text()
    own = key.rename(key.with_name("own"))
    key.symlink_to(secret)
    code, text = host.electctl("key", "rotate", inside=())
    assert code != 0 and secret.read_text() == before, f"root has used the secret: {text}"
    own.rename(key)
    code, text = host.electctl("key", "rotate", inside=())
    assert code == 0, f"root cannot change the daemon's own key: {text}"


@pytest.mark.case
def daemon_gets_no_key_of_root():
    """`key rotate` by root neither reads nor replaces a file of root to which the daemon's user has made a link"""
    with prepared_for(someone()) as (cluster, host):
        host.start()
        cluster.agreed()
        rotates_only_its_own(host, cluster.directory / "cluster.key", cluster.directory / "secret")


@pytest.mark.case
def daemon_gets_no_key_of_another():
    """`key rotate` by root does not use the key of a configuration that belongs to another runtime directory"""
    with prepared_for(someone()) as (cluster, host), tempfile.TemporaryDirectory(dir="/var/lib") as safe:
        os.chmod(safe, 0o755)
        own, key, file = cluster.directory / "cluster.key", pathlib.Path(safe, "key"), pathlib.Path(safe, "electd.conf")
        subprocess.run(["cp", "-p", own, key], check=True)
        text = host.configuration.read_text().replace(str(own), str(key))
        file.write_text(text)
        file.chmod(0o644)
        user = host.inside
        host.inside = [*user, "sh", "-c", f'exec "$0" --config {file}']
        host.start()
        host.inside = user
        cluster.agreed()
        # The daemon keeps naming these files, as a lying one would.
        os.chown(key, 0, 0)
        # A file without Runtime= may belong to a daemon with --runtime-dir, so owning the default proves nothing.
        owns_default = 'mount -t tmpfs -o mode=755 run /run; install -d -o nobody /run/electd; exec "$@"'
        for runtime, succeeds in ((f"Runtime={safe}\n", False), ("", False), (f"Runtime={host.runtime}\n", True)):
            file.write_text(re.sub(r"Runtime=.*\n", runtime, text))
            code, said = host.electctl("key", "rotate", inside=["unshare", "--mount", "sh", "-ec", owns_default, "sh"])
            assert (code == 0) == succeeds, f"with {runtime!r}, key rotate exits with {code}: {said}"


@pytest.mark.case
def daemon_gets_no_group_of_root():
    """`key rotate` by root writes to no directory that only one of root's other groups may use"""
    with prepared_for(someone()) as (cluster, host):
        host.start()
        cluster.agreed()
        key, closed = cluster.directory / "cluster.key", cluster.directory / "closed"
        closed.mkdir()
        os.chown(closed, 0, 4242)
        closed.chmod(0o770)
        key.symlink_to(key.rename(closed / "key"))
        assert host.electctl("key", "rotate", inside=["setpriv", "--groups=4242", "--"])[0] != 0, (
            "root has kept its groups"
        )


@pytest.mark.case
def link_of_root_leads_to_the_daemon():
    """`key rotate` by root uses no file of root if root's link to the key leads through the daemon's directory"""
    # Every user can write to /tmp, so root would distrust that path anyway.
    with prepared_for(someone()) as (cluster, host), tempfile.TemporaryDirectory(dir="/run") as safe:
        os.chmod(safe, 0o755)
        key = cluster.directory / "cluster.key"
        link, secret, file = (pathlib.Path(safe, name) for name in ("link", "secret", "electd.conf"))
        link.symlink_to(key)
        file.write_text(host.configuration.read_text().replace(str(key), str(link)))
        file.chmod(0o644)
        user = host.inside
        host.inside = [*user, "sh", "-c", f'exec "$0" --config {file}']
        host.start()
        host.inside = user
        cluster.agreed()
        rotates_only_its_own(host, key, secret)


@pytest.mark.case
def daemon_chooses_no_option():
    """`doctor` by root passes a name from a report that the daemon's user can write as a unit, not as an option"""
    with prepared_for(someone()) as (cluster, host):
        host.start()
        cluster.agreed()
        switch, mock, calls = (host.directory / name for name in ("run-switch", "systemctl", "calls"))
        switch.mkdir()
        (switch / "pid").write_text(f"{host.process.pid}\n")
        (switch / "report").write_text("running --version\n")
        mock.write_text(f'#!/bin/sh\necho "$*" >>{calls}\ncase "$*" in *electd-switch.service) echo active ;; esac\n')
        mock.chmod(0o755)
        host.electctl("doctor", inside=["env", f"PATH={host.directory}:{os.environ['PATH']}"])
        assert " -- --version" in calls.read_text(), f"systemctl was called with: {calls.read_text()}"


@pytest.mark.case
def daemon_of_root_follows_no_link():
    """root's daemon changes no file of root if the owner of the runtime directory swaps its new entries for links"""
    user = someone()
    with prepared_for(user) as (cluster, host):
        host.runtime.mkdir()
        os.chown(host.runtime, user.pw_uid, user.pw_gid)
        secret = cluster.directory / "secret"
        secret.touch(mode=0o400)
        host.inside = [*injecting("bind,?mkdir,mkdirat:delay_exit=2s"), "-D"]
        host.start()
        for entry in (host.runtime / "locks", host.socket):
            eventually(f"electd creates {entry.name}", entry.exists)
            entry.rename(entry.with_suffix(".moved"))
            entry.symlink_to(secret)
        eventually("electd starts or ends", lambda: "started: " in host.journal or host.process.poll() is not None)
        assert secret.stat().st_mode & 0o777 == 0o400
        assert host.ended() == 1 and str(host.socket) in host.journal.splitlines()[-1]


@contextlib.contextmanager
def acting_as(user):
    """Makes connections as this user until the block ends."""
    os.seteuid(user.pw_uid)
    try:
        yield
    finally:
        os.seteuid(0)


@contextlib.contextmanager
def many_files():
    """Lets this program have more connections than electd accepts from one user."""
    usual = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(usual[0], 2 * LIMIT), usual[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, usual)


class Caller:
    """A program that stays connected."""

    def __init__(self, host, user):
        self._rest = b""
        self._socket = socket.socket(socket.AF_UNIX)
        with acting_as(user):
            # Without a time limit, connect() waits for a place in the queue.
            self._socket.connect(str(host.socket))
        self._socket.settimeout(30)

    def ask(self):
        """Asks for the leader, and returns the reply or the error."""
        with contextlib.suppress(BrokenPipeError):
            self._socket.sendall(b'{"method":"io.electd.GetLeader"}\0')
        return self._reply()

    def watch(self):
        """Asks for all events, and does not wait for the first."""
        self._socket.sendall(b'{"method":"io.electd.Watch","more":true}\0')

    def wait_for(self, kind):
        """Reads events up to one of this kind."""
        while (said := self._reply()).get("parameters", {}).get("kind") != kind:
            assert "error" not in said, f"a watcher gets {said} instead of the event '{kind}'"

    def _reply(self):
        while b"\0" not in self._rest:
            more = self._socket.recv(65_536)
            assert more, f"the connection is closed after {self._rest!r}"
            self._rest += more
        said, _, self._rest = self._rest.partition(b"\0")
        return json.loads(said)

    def close(self):
        self._socket.close()


@pytest.mark.case
def one_user_keeps_out_nobody_else():
    """a user with 2,048 connections gets no more and is told to close some; other users still connect"""
    user = someone()
    others = [one for one in pwd.getpwall() if one.pw_uid not in (0, user.pw_uid)]
    if not others:
        pytest.skip("needs a third user")
    with Cluster(PROGRAMS, ["127.0.0.1:17378"]) as cluster, many_files(), contextlib.ExitStack() as stack:
        host = cluster.start()
        os.chmod(host.socket, 0o666)

        def caller(user):
            new = Caller(host, user)
            stack.callback(new.close)
            return new

        mine = [caller(user) for _ in range(LIMIT)]
        for one in mine:
            said = one.ask()
            assert "error" not in said, f"one of {LIMIT} connections gets {said}"
        said = caller(user).ask()
        assert said.get("error") == "io.electd.Busy" and f"this user has {LIMIT}" in str(said), (
            f"one more connection gets {said}"
        )
        for other in (others[0], pwd.getpwuid(0)):
            said = caller(other).ask()
            assert "error" not in said, f"{other.pw_name} gets {said}"
        said = mine[0].ask()
        assert "error" not in said, f"a connection that was accepted gets {said}"
        mine.pop().close()
        eventually("a new connection after a closed one", lambda: "error" not in caller(user).ask())


def late_wakes(host):
    """How often the daemon woke up more than 100 ms late, half the time between two heartbeats."""
    found = re.findall(r'electd_loop_lag_seconds_bucket{le="(.*?)"} (\d+)', host.electctl("metrics")[1])
    counts = {bound: int(count) for bound, count in found}
    return counts["+Inf"] - counts["0.1"]


@pytest.mark.case
def one_user_watches_a_thousand_times():
    """1,000 watchers of one user all get each change, need at most 8 KiB each, and delay no heartbeat"""
    user = someone()
    election = "Lease=1s\nHeartbeat=200ms"
    with Cluster(PROGRAMS, election=election) as cluster, many_files(), contextlib.ExitStack() as stack:
        leader = cluster.start()
        os.chmod(leader.socket, 0o666)
        epoch, late = leader.page().epoch, late_wakes(leader)
        before = resident(leader.process.pid)
        watchers = [Caller(leader, user) for _ in range(WATCHERS)]
        for one in watchers:
            stack.callback(one.close)
        for one in watchers:
            one.watch()
        for one in watchers:
            one.wait_for("snapshot")
        code, text = leader.electctl("set", leader.name, "label=watched=yes")
        assert code == 0, f"electctl set exits with {code}: {text}"
        for one in watchers:
            one.wait_for("decided")
        more = resident(leader.process.pid) - before
        late = late_wakes(leader) - late
        print(f"{more / WATCHERS / 1024:.1f} KiB for each watcher")
        assert more <= WATCHERS * COST, f"the daemon has {more >> 20} MiB more than before"
        assert not late, f"the leader woke up more than 100 ms late {late} times"
        leads_on(leader, epoch)


@pytest.mark.case
def socket_that_another_user_left():
    """a daemon cannot replace a socket that root's daemon left behind; it reports that and exits"""
    user = someone()
    with Cluster(PROGRAMS, ["127.0.0.1:17379"]) as cluster:
        host = cluster.hosts[0]
        host.runtime.mkdir()
        for directory in (cluster.directory, host.directory, host.runtime):
            os.chown(directory, user.pw_uid, user.pw_gid)
        cluster.prepare()
        with socket.socket(socket.AF_UNIX) as left:
            left.bind(str(host.socket))
        os.chmod(host.socket, 0o600)
        (host.directory / "journal").touch()
        host.inside = become(user)
        host.start()
        status = host.ended()
        assert status == 1, f"the daemon exits with {status}: {host.journal}"
        assert "this is another user's socket" in host.journal, f"the daemon says {host.journal}"
        host.socket.unlink()
        host.start()
        cluster.agreed()


@pytest.mark.case
def unreadable_units_delay_a_transfer():
    """a daemon that may not search the directory of electd-switch assumes that units are running"""
    user = someone()
    with Cluster(PROGRAMS, election=f"{LONG_LEASE}\n[Node]\nHoldLimit=1s") as cluster:
        cluster.prepare()
        subprocess.run(["chown", "-R", str(user.pw_uid), cluster.directory], check=True)
        for host in cluster.hosts:
            (host.directory / "run-switch").mkdir(mode=0o700)
            host.inside = become(user)
            host.start()
        leader = cluster.agreed()
        code, said = leader.electctl("transfer")
        assert code != 0 and "did not stop" in said and cluster.agreed() is leader, said
        (leader.directory / "run-switch").chmod(0o755)
        code, said = leader.electctl("transfer")
        assert code == 0, said
