# SPDX-License-Identifier: Apache-2.0
"""electctl with real daemons, as cron, shells and the entry points of containers use it."""

import contextlib
import json
import os
import pathlib
import pty
import re
import select
import shutil
import signal
import socket
import socketserver
import threading

import pytest

from harness.electctl import alone, configure, does, ends_with_the_lease, findings, hears, restart, result, started
from harness.hosts import EXPIRING_LEASE, LONG_LEASE, Cluster, free_ports
from harness.lease_page import boottime
from harness.paths import PROGRAMS
from harness.waiting import PATIENCE, eventually


@pytest.mark.case
def run_refuses_a_container() -> None:
    """run refuses a container that it could not stop, but not another command of the same engine"""
    with alone(election=LONG_LEASE) as host:
        docker = host.directory / "docker"
        docker.symlink_to(shutil.which("echo"))
        for command in ([str(docker), "run", "app"], ["sh", "-c", f"cd /; {docker} compose up"]):
            assert "its container would outlive" in does(host, "run", "--", *command, status=5, ask=False)
        with started(host, "run", "--", str(docker), "exec", "db", "backup") as run:
            assert result(run)[:2] == (0, b"exec db backup\n")


@pytest.mark.case
def job_without_its_first_thread():
    """a job that /proc shows as a zombie, while another thread works, ends with the lease"""
    with alone(election=EXPIRING_LEASE) as host:
        thread = "threading.Thread(target=time.sleep, args=[20]).start()"
        # The kill comes 200 ms before the end of the lease, which is too little for a busy machine.
        allowance = 0 if "QUIET_MACHINE" in os.environ else 3
        ends_with_the_lease(host, f"{thread}; print('ready'); ctypes.CDLL(None).pthread_exit(0)", allowance=allowance)


@pytest.mark.case
def arguments_are_bytes():
    """the command gets its arguments byte for byte"""
    command = ["printf", "%s|", b"caf\xe9", "", "--", "-h"]
    with alone(election=LONG_LEASE) as host, started(host, "run", "--", *command) as run:
        seen = result(run)
        assert seen == (0, b"caf\xe9||--|-h|"), seen


@pytest.mark.case
def wrapped_job_has_time_to_stop():
    """a worker below a shell may clean up for longer than the lease, and a filter may finish the log"""
    worker = "trap 'sleep 4.2; echo clean; exit' TERM; sleep 20 & echo ready; wait"
    with alone(election="Lease=4s\nHeartbeat=100ms") as host, contextlib.ExitStack() as stack:
        job = ["--", "sh", "-c", 'sh -c "$0"; true', worker]
        graces = [([], b"clean\n"), (["--grace", "20s"], b"clean\n"), (["--grace", "100ms"], b"")]
        runs = [stack.enter_context(started(host, "run", *grace, *job)) for grace, _ in graces]
        for run in runs:
            hears(run, b"ready")
            run.terminate()
        seen = [result(run) for run in runs]
        assert seen == [(143, output) for _, output in graces], seen
        with started(host, "run", "--", "bash", "-c", "exec > >(sleep .3; cat); echo hello") as run:
            assert result(run) == (0, b"hello\n"), "the log is lost"


@pytest.mark.case
def signals_arrive_once_on_a_terminal():
    """the command gets a signal once, whether it was sent to electctl or to the whole process group"""
    # Real-time signals are queued, so a second copy cannot merge with the first.
    script = """import signal
signal.pthread_sigmask(signal.SIG_BLOCK, [40, 41]); print('ready')
while True: print(signal.sigtimedwait([40, 41], 20).si_signo)"""
    ours, theirs = pty.openpty()
    terminal = {"inside": ["setsid", "--ctty"], "stdin": theirs, "start_new_session": False}
    with alone(election=LONG_LEASE) as host, started(host, "run", "--", "python3", "-uc", script, **terminal) as run:
        hears(run, b"ready")
        for send in (os.kill, os.killpg, os.kill, os.killpg):
            send(run.pid, 40)
            hears(run, b"40")
            os.kill(run.pid, 41)
            hears(run, b"41")
    os.close(ours)
    os.close(theirs)


