# SPDX-License-Identifier: Apache-2.0
"""A disk that fails must cost no state and no key. strace makes single system calls of a program return EIO."""

import hashlib
import resource
import shutil
import subprocess

import pytest

from harness.electctl import does, findings
from harness.hosts import EXPIRING_LEASE, LONG_LEASE, Cluster, free_ports
from harness.injection import injecting
from harness.lease_page import LEADER
from harness.paths import PROGRAMS
from harness.waiting import PATIENCE, eventually

EIO = "Input/output error"
RECOVER = "recover --yes --keep n1"
FOLLOW = "recover --yes --follow"


@pytest.fixture
def cluster():
    with Cluster(PROGRAMS, [f"127.0.0.1:{free_ports(1)[0]}"], election="Lease=10s\nHeartbeat=100ms") as cluster:
        yield cluster


@pytest.fixture
def member(cluster):
    """The only member of a cluster, whose daemon is down."""
    host = cluster.start()
    host.kill()
    return host


def failing(call, when="1+", path=None):
    """A command prefix under which this system call fails. `when` counts the calls, and `path` selects a file."""
    return injecting(f"{call}:error=EIO:when={when}", path)


def run(host, line, under=()):
    """Runs `electd`, or a command of electctl, on the files of a host. Returns the exit status and the errors."""
    words = [host.programs / "electd"] if line == "electd" else [host.programs / "electctl", *line.split()]
    if line == "init":
        words += ["--member", f"{host.name}={host.endpoint}", "--member", "n2=127.0.0.1:9"]
    command = [*under, *words, "--config", host.configuration]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE)
    return done.returncode, done.stderr


def fails(host, line, reason, under=()):
    status, said = run(host, line, under)
    assert status > 0 and reason in said, (line, status, said)


def succeeds(host, line):
    status, said = run(host, line)
    assert status == 0, (line, said)


def contents(directory):
    return {file.name: hashlib.sha256(file.read_bytes()).hexdigest() for file in directory.iterdir() if file.is_file()}


def changes_nothing(host, lines, reason, under=()):
    before = contents(host.state)
    for line in lines:
        fails(host, line, reason, under)
        assert contents(host.state) == before, line


@pytest.mark.case
@pytest.mark.slow
def unreadable_state_is_not_lost_state(member):
    """no program replaces a state that it cannot read or lock, because the error may pass"""
    lines = ["electd", "init", RECOVER, FOLLOW]
    changes_nothing(member, [*lines, "leave"], EIO, failing("pread64", path=member.state / "record"))
    changes_nothing(member, [*lines, "leave"], EIO, failing("openat", path=member.state))
    changes_nothing(member, ["electd", RECOVER, FOLLOW], EIO, failing("flock"))


@pytest.mark.case
def removed_host_stays_removed(member):
    """a removed host cannot be recovered, and a tombstone that cannot be read still counts"""
    tombstone = member.state / "tombstone"
    tombstone.write_text("n1 was removed\n")
    changes_nothing(member, [RECOVER], "n1 was removed")
    changes_nothing(member, ["electd", "init", RECOVER], EIO, failing("pread64", path=tombstone))


@pytest.mark.case
def state_of_a_later_release_stays(member):
    """after a downgrade, no program touches files in a format that it does not know"""
    identity = b"electkey\0\0\0\2" + bytes(64)
    (member.state / "identity").write_bytes(identity + hashlib.sha256(identity).digest())
    changes_nothing(member, ["electd", "init", RECOVER, FOLLOW, "leave"], "release")


@pytest.mark.case
def mismatched_keys_are_refused(member):
    """electd neither uses nor replaces an identity whose private key is not that of its public key"""
    file = member.state / "identity"
    identity = bytearray(file.read_bytes()[:-32])
    identity[20] ^= 1
    file.write_bytes(identity + hashlib.sha256(identity).digest())
    changes_nothing(member, ["electd"], "do not belong together")


@pytest.mark.case
def damaged_record_is_kept(member):
    """init and recover refuse a damaged record, and recover --follow keeps it even if its first attempt fails"""
    (member.state / "record").write_text("damaged")
    before = contents(member.state)
    changes_nothing(member, ["init"], "move this directory away first")
    changes_nothing(member, [RECOVER], "recover on another one")
    fails(member, FOLLOW, EIO, failing("/^rename", 2))
    succeeds(member, FOLLOW)
    after = contents(member.state)
    assert not {"identity", "record"} & after.keys()
    assert sorted(after.values()) == sorted(before.values())


@pytest.mark.case
def failed_recovery_keeps_the_record(member):
    """recover changes nothing if it cannot write, or if a name is wrong, and can be repeated"""
    changes_nothing(member, [f"{RECOVER},n9"], "n9")
    changes_nothing(member, [RECOVER], EIO, failing("pwrite64"))
    fails(member, RECOVER, EIO, failing("fdatasync", 2))
    succeeds(member, RECOVER)


@pytest.mark.case
def failed_init_leaves_no_identity(cluster):
    """an identity without its record would look like a damaged state, so init removes it"""
    (host,) = cluster.hosts
    fails(host, "init", EIO, failing("fdatasync", path=host.state / ".record.new"))
    assert not {"identity", "record"} & contents(host.state).keys()
    succeeds(host, "init")
    changes_nothing(host, [RECOVER], "never belonged to a cluster")


