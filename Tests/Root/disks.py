# SPDX-License-Identifier: Apache-2.0
"""Full, read-only and failing disks: the daemon keeps every promise that it has made, makes none that it
cannot keep, and reports the error."""

import contextlib
import signal
import subprocess

import pytest

from harness.electctl import does, findings, hand_over
from harness.hosts import Cluster, Host, free_ports
from harness.injection import injecting
from harness.machine import Disk, command, fill, memory_disk
from harness.paths import PROGRAMS
from harness.waiting import PATIENCE, eventually

MEBIBYTES = {"ext4": 16, "btrfs": 128}


@contextlib.contextmanager
def three_disks(kind="ext4"):
    """A cluster in which each host has its own disk, before `electctl init`."""
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(Cluster(PROGRAMS))
        for host in cluster.hosts:
            host.disk = stack.enter_context(Disk(host.directory / "disk", MEBIBYTES[kind], kind))
            host.state = host.disk.path / "state"
            host.write_configuration()
        # The daemons have to end before their disks are removed.
        stack.callback(lambda: [host.kill() for host in cluster.hosts])
        yield cluster


def says(host, *sentences):
    """Waits for the daemon's end, and checks its exit status and these parts of its journal."""
    status = host.ended()
    assert status == 1, f"{host.name} exits with {status}, after: {host.journal[-300:]}"
    for sentence in sentences:
        assert sentence in host.journal, f"{host.name} does not say {sentence!r}: {host.journal[-300:]}"


@pytest.mark.case
def full_disk_at_init():
    """`electctl init` reports a full disk and leaves no incomplete files behind"""
    with Cluster(PROGRAMS) as cluster:
        host = cluster.hosts[0]
        host.state = host.directory / "disk" / "state"
        host.write_configuration()
        with memory_disk(host.directory / "disk", size=8192):
            code, text = host.init(cluster.members)
            assert code == 1 and "No space left on device" in text, f"electctl init exits with {code}: {text}"
            assert not (host.state / "identity").exists(), "an identity without a record was left behind"
            host.electctl("key", "generate", str(cluster.directory / "cluster.key"), ask=False)
            host.start()
            says(host)


@pytest.mark.case
def full_disk_at_key():
    """`electctl key generate` on a full disk leaves no file behind, so the next attempt succeeds"""
    with Cluster(PROGRAMS) as cluster:
        host = cluster.hosts[0]
        disk, key = host.directory / "disk", host.directory / "disk" / "cluster.key"
        host.write_configuration()
        with memory_disk(disk, size=4096):
            fill(disk)
            code, text = host.electctl("key", "generate", str(key), ask=False)
            assert code == 1 and "No space left on device" in text and not key.exists(), (
                f"electctl key generate exits with {code}: {text}"
            )
            (disk / "ballast").unlink()
            code, text = host.electctl("key", "generate", str(key), ask=False)
            assert code == 0, f"electctl key generate exits with {code}: {text}"


@pytest.mark.case
def full_disk_at_start():
    """a daemon that cannot create its state on a full disk reports the error and exits"""
    with Cluster(PROGRAMS) as cluster:
        cluster.prepare()
        host = cluster.hosts[0]
        host.state = host.directory / "disk" / "state"
        host.write_configuration()
        with memory_disk(host.directory / "disk", size=8192):
            host.start()
            says(host, "No space left on device")


def fill_completely(disk: Disk) -> None:
    """Fills a disk in rounds, because a sync frees the space that was only reserved."""
    for _ in range(3):
        fill(disk.path)
        command("sync", "--file-system", str(disk.path))
    # The ballast may need two blocks to grow, where a new file needs only one.
    with contextlib.suppress(OSError):
        for number in range(100):
            (disk.path / f"crumb{number}").write_bytes(bytes(4096))


@pytest.mark.case
@pytest.mark.ci
def full_disk_while_running():
    """elections and restarts work on a full ext4 disk, because records are written in place"""
    with three_disks() as cluster:
        leader = cluster.start()
        for host in cluster.hosts:
            fill_completely(host.disk)
        for taker in cluster.others(leader):
            epoch = leader.page().epoch
            hand_over(leader, taker)
            leader = cluster.agreed(above=epoch)
        epoch = leader.page().epoch
        for host in cluster.hosts:
            host.kill()
            host.start()
        cluster.agreed(above=epoch - 1)


@pytest.mark.case
def full_btrfs_disk() -> None:
    """a voter whose full Btrfs disk cannot take a vote says so and ends, and follows again once there is space"""
    with three_disks("btrfs") as cluster:
        leader = cluster.start()
        victim, taker = cluster.others(leader)
        epoch = leader.page().epoch
        fill_completely(victim.disk)
        hand_over(leader, taker)
        says(victim, "No space left on device", "cannot write the record")
        victim.start()
        says(victim, "free some space on that disk")
        (victim.disk.path / "ballast").unlink()
        command("btrfs", "filesystem", "sync", str(victim.disk.path))
        victim.start()
        assert cluster.agreed(above=epoch) is taker