@pytest.mark.case
@pytest.mark.slow
def skipped_ticks_are_reported():
    """only a follower skips a tick silently, and a waiting standby survives the signals of a reload"""

    def tick(host, status, text):
        with started(host, "run", "--no-wait", "--", "echo", "ran") as run:
            seen = result(run)
        assert seen[0] == status and re.fullmatch(text, seen[1].decode().strip()), seen

    with Cluster(PROGRAMS, election="Lease=4s\nHeartbeat=100ms") as cluster, contextlib.ExitStack() as stack:
        leader = cluster.start()
        second, third = cluster.others(leader)
        standby = stack.enter_context(started(second, "run", "--", "true"))
        tick(leader, 0, "ran")
        tick(second, 3, "")
        script = "trap 'echo stopping' TERM; echo ready; read line; read line"
        slow = stack.enter_context(started(leader, "run", "--", "sh", "-c", script))
        hears(slow, b"ready")
        stack.enter_context(started(leader, "transfer", "--to", second.name))
        hears(slow, b"stopping")
        tick(leader, 3, "electctl: this host is giving up leadership, so the command was not run")
        hears(standby, b"waiting for this host to lead")
        for number in (signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2):
            standby.send_signal(number)
        result(slow)
        assert result(standby)[0] == 0, "the standby has not run its command"
        leader.kill()
        second.kill()
        tick(second, 69, "electctl: electd is not running.*")
        eventually("no leader", lambda: third.page().valid_until < boottime())
        tick(third, 4, "electctl: this host does not know who leads, so the command was not run")


