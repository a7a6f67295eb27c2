# SPDX-License-Identifier: Apache-2.0
"""`electctl init` applies the cluster's limits to the initial members, and `join` to later ones."""

import subprocess

import pytest

from harness.electctl import does
from harness.hosts import Cluster
from harness.paths import PROGRAMS
from harness.setting_up import new_hosts, refused, run, start

LONG_NAME = ".".join(["a" * 50] * 4)


def addresses(count: int, member: int = 0, host: str = "127.0.0.1") -> str:
    return ",".join(f"{host}:{1024 + 10 * member + number}" for number in range(count))


@pytest.mark.case
@pytest.mark.parametrize(
    ("members", "each", "address", "own", "objection"),
    [
        (200, 8, "127.0.0.1", 8, None),
        (201, 1, "127.0.0.1", 1, "201 members are more than 200"),
        (3, 9, "127.0.0.1", 1, "--member does not fit into a cluster: n1 has 9 addresses"),
        (3, 1, "127.0.0.1", 9, "Address= in [Node] does not fit into a cluster: n1 has 9 addresses"),
        (200, 2, LONG_NAME, 1, "the limit is 64000"),
    ],
    ids=["largest", "members", "addresses", "own-addresses", "bytes"],
)
def init_keeps_the_limits(members: int, each: int, address: str, own: int, objection: str | None) -> None:
    """init refuses a list from which no cluster could form, or of which a part would be dropped, and creates nothing"""
    with Cluster(PROGRAMS) as cluster:
        host = cluster.hosts[0]
        host.configuration.write_text(host.configuration.read_text() + f"[Node]\nAddress={addresses(own)}\n")
        code, text = host.init([f"n{number + 1}={addresses(each, number, address)}" for number in range(members)])
        assert (code, host.state.exists()) == ((2, False) if objection else (0, True)), text
        assert (objection or "start electd on all 200 hosts") in text


@pytest.mark.case
def ninth_address() -> None:
    """join and --check-config refuse a ninth address, but a host that has stored one starts with the first eight"""
    with new_hosts() as (first, second, _):
        token = run(first, "create prod").stdout
        refused(second, f"join --address {addresses(9)}", token, "only 8 addresses", status=2)
        second.configuration.write_text(f"[Node]\nAddress={addresses(9)}\n")
        refused(second, "join", token, "electd.conf:2: Address= has 9 addresses", status=78)

        first.configuration.write_text(first.configuration.read_text() + f"[Node]\nAddress={addresses(9)}\n")
        check = [*first.inside, first.programs / "electd", "--check-config", "--config", first.configuration]
        checked = subprocess.run(check, capture_output=True, text=True, check=False)
        assert checked.returncode == 78 and "Address= has 9 addresses" in checked.stderr, checked
        start(first)
        does(first, "wait-leader")
        assert first.status()["members"][0]["addresses"] == addresses(8).split(",")
        assert "Address= has 9 addresses" in first.journal and "has no effect" not in first.journal
