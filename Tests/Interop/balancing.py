# SPDX-License-Identifier: Apache-2.0
"""A real HAProxy in front of three backends, configured as electd-http(8) says."""

import http.client
import http.server
import threading
import time

import electd
import pytest

from harness.interop.servers import SERVERS, Site, ask, free_port, running
from harness.lease_page import boottime
from harness.pages import example
from harness.waiting import eventually


class Backend(http.server.ThreadingHTTPServer):
    """A server that answers only as the leader. It checks the lease page before each answer."""

    daemon_threads = True
    # How long an answer may be under way, in seconds.
    guard = 0.5

    def __init__(self, host):
        self.host = host
        self._lease = threading.local()
        super().__init__(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def epoch(self):
        """The epoch of this host's lease; None if it does not lead."""
        if not hasattr(self._lease, "page"):
            self._lease.page = electd.Lease(self.host.runtime / "lease")
        return self._lease.page.epoch(guard=self.guard)

    def handle_error(self, *_):
        """Prints nothing: HAProxy closes the connections of a former leader."""


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        epoch = self.server.epoch()
        self.send_response(200 if epoch else 503)
        self.end_headers()
        if epoch:
            self.wfile.write(f"{self.server.host.name} {epoch}".encode())

    def log_message(self, *_):
        pass


def configuration(site, backends, port):
    """The example of the manual page, with the ports of this test."""
    text = example("electd-http.8", "backend leader").replace(" port 7378", "")
    for number, backend in enumerate(backends, 1):
        address, check = backend.server_address[1], site.port(backend.host)
        server = f"127.0.0.1:{address} port {check}"
        text = text.replace(f"10.0.0.{number}:5432", server)
    timeouts = "timeout connect 1s\n    timeout client 10s\n    timeout server 10s"
    return (
        f"defaults\n    mode http\n    {timeouts}\n"
        f"frontend all\n    bind 127.0.0.1:{port}\n    default_backend leader\n{text}"
    )


@pytest.mark.case
@pytest.mark.example("electd-http.8", "backend leader")
def haproxy_follows_the_leader():
    """HAProxy moves traffic to the next leader, and the old one answers nothing after its lease"""
    with Site(election="Lease=2s") as site:
        backends = [Backend(host) for host in site.cluster.hosts]
        port = free_port()
        file = site.cluster.directory / "haproxy.cfg"
        file.write_text(configuration(site, backends, port))
        log = site.cluster.directory / "haproxy.log"
        with running(SERVERS / "usr/sbin/haproxy", "-db", "-f", file, log=log):
            eventually("an answer", lambda: get(port))
            delays = [fail_over(site, port) for _ in range(3)]
        for backend in backends:
            backend.shutdown()
        print(
            "   from the next lease to the next answer: "
            + ", ".join(f"{delay * 1000:.0f} ms" for delay in delays),
            flush=True,
        )


def fail_over(site, port):
    """Kills the leader while a client sends requests. Returns how long HAProxy took to find the next one."""
    old, epoch = site.leader, site.leader.page().epoch
    answers = []
    is_done = threading.Event()

    def client():
        while not is_done.is_set():
            answer = get(port)
            if answer:
                answers.append(answer)
            time.sleep(0.002)

    thread = threading.Thread(target=client)
    thread.start()
    time.sleep(0.5)
    old.kill()
    end = old.page().valid_until
    site.leader = site.cluster.agreed(site.cluster.others(old), above=epoch)
    began = boottime()
    eventually("an answer of the next leader", lambda: any(one[1] > epoch for one in answers))
    is_done.set()
    thread.join()
    late = [one for one in answers if one[1] == epoch and one[2] > end]
    assert not late, f"answers of {old.name} after its lease: {late[:3]}"
    first = next(one for one in answers if one[1] > epoch)
    assert first[0] == site.leader.name, f"{first} is not from {site.leader.name}"
    old.start()
    site.cluster.agreed(above=epoch)
    return max(0, first[2] - began) / 1e9


def get(port):
    """The host that answered, its epoch, and when the answer arrived; None if no host answered."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=5)
    try:
        connection.request("GET", "/")
        response = connection.getresponse()
        name, epoch = response.read().decode().split()
        return name, int(epoch), boottime()
    except (OSError, ValueError, http.client.HTTPException):
        return None
    finally:
        connection.close()


@pytest.mark.case
@pytest.mark.ci
def haproxy_with_checks_for_patroni():
    """with each usual check for Patroni, HAProxy takes only the right hosts for up"""
    with Site() as site:
        leader, replicas = {site.leader.name}, {host.name for host in site.cluster.others(site.leader)}
        checks = {"": leader, "GET /": leader, "OPTIONS /master": leader, "HEAD /read-write": leader}
        checks |= {"GET /replica": replicas, "GET /read-only": leader | replicas}
        port = free_port()
        text = "defaults\n mode http\n timeout connect 5s\n timeout client 5s\n timeout server 5s\n"
        text += f"listen stats\n bind 127.0.0.1:{port}\n stats uri /\n"
        for number, check in enumerate(checks):
            text += f"backend b{number}\n option httpchk {check}\n"
            text += "".join(f" server {name} 127.0.0.1:{at} check inter 500ms\n" for name, at in site.ports.items())
        file = site.cluster.directory / "haproxy.cfg"
        file.write_text(text)

        def hosts_with(code):
            rows = [line.split(",") for line in (ask(port, "/;csv") or [""])[-1].splitlines()]
            return [{row[1] for row in rows if row[0] == f"b{n}" and row[37] == code} for n in range(len(checks))]

        with running(SERVERS / "usr/sbin/haproxy", "-db", "-f", file, log=file.with_suffix(".log")):
            eventually("the hosts that are up", lambda: hosts_with("200") == list(checks.values()))
            eventually("the others", lambda: hosts_with("503") == [set(site.ports) - up for up in checks.values()])