@pytest.mark.case
@pytest.mark.slow
def concurrent_labels():
    """commands that have all read the same old labels each keep the labels of the others"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster, contextlib.ExitStack() as stack:
        leader = cluster.start()
        does(leader, "set", "n1", "label=old=1", "label=kept=1")
        asking = []
        for host, label in zip(cluster.hosts, ("a=1", "b=2", "old=")):
            # With --force, electctl asks for confirmation between reading and writing.
            ours, theirs = pty.openpty()
            stack.callback(os.close, ours)
            process = stack.enter_context(started(host, "set", "n1", f"label={label}", "--force", stdin=theirs))
            os.close(theirs)
            hears(process, b"Type 'yes'")
            asking.append((process, ours))
        for process, terminal in asking:
            os.write(terminal, b"yes\n")
            seen = result(process)
            assert seen[0] == 0, seen
        labels = next(one["labels"] for one in leader.status()["members"] if one["name"] == "n1")
        assert labels == {"a": "1", "b": "2", "kept": "1"}, labels


@pytest.mark.case
@pytest.mark.slow
def entry_point_of_a_container():
    """init with the founding list succeeds after the members changed, and a lost volume is not called a copy"""
    with Cluster(PROGRAMS, election="Lease=2s\nHeartbeat=50ms") as cluster:
        leader = cluster.start()
        other = cluster.others(leader)[0]
        other.kill()
        shutil.rmtree(other.state)
        configure(other, "[Node]", f"Join={other.endpoint} {leader.endpoint}\n[Node]")
        other.start()
        eventually("its new identity", lambda: "new identity" in leader.journal)
        assert "a copy of" not in other.journal, other.journal
        does(leader, "remove", other.name, "--force", "--yes")
        leader.kill()
        seen = leader.init(cluster.members)
        assert seen[0] == 0, seen
        assert leader.init([*cluster.members, "n9=127.0.0.1:9"])[0] == 5, "another list is accepted"


@pytest.mark.case
def second_recovery():
    """recover --above begins above an epoch that this host has never seen"""
    with alone(election=LONG_LEASE) as host:
        host.kill()
        words = ["recover", "--config", str(host.configuration), "--keep", host.name, "--yes", "--above"]
        for epoch in (2**61 - 1, 2**64 - 1):
            assert "no epoch left" in does(host, *words, str(epoch), ask=False, status=5), epoch
        # No random step reaches this far.
        does(host, *words, str(2**50), ask=False)
        restart(host)
        assert host.page().epoch > 2**50, host.page().epoch


@pytest.mark.case
def doctor_after_changes():
    """the doctor names the old address after a change of port, and a changed name while electd is stopped"""
    with alone(election=LONG_LEASE) as host:
        configure(host, host.endpoint, f"127.0.0.1:{free_ports(1)[0]}")
        restart(host)
        found = findings(host)
        assert found & {"address-outdated", "way-deaf", "firewall"} == {"address-outdated"}, found
        host.kill()
        assert "configuration-renamed" not in findings(host), "the same name is reported"
        configure(host, "Name=n1", "Name=n2")
        assert "configuration-renamed" in findings(host), "the new name is missed"


@pytest.mark.case
@pytest.mark.slow
def two_clusters_on_one_host():
    """no command uses the socket of one daemon together with the files of another, even if one is stopped"""
    with alone(election=LONG_LEASE) as prod, alone(election=LONG_LEASE) as web:
        # These variables stand for the default file, which is that of prod.
        paths = {"CLUSTER_NAME": "test", "PATHS_STATE": prod.state, "PATHS_RUNTIME": prod.runtime}
        default = ["env", *(f"ELECTD_CONF_{key}={value}" for key, value in paths.items())]
        default.append(f"ELECTD_CONF_CLUSTER_KEY={prod.directory.parent}/cluster.key")

        def says(host, *words, status):
            return does(host, *words, ask=False, inside=[*default, f"ELECTD_SOCKET={host.socket}"], status=status)

        assert "electd_token" in says(prod, "token", status=0), "no token"
        text = web.electctl("doctor", "--config", str(prod.configuration), inside=[])
        assert text[0] == 2 and "is not the socket of" in text[1], text
        inside = ["env", f"ELECTD_SOCKET={prod.socket}"]
        text = web.electctl("doctor", "--config", str(web.configuration), ask=False, inside=inside)[1]
        assert web.endpoint in text and prod.endpoint not in text, text
        web.kill()
        for words in (["token"], ["create", "test"], ["check"], ["recover", "--keep", "n1", "--yes"]):
            assert "with --config" in says(web, *words, status=2), words
        text = says(web, "doctor", status=69)
        assert "with --config" in text and str(prod.state) not in text, text


@pytest.mark.case
def question_survives_a_restart():
    """leader asks again if a daemon that restarts closes the connection, and the socket stays open"""
    with alone(election=LONG_LEASE) as host, socket.socket(socket.AF_UNIX) as kept:
        path = str(host.directory / "kept")
        kept.bind(path)
        kept.listen()
        kept.settimeout(PATIENCE)
        with started(host, "leader", "--socket", path) as asking:
            kept.accept()[0].close()
            with kept.accept()[0] as client, socket.socket(socket.AF_UNIX) as daemon:
                daemon.connect(str(host.socket))
                daemon.sendall(client.recv(4096))
                client.sendall(daemon.recv(4096))
                assert asking.wait(PATIENCE) == 0, "it fails"


@pytest.mark.case
def doctor_finds_a_restored_key() -> None:
    """the key file from before a rotation is a fault, until the current file is back"""
    with alone(election=LONG_LEASE) as host:
        key = host.directory.parent / "cluster.key"
        backup = key.read_text()
        does(host, "key", "rotate")
        current = key.read_text()
        key.write_text(backup)
        eventually("the finding", lambda: "key-outdated" in findings(host))
        key.write_text(current)
        assert not any(word.startswith("key-") for word in findings(host))


@pytest.mark.case
def key_behind_a_link():
    """key rotate finds the file of Key=, keeps a link, and refuses a repetition even after a restart"""
    with alone(election=LONG_LEASE) as host:
        key, target = host.directory.parent / "cluster.key", host.directory / "target"
        key.rename(target)
        key.symlink_to(target)
        old, stored = target.read_text(), host.state / "cluster.keys"
        assert not any(word.startswith("key-") for word in findings(host)), "the link is a fault"
        does(host, "key", "rotate")
        assert key.is_symlink() and not target.read_text().startswith(old), "the target has the old key"
        # The new key, a separator, the checksum of the old key, and the separator that marks the end.
        eventually("the end of the change on disk", lambda: stored.stat().st_size == 128)
        restart(host)
        assert "a moment ago" in does(host, "key", "rotate", str(key), status=5), "another refusal"
        os.utime(stored, (0, 0))
        restart(host)
        does(host, "key", "rotate", str(key))


@pytest.mark.case
def key_in_a_secret():
    """a credential with mode 0440 is no fault, and key rotate takes a new key from it but writes none"""
    with alone(election=LONG_LEASE) as host:
        key = pathlib.Path(shutil.move(host.directory.parent / "cluster.key", host.directory))
        key.chmod(0o440)
        host.inside = ["env", f"CREDENTIALS_DIRECTORY={host.directory}"]
        restart(host)
        found = findings(host, inside=[])
        assert "nothing was changed" in does(host, "key", "rotate", status=5, inside=[]), "another refusal"
        key.unlink()
        does(host, "key", "generate", str(key), ask=False)
        key.chmod(0o440)
        assert json.loads(does(host, "key", "rotate", str(key), "--json"))["is_change"], "the key is not taken"
        host.kill()
        found |= findings(host)
        assert not any(word.startswith("key-") for word in found), found


@pytest.mark.case
@pytest.mark.slow
def other_key_is_forgotten():
    """doctor reports a host that uses another cluster key, but no longer once this host has that key too"""
    with Cluster(PROGRAMS, election=f"{LONG_LEASE}\nRestartGrace=20s") as cluster:
        leader = cluster.start()
        early = cluster.others(leader)[0]
        key = cluster.directory / "cluster.key"
        key.unlink()
        does(early, "key", "generate", str(key), ask=False)
        early.kill()
        # With its old key as well, the host would merely have begun a rotation.
        (early.state / "cluster.keys").unlink()
        early.start()
        eventually("a remark about the key", lambda: "cluster-other-key" in findings(leader))
        does(leader, "key", "rotate", str(key))
        assert "cluster-other-key" not in findings(leader), "the remark has stayed"


@contextlib.contextmanager
def forged_socket(host, old, new):
    """Yields a socket that passes all calls on to the daemon, and replaces a text in its replies."""

    class Relay(socketserver.BaseRequestHandler):
        def handle(self):
            with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as daemon:
                daemon.connect(str(host.socket))
                peers = {self.request: daemon, daemon: self.request}
                while data := (source := select.select(peers, [], [])[0][0]).recv(65536):
                    peers[source].sendall(data.replace(old, new))

    # electctl looks for the lease page beside the socket.
    path = str(host.runtime / "forged.sock")
    with socketserver.ThreadingUnixStreamServer(path, Relay) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield path
        finally:
            server.shutdown()


@pytest.mark.case
@pytest.mark.parametrize(("field", "name", "expected"), [("self", "n1", "<> <test>"), ("cluster", "test", "<n1> <>")])
def run_passes_only_valid_names(field, name, expected):
    """a daemon that has been taken over cannot put its own text into the environment of root's command"""
    true, forged = (f'"{field}":"{value}"'.encode() for value in (name, "../$(id)"))
    with alone(election=LONG_LEASE) as host, forged_socket(host, true, forged) as path:
        script = 'echo "<$ELECTD_LEADER> <$ELECTD_CLUSTER>"'
        text = does(host, "run", "--socket", path, "--", "sh", "-c", script, ask=False)
        assert text == expected, text