@pytest.mark.case
def key_rotation_on_a_full_disk() -> None:
    """a host that cannot store a rotation of the cluster key still restarts, and stores it once there is space"""
    with three_disks() as cluster:
        leader = cluster.start()
        host = cluster.others(leader)[0]
        fill_completely(host.disk)
        # The hosts share one key file, so the others find the new key there.
        for member in [leader, *cluster.others(leader)]:
            does(member, "key", "rotate")
        eventually("the rotation ends", lambda: not any(one.status().get("without_new_key") for one in cluster.hosts))
        eventually("the write fails", lambda: "cannot store the cluster keys" in host.journal)
        keys = host.state / "cluster.keys"
        before = keys.read_bytes()
        host.send(signal.SIGUSR1)
        assert host.ended() == 0
        host.start()
        does(host, "wait-ready")
        (host.disk.path / "ballast").unlink()
        eventually("the keys are stored", lambda: keys.read_bytes() != before)


def has_checksums(host: Host) -> bool:
    return "C" not in command("lsattr", str(host.state / "record")).split()[0]


def remove_checksums(host: Host) -> None:
    """Gives the record a new file without copy-on-write, as release 0.10.0 has stored it."""
    record = host.state / "record"
    contents = record.read_bytes()
    record.unlink()
    record.touch(mode=0o600)
    command("chattr", "+C", str(record))
    record.write_bytes(contents)
    command("sync", "--file-system", str(record))
    assert not has_checksums(host)


@contextlib.contextmanager
def alone_on_btrfs():
    """A cluster of one host, before `electctl create`."""
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(Cluster(PROGRAMS, [f"127.0.0.1:{free_ports(1)[0]}"]))
        (host,) = cluster.hosts
        host.disk = stack.enter_context(Disk(host.directory / "disk", MEBIBYTES["btrfs"], "btrfs"))
        stack.callback(host.kill)
        host.state = host.disk.path / "state"
        host.write_configuration()
        yield cluster, host


def restart(host: Host) -> None:
    host.kill()
    host.start()
    does(host, "wait-leader")


@pytest.mark.case
@pytest.mark.ci
def record_on_btrfs_is_converted() -> None:
    """a start gives checksums to a record that lacks them, and a crash at any step loses nothing"""
    with alone_on_btrfs() as (cluster, host):
        cluster.prepare()
        assert has_checksums(host), "create has made a record without checksums"
        restart(host)
        daemon = [host.programs / "electd", "--config", host.configuration]
        new = host.state / ".record.new"
        steps = [("ioctl", new), ("pwrite64", new), ("fdatasync", new), ("/^rename", None), ("fsync", host.state)]
        for number, (call, path) in enumerate(steps):
            does(host, "set", host.name, f"label=step={number}")
            host.kill()
            remove_checksums(host)
            killed = subprocess.run([*injecting(f"{call}:signal=KILL", path), *daemon], timeout=PATIENCE)
            assert killed.returncode == -signal.SIGKILL and has_checksums(host) == (call == "fsync"), call
            restart(host)
            assert host.status()["leader_labels"] == {"step": str(number)} and has_checksums(host), call
            assert not new.exists(), call

        host.kill()
        again = subprocess.run([*injecting("fsync:signal=KILL", host.state), *daemon], timeout=PATIENCE)
        assert again.returncode == -signal.SIGKILL, "a start relies on a rename that may not be durable"


@pytest.mark.case
def full_disk_postpones_the_conversion() -> None:
    """on a full disk, electd warns and goes on with the old file, and the next start with space converts it"""
    with alone_on_btrfs() as (cluster, host):
        cluster.prepare()
        remove_checksums(host)
        fill_completely(host.disk)
        restart(host)
        does(host, "set", host.name, "label=disk=full")
        assert "cannot turn on the file system's checksums" in host.journal
        assert not has_checksums(host) and not (host.state / ".record.new").exists()
        (host.disk.path / "ballast").unlink()
        command("btrfs", "filesystem", "sync", str(host.disk.path))
        restart(host)
        assert has_checksums(host) and host.status()["leader_labels"] == {"disk": "full"}


