# SPDX-License-Identifier: Apache-2.0
"""`electctl doctor` finds faults of the network, names the host or the firewall rule, and reports nothing
that is not a fault."""

import os

import pytest

from harness.electctl import NOISE, doctor, same
from harness.machine import command, need
from harness.outages import three_hosts
from harness.processes import someone
from harness.waiting import eventually

NOISE |= {"process-expendable"}
# The clusters of the tests have no MaxVoters=.
NOISE |= {"configuration-default"}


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
