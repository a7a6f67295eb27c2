# SPDX-License-Identifier: Apache-2.0
"""`electctl doctor` finds faults of the network, names the host or the firewall rule, and reports nothing
that is not a fault."""

import os

import pytest

from harness.electctl import NOISE, advised, doctor, same
from harness.hosts import Cluster
from harness.machine import Network, command, need
from harness.outages import three_hosts
from harness.paths import PROGRAMS
from harness.processes import someone
from harness.setting_up import blank, run, set_up, start
from harness.waiting import eventually

NOISE |= {"process-expendable"}


def rules(network, index, policy, *lines):
    """Replaces the firewall rules of a host with these."""
    first = f"type filter hook input priority 0; policy {policy};"
    table = ["flush ruleset", "table inet own {", "chain input {", first, *lines, "}", "}", ""]
    given = "\n".join(table)
    command(*network.inside[index], "nft", "-f", "-", given=given)


@pytest.mark.case
@pytest.mark.ci
def firewall_of_this_host():
    """if a rule of this host drops the datagrams, the doctor names the rule and accuses no other host"""
    need("nft")
    with three_hosts() as (network, cluster, leader, index):
        other = cluster.others(leader)[0]
        at = cluster.hosts.index(other)
        same(doctor(other))
        rules(network, at, "accept", "udp dport 7377 drop")
        eventually(f"{other.name} hears no host", lambda: other.status()["role"] == "unsure")
        found = doctor(other)
        same(found, "no-quorum", "way-deaf", "firewall")
        assert found["firewall"].endswith("udp dport 7377 drop"), f"the doctor names {found['firewall']}"
        # Datagrams of peers arrive over another interface than those that a host sends to itself.
        rules(network, at, "drop", 'iif "lo" accept', "udp dport 53 accept")
        found = doctor(other)
        same(found, "no-quorum", "firewall")
        rules(network, at, "accept")
        cluster.agreed()


@pytest.mark.case
@pytest.mark.ci
def firewall_of_a_joining_host():
    """join points to the doctor when it gives up, and the doctor names the rule that drops the members' replies"""
    need("nft")
    with Network(2, 4) as network, Cluster(PROGRAMS, network.endpoints, network.inside) as cluster:
        member, joiner = cluster.hosts
        for host in cluster.hosts:
            blank(host)
        token = set_up(member, "create test").stdout
        rules(network, 1, "drop", 'iif "lo" accept', "tcp dport 22 accept")
        run(joiner, "join", token)
        start(joiner)
        said = run(joiner, "join --timeout 1s", token, status=124).stderr

        blame = "the firewall of this host drops what {} sends to UDP port 7377: policy drop of chain input"
        assert doctor(joiner).get("firewall") == blame.format("every host")
        assert advised(said)[-1] == f"doctor --config {joiner.configuration}", said
        rules(network, 1, "drop", "ip saddr 10.77.1.0/24 accept")
        assert doctor(joiner).get("firewall") == blame.format(network.addresses[0])

        rules(network, 1, "drop", "ip saddr 10.77.0.0/24 accept")
        assert "firewall" not in doctor(joiner)
        run(joiner, "join", token)


@pytest.mark.case
def members_let_in_by_address():
    """the doctor accepts a firewall that allows the members by address or by connection state"""
    need("nft")
    with three_hosts() as (network, cluster, leader, index):
        other = cluster.others(leader)[0]
        at = cluster.hosts.index(other)
        listed = ", ".join(network.addresses)
        for line in (f"ip saddr {{ {listed} }} accept", "ct state established,related accept"):
            rules(network, at, "drop", 'iif "lo" accept', line)
            same(doctor(other))


@pytest.mark.case
def ordinary_user():
    """the doctor reports only real findings to a user who may use the socket but is not root"""
    user = someone()
    with three_hosts() as (_, _, leader, _):
        group = os.stat(leader.socket).st_gid
        who = ["setpriv", f"--reuid={user.pw_uid}", f"--regid={group}", "--clear-groups", "--"]
        # This user cannot read the key and the state, which is intended.
        found = doctor(leader, [*leader.inside, *who])
        same(found, "key-hidden")
        stranger = [*who[:2], f"--regid={user.pw_gid}", *who[3:]]
        file = ["--config", str(leader.configuration)]
        same(doctor(leader, [*leader.inside, *stranger], file), "daemon-forbidden", "key-hidden")