@pytest.mark.case
@pytest.mark.parametrize("source", ["directory", "mount"])
def imposed_flag_is_left_alone(source: str) -> None:
    """where a new file would lack checksums too, a start keeps the record's file, and gives no warning"""
    with alone_on_btrfs() as (cluster, host):
        if source == "directory":
            command("chattr", "+C", str(host.disk.path))
        else:
            command("mount", "-o", "remount,nodatacow", str(host.disk.path))
        cluster.prepare()
        inode = (host.state / "record").stat().st_ino
        restart(host)
        assert not has_checksums(host) and (host.state / "record").stat().st_ino == inode
        assert "checksums" not in host.journal and not (host.state / ".record.new").exists()


@pytest.mark.case
@pytest.mark.ci
def full_runtime_directory():
    """if the status files cannot be written, the daemon warns once, the status says so, and the socket works"""
    with Cluster(PROGRAMS) as cluster, contextlib.ExitStack() as stack:
        for host in cluster.hosts:
            stack.enter_context(memory_disk(host.runtime, size=1 << 16))
        stack.callback(lambda: [host.kill() for host in cluster.hosts])
        leader = cluster.start()
        epoch = leader.page().epoch
        for host in cluster.hosts:
            fill(host.runtime)
        hand_over(leader, cluster.others(leader)[0])
        cluster.agreed(above=epoch)
        for host in cluster.hosts:
            warning = "cannot write the status files"
            # A daemon that was just replacing a file has freed the room of the old one.
            eventually(f"the warning of {host.name}", lambda: fill(host.runtime) or warning in host.journal)
            assert host.journal.count(warning) <= 1, f"{host.name} repeats the warning"
            assert f"{host.name} cannot write to {host.runtime}: No space left" in does(host, "status")
        assert "runtime-unwritable" in findings(leader)
        assert "the full /run" in does(leader, "ok-to-stop", status=3), "ok-to-stop counts on a host that cannot lead"
        command("mount", "-o", "remount,size=1m", str(leader.runtime))
        eventually("the problem ends with its cause", lambda: "cannot write" not in does(leader, "status"))


@pytest.mark.case
def read_only_disk_at_start():
    """a daemon on a read-only disk reports the error and exits, and it follows once the disk is writable"""
    with three_disks() as cluster:
        leader = cluster.start()
        epoch = leader.page().epoch
        host = cluster.others(leader)[0]
        host.kill()
        host.disk.make_read_only()
        host.start()
        says(host, "Read-only file system")
        host.disk.make_writable()
        host.start()
        assert cluster.agreed() is leader and host.page().epoch == epoch, "the leader has changed"


@pytest.mark.case
def read_only_disk_of_the_leader():
    """a leader whose file system turns read-only reports a failed disk and ends"""
    with three_disks() as cluster:
        leader = cluster.start()
        epoch = leader.page().epoch
        taker = cluster.others(leader)[0]
        leader.disk.turn_read_only()
        hand_over(leader, taker, allowed=(0, 4, 69))
        says(leader, "Read-only file system", "cannot write the record")
        found = cluster.agreed(cluster.others(leader), above=epoch)
        epoch = found.page().epoch
        # Until the disk is repaired, the daemon does not start, and the others are not affected.
        leader.start()
        says(leader, "Read-only file system")
        leader.disk.repaired()
        leader.start()
        assert cluster.agreed() is found and leader.page().epoch == epoch, (
            f"the return of {leader.name} has changed the leader"
        )


@pytest.mark.case
@pytest.mark.parametrize(
    ("fault", "role"),
    [pytest.param("read-only", "follower", marks=pytest.mark.ci), ("read-only", "leader"), ("hung", "leader")],
)
def broken_disk_shows_unasked(fault: str, role: str) -> None:
    """every host reports a voter's broken disk within about a minute, and neither a daemon nor the leader changes"""
    with three_disks() as cluster, contextlib.ExitStack() as stack:
        leader = cluster.start()
        epoch = leader.page().epoch
        victim = leader if role == "leader" else cluster.others(leader)[0]
        eventually("two equal copies of the record", lambda: len(set(copies(victim))) == 1)
        if fault == "hung":
            stack.enter_context(victim.disk.hanging())
        else:
            victim.disk.turn_read_only()
        report = f"{victim.name} cannot store its state"
        eventually("the report", lambda: all(report in host.journal for host in cluster.hosts), within=65)
        for host in cluster.hosts:
            said = does(host, "status")
            assert report in said and "no other host may fail" in said and "1 host may fail" not in said, said
            metrics = does(host, "metrics")
            assert "\nelectd_voters_reachable 2\n" in metrics and "\nelectd_members_unwritable 1\n" in metrics
        witness = cluster.others(victim)[0]
        assert "state-unwritable" in findings(witness)
        does(witness, "ok-to-stop", status=3)
        assert ("hung" if fault == "hung" else "Read-only file system") in victim.status()["state_error"]
        assert all(host.process.poll() is None and host.journal.count(report) == 1 for host in cluster.hosts)
        assert cluster.agreed() is leader and leader.page().epoch == epoch, "the leader has changed"
        if fault == "hung":
            stack.close()
            eventually("the report ends", lambda: all("unwritable" not in host.status() for host in cluster.hosts))


