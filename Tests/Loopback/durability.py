# SPDX-License-Identifier: Apache-2.0
"""What must survive a power cut is synced, and in the right order. strace shows the system calls of the programs."""

import re
from pathlib import Path

import pytest

from harness.electctl import does, started
from harness.hosts import LONG_LEASE, Cluster, free_ports
from harness.injection import tracing
from harness.paths import PROGRAMS
from harness.waiting import eventually

FILE_CALLS = "fsync,fdatasync,/^mkdir,/^rename"


def two_voters() -> Cluster:
    """Every decree of this cluster needs the follower's vote."""
    return Cluster(PROGRAMS, [f"127.0.0.1:{port}" for port in free_ports(2)], election=LONG_LEASE)


def calls(trace: Path) -> list[str]:
    """The successful calls so far, each with the last part of its paths, such as `renameat state a state b`."""
    found = re.findall(r"^\d+ +(\w+?)2?\((.*)\) += \d", trace.read_text(), re.MULTILINE)
    return [" ".join([name, *re.findall(r'([\w.-]+)[>"]', arguments)]) for name, arguments in found]


def assert_replaced_durably(trace: Path, *names: str) -> None:
    """Each file of the state directory is synced before it gets its name, and the directory afterwards."""
    seen = "\n".join(calls(trace))
    for name in names:
        assert f"fdatasync .{name}.new\nrenameat state .{name}.new state {name}\nfsync state" in seen, seen


@pytest.mark.case
def vote_is_synced_before_its_reply(tmp_path: Path) -> None:
    """the leader cannot decide until the follower's sync of its vote has returned, however slow that is"""
    trace = tmp_path / "trace"
    with two_voters() as cluster:
        leader = cluster.start()
        (follower,) = cluster.others(leader)
        follower.kill()
        # The delay gives an early reply the time to show. A correct daemon passes at any speed, because strace
        # logs the end of a call before the daemon continues.
        follower.inside = tracing("pwrite64,fdatasync", trace, follower.state / "record")
        follower.inside += ["--string-limit=4096", "--inject=fdatasync:delay_enter=500ms"]
        follower.start()
        does(follower, "wait-leader", inside=())
        with started(leader, "set", leader.name, "label=vote=durable"):
            status = leader.runtime / "status.json"
            eventually("the decree is chosen", lambda: "durable" in status.read_text(), longest_pause=0.02)
            seen = trace.read_text()
        assert re.search(r"pwrite64\(.*durable.*\n.* fdatasync\(.* = 0", seen), seen


@pytest.mark.case
def start_trusts_only_the_disk(tmp_path: Path) -> None:
    """after a crash, electd drops the cached record before it reads it, and syncs before it overwrites each copy"""
    trace = tmp_path / "trace"
    with two_voters() as cluster:
        host = cluster.hosts[0]
        assert host.init(cluster.members)[0] == 0
        host.inside = tracing("pread64,pwrite64,fdatasync,/fadvise", trace, host.state / "record")
        host.start()
        eventually("the daemon has started", host.page)
        seen = " ".join(call.split()[0] for call in calls(trace))
        assert re.match(r"(fadvise64 (pread64 )+)+fdatasync( pwrite64 fdatasync){2}", seen), seen


@pytest.mark.case
def new_state_is_synced(tmp_path: Path) -> None:
    """init syncs the parent of the new state directory, and each file in it"""
    trace = tmp_path / "trace"
    with two_voters() as cluster:
        host = cluster.hosts[0]
        host.inside = tracing(FILE_CALLS, trace)
        assert host.init(cluster.members)[0] == 0
        seen = "\n".join(calls(trace))
        assert re.search(rf"mkdirat .*state\nfsync {host.name}\n", seen), seen
        assert_replaced_durably(trace, "founders", "identity", "record")


@pytest.mark.case
@pytest.mark.slow
def keys_and_departure_are_synced(tmp_path: Path) -> None:
    """a power cut brings back neither an old cluster key nor a member that has left"""
    trace = tmp_path / "trace"
    with two_voters() as cluster:
        leader = cluster.start()
        (follower,) = cluster.others(leader)
        follower.kill()
        files = ["cluster.keys", "leaving", "tombstone"]
        follower.inside = tracing(FILE_CALLS, trace, follower.state, *(follower.state / f".{f}.new" for f in files))
        follower.start()
        follower.inside = []
        does(follower, "wait-leader")
        does(follower, "key", "rotate")
        does(follower, "remove", follower.name, "--force", "--yes")
        assert follower.ended() == 77
        assert_replaced_durably(trace, *files)
