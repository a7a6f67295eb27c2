# SPDX-License-Identifier: Apache-2.0
"""A host whose disk was copied, restored from an image or lost must not vote (R2; R23, copies and old images)."""

import shutil
import signal
import time

import pytest

from harness.electctl import does
from harness.hosts import EXPIRING_LEASE, LONG_LEASE, Cluster, loopback
from harness.membership import found
from harness.paths import PROGRAMS
from harness.socket_calls import answer
from harness.waiting import eventually

OLDER_IMAGE = "this host runs on an older image of its disk: "
LONG_LEASE_SECONDS = 10


def clone(original, copy):
    shutil.copytree(original.state, copy.state)
    copy.name = original.name
    copy.write_configuration()


@pytest.mark.case
@pytest.mark.slow
def copy_of_a_follower():
    """once both copies are heard, both end; the leader stays, and the original returns"""
    with Cluster(PROGRAMS, loopback(4), election=LONG_LEASE) as cluster:
        *members, copy = cluster.hosts
        found(*members)
        leader = cluster.agreed(members)
        epoch = leader.page().epoch
        original, bystander = cluster.others(leader, copy)
        # No decree may say that the host is down. The first of the two copies to get it would write it, and the other
        # would then be an older image.
        does(leader, "set", "down-after=10min")
        eventually("the setting arrives", lambda: answer(original)["decree"] == 2)
        original.kill()
        clone(original, copy)
        original.start()
        does(original, "wait-leader")
        # The copy ends at its first greeting, and only the host that it has met knows of it. That must be the leader,
        # because followers have no reason to talk to each other.
        bystander.send(signal.SIGSTOP)
        copy.start()
        assert copy.ended() == 1
        bystander.send(signal.SIGCONT)
        assert original.ended() == 1
        assert f"two copies of {original.name} are running" in original.journal + copy.journal
        assert answer(leader)["epoch"] == epoch
        # The other hosts count neither copy until one has been silent for two leases.
        time.sleep(2.5 * LONG_LEASE_SECONDS)
        original.start()
        assert does(original, "wait-leader") == leader.name


@pytest.mark.case
@pytest.mark.slow
def copy_of_the_leader():
    """both give up, and another host leads"""
    with Cluster(PROGRAMS, loopback(4), election=EXPIRING_LEASE) as cluster:
        *members, copy = cluster.hosts
        found(*members)
        original = cluster.agreed(members)
        epoch = original.page().epoch
        # An idle leader writes nothing, so the copy is complete.
        clone(original, copy)
        copy.start()
        # The copy has written its record at its start, which makes the original an older image.
        assert original.ended() == 1 and OLDER_IMAGE in original.journal
        assert copy.ended() == 1
        others = cluster.others(original, copy)
        assert cluster.agreed(others, above=epoch) in others


@pytest.mark.case
def older_image():
    """the others notice it, and the host renames its files and ends"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        epoch = leader.page().epoch
        host = cluster.others(leader)[0]
        host.kill()
        image = shutil.copytree(host.state, host.directory / "image")
        host.start()
        does(host, "wait-leader")
        for drift in (900, 901, 902):
            does(host, "set", f"drift={drift}")
        host.kill()
        # A follower learns of the last write from a heartbeat, and reports the image only if that heartbeat has arrived
        # before the next handshake.
        renewed = leader.page().valid_until + 300_000_000
        eventually("further heartbeats", lambda: (page := leader.page()) and page.valid_until > renewed)
        shutil.rmtree(host.state)
        image.rename(host.state)
        host.start()
        assert host.ended() == 1
        assert OLDER_IMAGE in host.journal and "its files now end in .lost.1" in host.journal
        witness = next(one for one in cluster.hosts if f"{OLDER_IMAGE}{one.name} knows of write " in host.journal)
        witness.logs(f"{host.name} runs on an older image of its disk: this host knows of its")
        assert answer(leader)["epoch"] == epoch


@pytest.mark.case
def lost_record():
    """the host sets its identity aside, and starts with a new one and without a decree"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        epoch = leader.page().epoch
        host = cluster.others(leader)[0]
        host.kill()
        (host.state / "record").unlink()
        before = len(host.journal)
        host.start_and_wait()
        assert "has lost its memory" in host.journal[before:] and "started: decree=0" in host.journal[before:]
        assert (host.state / "identity.lost.1").exists()
        assert answer(leader)["epoch"] == epoch
