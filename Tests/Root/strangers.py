# SPDX-License-Identifier: Apache-2.0
"""Datagrams from senders without the cluster key, and programs that misuse the socket."""

import contextlib
import os
import socket
import statistics
import subprocess
import sys
import time

import pytest

from harness.hosts import Cluster
from harness.membership import leads_on
from harness.paths import PROGRAMS
from harness.processes import resident
from harness.waiting import eventually

RATE = 100_000

# Sends `rate` datagrams a second for ten seconds, and prints how many it has sent. They differ in length and
# kind. Most have two valid first bytes, and so reach the checks after those.
FLOOD = """
import os, random, socket, sys, time
port, rate = int(sys.argv[1]), int(sys.argv[2])
random.seed(1)
garbage = [
    bytes([random.choice([1, 1, 1, random.randrange(256)]), random.randrange(7)])
    + random.randbytes(random.choice([0, 10, 150, 186, 186, 500, 1198, 1400]))
    for _ in range(1000)
]
# A handshake under another key comes first, because any other warning would delay that one by a minute.
garbage[0] = bytes([1, 1]) + random.randbytes(186)
out = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
out.connect(("127.0.0.1", port))
began, sent = time.monotonic(), 0
while (passed := time.monotonic() - began) < 10:
    while sent < passed * rate:
        for one in garbage[sent % 1000 : sent % 1000 + 50]:
            try:
                out.send(one)
            except OSError:
                pass
        sent += 50
    time.sleep(0.0002)
print(sent)
"""


@pytest.mark.case
def garbage_datagrams():
    """a leader renews its lease in time while it gets 100,000 datagrams a second without the cluster key"""
    with Cluster(PROGRAMS, election="Lease=1s\nHeartbeat=200ms") as cluster:
        leader = cluster.start()
        epoch = leader.page().epoch
        port = leader.endpoint.rsplit(":", 1)[1]
        words = [sys.executable, "-c", FLOOD, port, str(RATE)]
        gaps, last = [], leader.page().written_at
        with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as flood:
            while flood.poll() is None:
                page = leader.page()
                if page and page.written_at != last:
                    gaps.append((page.written_at - last) / 1e6)
                    last = page.written_at
                time.sleep(0.001)
            sent = int(flood.stdout.read())
        leads_on(leader, epoch)
        usual = statistics.median(gaps)
        print(
            f"{sent // 10} datagrams a second; {usual:.0f} ms between two renewals, {max(gaps):.0f} ms at most"
        )
        # With a lease of a second, a heartbeat is due every 164 ms.
        assert usual <= 246, "the heartbeats are late"
        assert "other cluster key" in leader.journal, (
            f"{leader.name} does not say that datagrams were dropped"
        )
        if sent < 9 * RATE:
            pytest.skip(f"this machine has sent only {sent} datagrams in ten seconds")


class Program:
    """A program that is connected to the socket of a host."""

    def __init__(self, host):
        self._socket = socket.socket(socket.AF_UNIX)
        self._socket.settimeout(20)
        self._socket.connect(str(host.socket))

    def pour(self, chunk, count):
        """Sends the same bytes again and again until `count` or an error; returns how many were accepted."""
        taken = 0
        with contextlib.suppress(ConnectionError, TimeoutError):
            while taken < count:
                taken += self._socket.send(chunk)
        return taken

    def refusal(self):
        """Everything that the daemon sends until it closes the connection."""
        reply = b""
        with contextlib.suppress(ConnectionError):
            while more := self._socket.recv(65_536):
                reply += more
        return reply

    def stuff(self, call):
        """Sends calls without reading the replies, until the buffers are full."""
        self._socket.setblocking(False)
        with contextlib.suppress(BlockingIOError, ConnectionError):
            while True:
                self._socket.send(call * 100)


@pytest.mark.case
@pytest.mark.ci
def programs_that_misbehave():
    """programs that send calls without end or never read are disconnected, and cost the daemon little memory"""
    with Cluster(PROGRAMS) as cluster:
        leader = cluster.start()
        epoch, before = leader.page().epoch, resident(leader.process.pid)
        slow = Program(leader)
        slow.pour(b"{", 1)

        taken = (endless := Program(leader)).pour(b"x" * 65_536, 1 << 30)
        assert taken <= 1 << 20, f"the daemon has accepted {taken} bytes of one call"
        endless = Program(leader)
        endless.pour(b"{" + b" " * 65_535, 1 << 30)
        for deep in (60_000, 100_000):
            nested = Program(leader)
            nested.pour(b'{"method":' + b"[" * deep + b"\0", 1)
            assert b"io.electd.Malformed" in nested.refusal(), f"a call with {deep} levels of nesting is not refused"

        deaf = [Program(leader) for _ in range(60)]
        for number, one in enumerate(deaf):
            name = ("GetStatus", "GetHistory", "Watch")[number % 3]
            one.stuff(b'{"method":"io.electd.%s","more":true}\0' % name.encode())
        leads_on(leader, epoch)
        more = resident(leader.process.pid) - before
        print(f"{more >> 10} KiB more than before")
        assert more <= 32 << 20, f"the daemon has {more >> 20} MiB more than before"
        assert b"was incomplete after 10s" in slow.refusal(), "an incomplete call is not refused"
        connections = lambda: len(os.listdir(f"/proc/{leader.process.pid}/fd")) < 40
        eventually("the end of the connections of programs that never read", connections)
        leads_on(leader, epoch)
