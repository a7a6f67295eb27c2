# SPDX-License-Identifier: Apache-2.0
"""Calls the socket of a `Host` directly, without a client library."""

import json
import socket

from harness.waiting import PATIENCE


def status(host):
    return call(host, "GetStatus")["parameters"]["status"]


def answer(host):
    """What this host says about the leader."""
    return call(host, "GetLeader")["parameters"]


def names(host):
    return [member["name"] for member in status(host)["members"]]


class Connection(socket.socket):
    """A connection to the daemon of a host. Every failure is an OSError."""

    def __init__(self, host, timeout=PATIENCE):
        super().__init__(socket.AF_UNIX)
        self.settimeout(timeout)
        try:
            self.connect(str(host.socket))
        except OSError:
            self.close()
            raise

    def ask(self, method, **parameters):
        self.sendall(json.dumps({"method": f"io.electd.{method}", "parameters": parameters}).encode() + b"\0")

    def reply(self):
        received = b""
        while not received.endswith(b"\0"):
            more = self.recv(65536)
            if not more:
                raise ConnectionResetError("the daemon has closed the connection")
            received += more
        return json.loads(received[:-1])


def call(host, method, timeout=PATIENCE, **parameters):
    with Connection(host, timeout) as connection:
        connection.ask(method, **parameters)
        return connection.reply()
