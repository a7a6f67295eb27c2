# SPDX-License-Identifier: Apache-2.0
"""`electctl init` applies the cluster's limits to the initial members."""

import pytest

from harness.hosts import Cluster
from harness.paths import PROGRAMS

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
