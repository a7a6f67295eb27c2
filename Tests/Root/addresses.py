# SPDX-License-Identifier: Apache-2.0
"""`electctl hold-address` does no harm to the host's addresses and routes, or to those of clients."""

import contextlib

import pytest

from harness.electctl import alone, does, findings, hears, result, started
from harness.hosts import Cluster
from harness.machine import Network, command
from harness.paths import PROGRAMS
from harness.processes import unshared
from harness.waiting import eventually


@pytest.mark.case
@pytest.mark.ci
def address_of_the_host():
    """a permanent or leased address is refused and stays, and the doctor names it on a follower"""
    with Network(2, 4) as network, Cluster(PROGRAMS, network.endpoints, network.inside, "Lease=2s") as cluster:
        leader = cluster.start()
        follower = cluster.others(leader)[0]
        wants = "/run/systemd/system/electd-leader.target.wants"
        enable = f"mount -t tmpfs none /run && mkdir -p {wants} && touch {wants}/electd-address@10.9.0.1-24.service"
        enabled = [*follower.inside, *unshared("--mount", setup=enable)]
        assert "address-floating" not in findings(follower, inside=enabled), "an absent address is reported"
        words = ["hold-address", "--interface", "eth0", "10.9.0.1/24"]
        for host, life in ((follower, "forever"), (leader, "600")):
            ip = [*host.inside, "ip", "address"]
            command(*ip, "add", "10.9.0.1/24", "dev", "eth0", "valid_lft", life, "preferred_lft", life)
            assert "electd did not add it" in does(host, *words, status=78), "another refusal"
            does(host, *words, "--remove")
            assert "10.9.0.1/24" in command(*ip), "the address is gone"
        assert "address-floating" in findings(follower, inside=enabled), "the address is not reported"


@pytest.mark.case
def two_addresses_share_a_route():
    """a second floating address keeps its route when the first is removed, and a leftover can be removed"""
    with Network(1, 4) as network, alone() as host:
        inside = network.inside[0]
        for version, net, length in (("-4", "10.9.0.", 24), ("-6", "fd09::", 64)):
            words = [["hold-address", "--interface", "eth0", f"{net}{last}/{length}"] for last in (1, 2)]
            with contextlib.ExitStack() as stack:
                holders = []
                for one in words:
                    holders.append(stack.enter_context(started(host, *one, inside=inside)))
                    hears(holders[-1], b"is on eth0")
                holders[0].terminate()
                result(holders[0])
                assert f"{net}2/{length}" in command(*inside, "ip", "address"), "the second address is gone"
                assert "dev eth0" in command(*inside, "ip", version, "route", "get", f"{net}9"), "no route"
            does(host, *words[1], "--remove", inside=inside)
            assert net not in command(*inside, "ip", "address"), "the leftover stays"


@pytest.mark.case
def router_stays_a_router():
    """the kernel of a client takes the announcing host for a router exactly if that host forwards"""
    with Network(2, 6) as network, alone() as host:
        router, client = network.inside
        neighbour, old = ["fe80::100", "dev", "eth0"], "02:00:00:00:00:09"

        def entry():
            return command(*client, "ip", "neighbour", "show", *neighbour)

        for forwards in (1, 0):
            command(*router, "sh", "-c", f"echo {forwards} >/proc/sys/net/ipv6/conf/all/forwarding")
            command(*client, "ip", "neighbour", "replace", *neighbour, "lladdr", old, "nud", "stale", "router")
            with started(host, "hold-address", "--interface", "eth0", "fe80::100/64", inside=router):
                eventually("the announcement", lambda: old not in entry())
                assert ("router" in entry()) == bool(forwards), entry()
