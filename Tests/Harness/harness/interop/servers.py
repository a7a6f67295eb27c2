# SPDX-License-Identifier: Apache-2.0
"""Servers of other projects, and electd-http. The files of each are in the directory of the test."""

import contextlib
import http.client
import os
import pathlib
import re
import resource
import socket
import subprocess

from harness.hosts import Cluster
from harness.paths import ROOT
from harness.waiting import eventually

SERVERS = pathlib.Path(os.environ["SERVERS"])
# Runs a program as a container does: as process 1, and in a time namespace with the host's offsets.
CONTAINER = ["unshare", *(["-r"] if os.geteuid() else []), "--time", "--pid", "--mount-proc", "--kill-child"]

resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)


def free_port():
    with socket.socket() as one:
        one.bind(("127.0.0.1", 0))
        return one.getsockname()[1]


@contextlib.contextmanager
def running(*command, log, **options):
    """A process that ends with the block. Its output is appended to the file `log`."""
    with open(log, "ab") as output:
        process = subprocess.Popen(
            [str(word) for word in command],
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            **options,
        )
    try:
        yield process
    finally:
        process.terminate()
        try:
            process.wait(10)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()


def ask(port, path, method="GET", timeout=10, headers=None):
    """Status, headers and body of a response; None if no server answers."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)
    try:
        connection.request(method, path, headers=headers or {})
        response = connection.getresponse()
        return response.status, response.headers, response.read().decode()
    except (ConnectionError, http.client.HTTPException, socket.timeout):
        return None
    finally:
        connection.close()


class Site:
    """Three hosts, each with an electd-http."""

    def __init__(self, election="Lease=2s", names=None):
        programs = os.environ["ELECTD_PROGRAMS"]
        self.cluster = Cluster(programs, election=election, names=names)
        self.ports = {host.name: free_port() for host in self.cluster.hosts}
        self.servers = {}
        self._stack = contextlib.ExitStack()

    def __enter__(self):
        self._stack.enter_context(self.cluster)
        try:
            self.leader = self.cluster.start()
            for host in self.cluster.hosts:
                self.serve(host)
        except BaseException:
            self._stack.close()
            raise
        return self

    def __exit__(self, *_):
        self._stack.close()

    def serve(self, host, *options, inside=()):
        """Starts the electd-http of a host, in place of the one that runs."""
        self.stop_serving(host)
        address = f"127.0.0.1:{self.port(host)}"
        command = [*inside, os.environ["ELECTD_HTTP"], "--listen", address, "--socket", host.socket, *options]
        log = host.directory / "http.log"
        self.servers[host] = self._stack.enter_context(running(*command, log=log))
        eventually(f"electd-http of {host.name}", lambda: ask(self.port(host), "/livez"))

    def stop_serving(self, host):
        if server := self.servers.pop(host, None):
            server.kill()
            server.wait()
            eventually("the end of electd-http", lambda: not self.ask(host, "/"))

    def port(self, host):
        return self.ports[host.name]

    def ask(self, host, path, method="GET", **headers):
        return ask(self.port(host), path, method, headers=headers)


def table(name):
    """The rows of a table in electd-http(8), each with its paths."""
    page = (ROOT / "man" / "electd-http.8.adoc").read_text()
    rows = re.search(rf"// begin {name}\n(.*)// end {name}", page, re.S).group(1)
    return [(row.split("|")[1].split(), row) for row in rows.splitlines() if row.startswith("|/")]


@contextlib.contextmanager
def response(port, request):
    """Sends a request line. Gives the head of the response in lower case, and a file with the rest."""
    with socket.create_connection(("127.0.0.1", port), 30) as one, one.makefile("rb") as lines:
        one.sendall(f"{request}\r\n\r\n".encode())
        head = b""
        while (line := lines.readline()).strip():
            head += line
        yield head.decode().lower(), lines
