# SPDX-License-Identifier: Apache-2.0
"""A daemon keeps leading despite garbage from the network, callers that never read, and deleted files."""

import contextlib
import json
import re
import signal
import socket

import pytest

from harness.electctl import alone, does
from harness.hosts import LONG_LEASE
from harness.socket_calls import Connection, answer


@pytest.fixture
def host():
    with alone(election=LONG_LEASE) as leader:
        yield leader


def garbage():
    for length in (1, 2, 3, 17, 100, 300, 1200, 1400, 9000):
        for turn in range(20):
            datagram = bytes((place * place + 37 * turn) % 256 for place in range(1, length + 1))
            # Some have a valid version and kind.
            yield bytes([1, turn // 2]) + datagram[2:] if length > 2 and turn < 12 else datagram


@pytest.mark.case
def garbage_is_counted_and_not_answered(host):
    """the last lines of the journal account for each datagram"""
    datagrams = list(garbage())
    address, port = host.endpoint.split(":")
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as stranger:
        for datagram in datagrams:
            stranger.sendto(datagram, (address, int(port)))
            # When the daemon answers this later call, it has read the datagram. Otherwise a slow daemon would lose
            # datagrams to a full receive buffer.
            assert answer(host)["epoch"] == 1
        with pytest.raises(BlockingIOError):
            stranger.recv(2048, socket.MSG_DONTWAIT)
    assert answer(host)["role"] == "leader"
    host.send(signal.SIGTERM)
    assert host.ended() == 0
    counts = re.search("dropped in this run: (.*)", host.journal)[1]
    assert sum(map(int, re.findall(r"=(\d+)", counts))) == len(datagrams), counts


@pytest.mark.case
def callers_that_never_read_delay_nobody(host):
    """and one that starts to read later gets whole replies"""
    with contextlib.ExitStack() as stack:
        *callers, watcher = (stack.enter_context(Connection(host)) for _ in range(9))
        for caller in callers:
            caller.sendall(b'{"method":"io.electd.GetStatus"}\0' * 500)
        watcher.sendall(b'{"method":"io.electd.Watch","more":true}\0')
        for _ in range(100):
            assert answer(host)["epoch"] == 1
        received = b""
        while received.count(b"\0") < 20:
            more = callers[0].recv(65536)
            assert more, "the daemon has closed the connection"
            received += more
        for reply in received.split(b"\0")[:20]:
            assert json.loads(reply)["parameters"]["status"]["self"] == "n1"


@pytest.mark.case
def deleted_files_are_reported(host):
    """the journal says what to do about each, and a restart brings them back"""
    page, epoch = host.runtime / "lease", host.page().epoch
    host.socket.unlink()
    page.unlink()
    kept = host.state.rename(host.directory / "kept")
    host.logs(f"{page} is gone: programs of this host cannot see who leads; restart electd")
    host.logs(f"{host.socket} is gone: programs of this host cannot ask electd; restart it")
    host.logs(f"n1 cannot store its state ({host.state}/record is gone)")
    kept.rename(host.state)
    host.send(signal.SIGUSR1)
    assert host.ended() == 0
    host.start()
    assert does(host, "wait-leader") == "n1" and host.page().epoch >= epoch