@pytest.mark.case
def hanging_disk_of_the_leader():
    """a leader renews its lease while its disk hangs, because heartbeats do not wait for the disk"""
    with three_disks() as cluster:
        leader = cluster.start()
        page = leader.page()
        later = page.valid_until + 2_000_000_000

        def renewed():
            now = leader.page()
            return now and now.leads(now.seen_at) and now.written_at > later

        with leader.disk.hanging():
            eventually(f"{leader.name} still leads 2 s later", renewed)
        hand_over(leader, cluster.others(leader)[0])
        assert cluster.agreed(above=page.epoch) is not leader and leader.page().epoch == page.epoch + 1, (
            "the leader has changed in between"
        )


@pytest.mark.case
def hanging_disk_of_a_follower():
    """the others elect without a follower whose disk hangs, and it follows once the disk works again"""
    with three_disks() as cluster:
        leader = cluster.start()
        victim, taker = cluster.others(leader)
        epoch = leader.page().epoch
        with victim.disk.hanging():
            hand_over(leader, taker)
            cluster.agreed(cluster.others(victim), above=epoch)
        cluster.agreed(above=epoch)


@pytest.mark.case
def dying_disk_of_a_follower():
    """a follower whose disk fails reports the error and exits, and it follows once the disk is repaired"""
    with three_disks() as cluster:
        leader = cluster.start()
        victim, taker = cluster.others(leader)
        loses_its_disk(cluster, victim, leader, taker)


@pytest.mark.case
@pytest.mark.ci
def dying_disk_of_the_leader():
    """a leader whose disk fails reports the error and exits when it hands over, and another host leads"""
    with three_disks() as cluster:
        leader = cluster.start()
        loses_its_disk(cluster, leader, leader, cluster.others(leader)[0])


def loses_its_disk(cluster, victim, leader, taker):
    epoch = leader.page().epoch
    before = victim.status()
    victim.disk.die()
    # A leader may end before it knows the result of the transfer: then the exit status is 4, or 69 if it
    # did not answer.
    hand_over(leader, taker, allowed=(0, 4, 69) if victim is leader else (0,))
    says(victim, "cannot write the record")
    found = cluster.agreed(cluster.others(victim), above=epoch)
    epoch = found.page().epoch
    victim.disk.repaired()
    victim.start()
    assert cluster.agreed() is found and victim.page().epoch == epoch, (
        f"the return of {victim.name} has changed the leader"
    )
    after = victim.status()
    assert after["cluster_id"] == before["cluster_id"] and len(after["members"]) == 3, (
        f"{victim.name} has another cluster or other members than before: {after}"
    )


def copies(host):
    """The headers of the two copies of a host's record, with their numbers and checksums."""
    record = (host.state / "record").read_bytes()
    return record[:72], record[1 << 20 :][:72]


def remembered(host, state):
    """The state that a daemon would load from this directory."""
    code, text = host.electctl("recover", "inspect", str(state), ask=False)
    assert code == 0, f"electctl recover inspect exits with {code}: {text}"
    return text.splitlines()[1].split()[1:]


@pytest.mark.case
@pytest.mark.ci
def failed_sync():
    """after a failed sync, the next start uses the content of the disk, not of the page cache"""
    with Cluster(PROGRAMS) as cluster, contextlib.ExitStack() as stack:
        victim = cluster.hosts[0]
        room = victim.directory / "room"
        stack.enter_context(memory_disk(room, size=24 << 20))
        victim.disk = stack.enter_context(Disk(room / "disk"))
        victim.state = victim.disk.path / "state"
        victim.write_configuration()
        stack.callback(lambda: [host.kill() for host in cluster.hosts])
        leader = cluster.start()
        if leader is victim:
            epoch = leader.page().epoch
            hand_over(leader, cluster.others(leader)[0])
            leader = cluster.agreed(above=epoch)
        # When both copies of the record are the same, the next write replaces the first one.
        eventually("two equal copies of the record", lambda: len(set(copies(victim))) == 1)
        victim.disk.refuse_writes(victim.state / "record", 0)
        # The next election needs a promise or a ballot of this voter, so it has to write its record.
        leader.kill()
        says(victim, "cannot write the record")
        believed = remembered(victim, victim.state)
        with victim.disk.as_after_a_power_cut() as copy:
            true = remembered(victim, copy.path / "state")
        assert believed == true, f"the next start would use {believed}, but the disk has {true}"
        (room / "ballast").unlink()
        victim.start()
        leader.start()
        cluster.agreed()