@pytest.mark.case
def failed_leave_deletes_nothing(member):
    """a repeated leave renames the files that the first one could not"""
    before = contents(member.state)
    fails(member, "leave", EIO, failing("/^rename", 2))
    succeeds(member, "leave")
    after = contents(member.state)
    assert not {"identity", "record"} & after.keys()
    assert sorted(after.values()) == sorted(before.values())


@pytest.mark.case
def failed_rotation_loses_no_key(cluster):
    """the key file stays whole, and a key that electd has taken is kept until a repeated command installs it"""
    host = cluster.start()
    before = contents(cluster.directory)
    # The command syncs a trial copy of the key file, the new key, and then the new key file.
    assert "nothing was changed" in does(host, "key", "rotate", status=5, inside=failing("fdatasync", 1))
    assert EIO in does(host, "key", "rotate", status=1, inside=failing("fdatasync", 2))
    assert contents(cluster.directory) == before
    assert "electd has the new key" in does(host, "key", "rotate", status=1, inside=failing("fdatasync", 3))
    after = contents(cluster.directory)
    new = after.pop("cluster.key.next")
    assert after == before
    assert "cluster.key.next" in does(host, "key", "rotate", status=5)
    does(host, "key", "rotate", "--force")
    assert contents(cluster.directory) == {"cluster.key": new}


@pytest.mark.case
def failed_write_ends_the_leader():
    """it withdraws its answer and exits with 1, and another host leads"""
    with Cluster(PROGRAMS, election=EXPIRING_LEASE) as cluster:
        for host in cluster.hosts:
            # A write beyond the limit must fail instead of raising a signal, and the journal must have no limit.
            host.inside = ["bash", "-c", 'trap "" XFSZ; exec "$@" 2> >(cat >&2)', "bash"]
        full = cluster.start()
        epoch = full.page().epoch
        resource.prlimit(full.process.pid, resource.RLIMIT_FSIZE, (0, 0))
        successor = cluster.others(full)[0]
        # The next decree has to be written.
        successor.electctl("transfer", "--to", successor.name)
        assert full.ended() == 1 and full.page().answer != LEADER
        full.logs("cannot write the record")
        full.logs("this host no longer votes")
        assert cluster.agreed(cluster.others(full), above=epoch) is not full


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "repair"), [("error=EIO", "the state directory"), ("delay_enter=4s", "failing disk, or the full /run,")]
)
def ok_to_stop_tests_the_disks(fault: str, repair: str) -> None:
    """`ok-to-stop` does not count an idle voter whose syncs fail or hang, and makes no decree to find that out"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        standby = cluster.others(leader)[0]
        does(leader, "ok-to-stop", "--wait")
        before = (standby.state / "record").read_bytes()
        with subprocess.Popen([*injecting(f"fsync,fdatasync:{fault}"), "-fp", str(standby.process.pid)]) as tracer:
            try:
                advice = f"{repair} of {standby.name}"
                eventually("a refusal", lambda: tracer.poll() or advice in leader.electctl("ok-to-stop")[1])
                if tracer.poll():
                    pytest.skip("needs the permission to trace a running process")
            finally:
                tracer.terminate()
        does(leader, "ok-to-stop", "--wait")
        assert (standby.state / "record").read_bytes() == before


@pytest.mark.case
@pytest.mark.slow
def vanished_state_directory() -> None:
    """all hosts report a deleted or replaced state directory until it is back, and its host still votes"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        victim, other = cluster.others(leader)
        kept = victim.state.rename(victim.directory / "kept")
        assert f"the state directory of {victim.name}" in does(leader, "ok-to-stop", status=3)
        for host in cluster.hosts:
            eventually(f"{host.name} knows", lambda: host.status().get("unwritable") == [victim.name])
        assert victim.status()["state_error"] == f"{victim.state}/record is gone"

        shutil.copytree(kept, victim.state)
        assert "state-unwritable" in findings(victim)
        assert victim.status()["state_error"] == f"{victim.state}/record was replaced by another file"
        other.kill()
        does(leader, "set", leader.name, "label=needs=both")
        other.start()

        shutil.rmtree(victim.state)
        kept.rename(victim.state)
        does(leader, "ok-to-stop", "--wait")
        eventually("the report ends", lambda: all("unwritable" not in host.status() for host in cluster.hosts))


@pytest.mark.case
@pytest.mark.slow
def a_failed_binding_is_logged(member):
    """a daemon that cannot bind its state to the machine says so, and tries again at its exit"""
    has_stored_id = "grep -Eq '^.{32}' /etc/machine-id && [ $(stat -fc %T /etc/machine-id) != tmpfs ]"
    if subprocess.run(["sh", "-c", has_stored_id]).returncode:
        pytest.skip("needs a machine ID on a disk")
    (member.state / "machine.pending").touch()
    obstacle = member.state / ".machine.new"
    obstacle.mkdir()
    member.start()
    eventually("the warning", lambda: "cannot bind the state to this machine" in member.journal)
    obstacle.rmdir()
    member.process.terminate()
    assert member.ended() == 0
    assert [file.name for file in member.state.glob("machine*")] == ["machine"]
