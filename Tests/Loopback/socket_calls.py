# SPDX-License-Identifier: Apache-2.0
"""The calls of electd-socket(7) and of socket_calls.adoc, with real daemons."""

import json
import socket
import subprocess
import time

import pytest

from harness import pages
from harness.hosts import LONG_LEASE, Cluster, free_ports
from harness.paths import PROGRAMS, ROOT
from harness.waiting import PATIENCE, eventually

PAGE = pages.read("electd-socket.7") + (ROOT / "Tests/Loopback/socket_calls.adoc").read_text()


def first_reply(host, call):
    with socket.socket(socket.AF_UNIX) as connection, connection.makefile("rb") as replies:
        connection.settimeout(PATIENCE)
        connection.connect(str(host.socket))
        connection.sendall(json.dumps(call).encode() + b"\0")
        return json.loads(b"".join(iter(lambda: replies.read(1) or b"\0", b"\0")))


def shape(reply):
    return {**reply, "parameters": {key: type(value) for key, value in reply["parameters"].items()}}


@pytest.mark.case
@pytest.mark.example("electd-socket.7", "printf ", "> ")
def each_call_gets_its_reply():
    """each call of the page, in its order, gets a reply with the keys and types that the page shows"""
    endpoints = [f"127.0.0.1:{port}" for port in free_ports(4)]
    with Cluster(PROGRAMS, endpoints, election=LONG_LEASE, names=["db1", "db2", "db3", "db4"]) as cluster:
        cluster.start()
        host = cluster.hosts[0]
        eventually("db1 leads", lambda: host.electctl("transfer", "--to", "db1", "--wait")[0] == 0)
        line = pages.example("electd-socket.7", "printf ").replace("/run/electd/electd.sock", str(host.socket))
        assert json.loads(subprocess.check_output(line, shell=True))["parameters"]["leader"] == "db1"
        for call, shown in pages.exchanges(PAGE):
            # A change is refused until the members have caught up with the one before.
            reply = eventually(call, lambda: "Refused" not in (one := first_reply(host, call)).get("error", "") and one)
            assert shape(reply) == shape(shown), (call, reply)


@pytest.mark.case
@pytest.mark.example("electd-socket.7", "printf ")
def the_first_example_waits():
    """without a leader, it gets TimedOut, although socat has closed its side of the connection"""
    with Cluster(PROGRAMS) as cluster:
        cluster.prepare()
        host = cluster.hosts[0]
        host.start()
        line = pages.example("electd-socket.7", "printf ").replace("/run/electd/electd.sock", str(host.socket))
        eventually("a timeout", lambda: '"error":"io.electd.TimedOut"' in subprocess.getoutput(line))


@pytest.mark.case
def the_end_outlasts_a_crash():
    """after a crash of electd, a hand-over still waits for the time that KeepHold has allowed"""
    with Cluster(PROGRAMS, [f"127.0.0.1:{port}" for port in free_ports(3)], election="Lease=6s") as cluster:
        cluster.start()
        host, heir, _ = cluster.hosts
        eventually("a leader", lambda: host.electctl("transfer", "--to", host.name, "--wait")[0] == 0)
        sent = time.monotonic()
        end = sent + first_reply(host, {"method": "io.electd.KeepHold"})["parameters"]["end_within_ms"] / 1000
        host.kill()
        host.start()
        eventually("a hand-over", lambda: host.electctl("transfer", "--to", heir.name, "--wait")[0] == 0)
        assert time.monotonic() >= end, f"{end - time.monotonic():.1f} s early"
