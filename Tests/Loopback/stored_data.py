# SPDX-License-Identifier: Apache-2.0
"""Starts today's daemons on the files that an earlier release has stored. That needs no build of the release.

Each archive in `Stored` has the configurations, keys and state of three hosts, and what they then reported. Most also
have the files of a removed host, and a rotated key. An archive lacks what its release could not do, such as a lock.
To add that of a release, run:

    ELECTD_PROGRAMS=DIRECTORY unshare --map-root-user --net .venv/bin/python Tests/Loopback/stored_data.py
"""

import json
import pathlib
import shutil
import subprocess

import pytest

from harness.electctl import does, hand_over
from harness.hosts import Cluster
from harness.paths import PROGRAMS
from harness.setting_up import own_paths, reinstall, run, set_up, start
from harness.waiting import eventually

ARCHIVES = pathlib.Path(__file__).with_name("Stored")
# The state contains the addresses, so the hosts need a network namespace in which these ports are free.
ENDPOINTS = ["127.0.0.1:7401", "127.0.0.1:7402", "127.0.0.1:7403", "127.0.0.1:7404"]
STORED_FIELDS = ("name", "identity", "role", "addresses", "labels", "priority", "drained")


def empty_hosts(cluster):
    for host in cluster.hosts:
        reinstall(host)
        host.inside = own_paths(host)
    return cluster.hosts


def facts(host):
    members = json.loads(does(host, "members", "--json"))["members"]
    return {
        "cluster": host.status()["cluster_id"],
        "members": [{field: member[field] for field in STORED_FIELDS} for member in members],
        "settings": json.loads(does(host, "settings", "--json")),
        "history": [json.loads(line) for line in does(host, "history", "--json", "--count", "100").splitlines()],
    }


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.usefixtures("own_namespaces")
@pytest.mark.parametrize("archive", sorted(ARCHIVES.iterdir()), ids=lambda path: path.name)
def stored_data_opens_whole(archive):
    """the members, settings, history, keys, lock and token of a cluster are all there, and it takes further changes"""
    with Cluster(PROGRAMS, ENDPOINTS) as cluster:
        *members, removed = empty_hosts(cluster)
        first, second, _ = members
        subprocess.run(["tar", "--no-same-owner", "-xf", archive, "-C", cluster.directory], check=True)
        recorded = json.loads((cluster.directory / "recorded.json").read_text())
        for host in members:
            start(host)
        cluster.agreed(members, above=recorded["epoch"] - 1)
        for host in members:
            then = recorded[host.name]
            now = facts(host)
            assert (now["cluster"], now["members"]) == (then["cluster"], then["members"])
            # A later release may report further keys.
            assert now["settings"].items() >= then["settings"].items()
            for index, entry in enumerate(then["history"]):
                assert now["history"][index].items() >= entry.items()
            assert "without_new_key" not in host.status()
        if removed.configuration.exists():
            removed.start()
            assert removed.ended() == 77, removed.journal
        if "token" in recorded:
            run(second, "join", recorded["token"])
        if recorded.get("is_locked", True):
            does(second, "lock", "reboot", "--no-wait", status=3)
            does(first, "unlock", "reboot")
        does(second, "lock", "reboot")
        if "retired_key" in recorded:
            key_file(first).write_text(recorded["retired_key"])
            assert "this is the old cluster key" in does(first, "key", "rotate", status=5)


def key_file(host):
    return host.directory / "cluster.key"


def rotate_key(first, *others):
    """Returns the key that is retired."""
    old = key_file(first).read_text()
    does(first, "key", "rotate", str(key_file(first)))
    for host in others:
        shutil.copy(key_file(first), key_file(host))
        does(host, "key", "rotate", str(key_file(host)))
    eventually("the rotation ends", lambda: not any("without_new_key" in host.status() for host in (first, *others)))
    return old


def record():
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with Cluster(PROGRAMS, ENDPOINTS) as cluster:
        *members, removed = empty_hosts(cluster)
        first, second, third = members
        token = set_up(first, "create stored").stdout
        set_up(second, "join", token)
        set_up(third, "join --witness", token)
        set_up(removed, "join --observer", token)
        does(first, "remove", removed.name)
        removed.ended()
        recorded = {"retired_key": rotate_key(*members)}
        recorded["token"] = run(first, "token").stdout
        does(first, "set", "n2", "priority=200", "label=rack=7")
        does(first, "set", "admission=approve", "down-after=1min")
        does(first, "lock", "reboot")
        hand_over(first, second)
        does(first, "drain", "--force", "--yes")
        eventually("all hosts agree", lambda: len({host.status()["decree"] for host in members}) == 1)
        recorded["epoch"] = second.status()["epoch"]
        for host in members:
            recorded[host.name] = facts(host)
        archive = ARCHIVES / f"{first.status()['version']}.tar.gz"
        for host in members:
            host.kill()
        (cluster.directory / "recorded.json").write_text(json.dumps(recorded, indent=1))
        options = ["--exclude=run", "--exclude=journal", "-C", cluster.directory]
        subprocess.run(["tar", "-czf", archive, *options, "."], check=True)


if __name__ == "__main__":
    record()
