# SPDX-License-Identifier: Apache-2.0
"""Starts today's daemons on the files that an earlier release has stored. That needs no build of the release.

Each archive in `Stored` has the configurations, keys and state of three hosts, and what they then reported.
To add that of a release, run:

    ELECTD_PROGRAMS=DIRECTORY unshare --map-root-user --net .venv/bin/python Tests/Loopback/stored_data.py
"""

import json
import pathlib
import subprocess

import pytest

from harness.electctl import does, hand_over
from harness.hosts import Cluster
from harness.paths import PROGRAMS
from harness.setting_up import own_paths, reinstall, run, set_up, start
from harness.waiting import eventually

ARCHIVES = pathlib.Path(__file__).with_name("Stored")
# The state contains the addresses, so the hosts need a network namespace in which these ports are free.
ENDPOINTS = ["127.0.0.1:7401", "127.0.0.1:7402", "127.0.0.1:7403"]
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
    """the members, settings, history, lock and token of a cluster are all there, and it takes further changes"""
    with Cluster(PROGRAMS, ENDPOINTS) as cluster:
        first, second, _ = empty_hosts(cluster)
        subprocess.run(["tar", "--no-same-owner", "-xf", archive, "-C", cluster.directory], check=True)
        recorded = json.loads((cluster.directory / "recorded.json").read_text())
        for host in cluster.hosts:
            start(host)
        cluster.agreed(above=recorded["epoch"] - 1)
        for host in cluster.hosts:
            then = recorded[host.name]
            now = facts(host)
            assert (now["cluster"], now["members"]) == (then["cluster"], then["members"])
            # A later release may report further keys.
            assert now["settings"].items() >= then["settings"].items()
            for index, entry in enumerate(then["history"]):
                assert now["history"][index].items() >= entry.items()
        run(second, "join", recorded["token"])
        does(second, "lock", "reboot", "--no-wait", status=3)
        does(first, "unlock", "reboot")
        does(second, "lock", "reboot")


def record():
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with Cluster(PROGRAMS, ENDPOINTS) as cluster:
        first, second, third = empty_hosts(cluster)
        token = set_up(first, "create stored").stdout
        set_up(second, "join", token)
        set_up(third, "join --witness", token)
        does(first, "set", "n2", "priority=200", "label=rack=7")
        does(first, "set", "admission=approve", "down-after=1min")
        does(first, "lock", "reboot")
        hand_over(first, second)
        does(first, "drain", "--force", "--yes")
        eventually("all hosts agree", lambda: len({host.status()["decree"] for host in cluster.hosts}) == 1)
        recorded = {"token": token, "epoch": second.status()["epoch"]}
        for host in cluster.hosts:
            recorded[host.name] = facts(host)
        archive = ARCHIVES / f"{first.status()['version']}.tar.gz"
        for host in cluster.hosts:
            host.kill()
        (cluster.directory / "recorded.json").write_text(json.dumps(recorded, indent=1))
        options = ["--exclude=run", "--exclude=journal", "-C", cluster.directory]
        subprocess.run(["tar", "-czf", archive, *options, "."], check=True)


if __name__ == "__main__":
    record()
