# SPDX-License-Identifier: Apache-2.0
"""electd-http as a server: its headers, its stream of events, its limits and its end."""

import contextlib
import email.utils
import http.client
import json
import os
import pathlib
import signal
import socket
import struct
import threading
import time

import electd
import pytest

from harness.interop.servers import CONTAINER, Site, response
from harness.waiting import eventually


def next_event(lines):
    return next(json.loads(line[5:]) for line in lines if line.startswith(b"data:"))


@pytest.mark.case
def a_replica_is_what_patroni_calls_one():
    """a witness and a host with `noloadbalance` are not replicas, and tags are labels"""
    with Site() as site:
        host, witness = site.cluster.others(site.leader)

        def change(member, setting):
            eventually(setting, lambda: site.leader.electctl("set", member.name, setting, "--force", "--yes")[0] == 0)

        change(witness, "role=witness")
        eventually("503 of the witness", lambda: site.ask(witness, "/replica")[0] == 503)
        assert [site.ask(witness, path)[0] for path in ("/read-only", "/follower")] == [503, 200], "the witness"
        change(host, "label=zone=b")
        eventually("the tag", lambda: site.ask(host, "/replica?tag_zone=b&lag=1MB")[0] == 200)
        for path in ("/replica?tag_zone=a", "/read-only?tag_zone=b&tag_rack=1"):
            assert site.ask(host, path)[0] == 503, path
        assert site.ask(site.leader, "/primary?tag_zone=a")[0] == 200, "a tag counts for the primary"
        change(host, "label=site=Main Street+1")
        eventually("a tag from a form", lambda: site.ask(host, "/replica?tag_site=Main+Street%2B1")[0] == 200)
        assert site.ask(host, "/replica?tag_site=Main%20Street+1")[0] == 503, "a + is not read as a space"
        change(host, "label=noloadbalance=true")
        eventually("noloadbalance", lambda: site.ask(host, "/replica")[0] == 503)


@pytest.mark.case
@pytest.mark.ci
def checks_follow_readiness():
    """a failed condition of [Ready] ends a replica, and the primary only with Strict=yes; other paths stay"""
    paths = ("/", "/primary", "/replica", "/read-only", "/leader", "/follower", "/readiness", "/health")
    with Site(election="Lease=2s\n[Ready]\nProgram=db") as site:
        leader, follower = site.leader, site.cluster.others(site.leader)[0]

        def passes(host, *wanted):
            wanted = [*wanted, "/readiness", "/health"]
            eventually(wanted, lambda: [path for path in paths if site.ask(host, path)[0] == 200] == wanted)

        passes(follower, "/follower")
        passes(leader, "/", "/primary", "/read-only", "/leader")
        # Otherwise a host without Strict=yes would take over, because it may still run the job.
        for host in site.cluster.others(leader):
            code, text = leader.electctl("set", host.name, "priority=0", "--force", "--yes")
            assert code == 0, text
        leader.configuration.write_text(leader.configuration.read_text().replace("[Ready]", "[Ready]\nStrict=yes"))
        leader.send(signal.SIGHUP)
        passes(leader, "/leader")
        electd.set_ready("db", duration=600, socket=leader.socket)
        passes(leader, "/", "/primary", "/read-only", "/leader")
        electd.set_ready("db", duration=600, socket=follower.socket)
        passes(follower, "/replica", "/read-only", "/follower")
        electd.set_ready("db", False, duration=600, socket=follower.socket)
        passes(follower, "/follower")


@pytest.mark.case
@pytest.mark.ci
def headers_are_right():
    """responses have a date, events suit HEAD and HTTP/1.0, and only a browser under a foreign name is refused"""
    with Site() as site:
        host, port = site.leader, site.port(site.leader)
        for path in ("/leader", "/none"):
            date = email.utils.parsedate_to_datetime(site.ask(host, path)[1]["Date"])
            assert abs(date.timestamp() - time.time()) < 60, f"{path}: {date}"
        with response(port, "HEAD /events HTTP/1.1") as (head, rest):
            assert "event-stream" in head and "content-length" not in head and not rest.read(), head
        with response(port, "GET /events HTTP/1.0") as (head, rest):
            assert "chunked" not in head and rest.readline().startswith(b"data: {"), head

        foreign = f"page.example:{port}"
        for path in ("/api/status", "/metrics", "/events", "/health"):
            assert site.ask(host, path, Host=foreign, Forwarded="for=a")[0] == 421, path
        for name in (f"localhost:{port}", f"[::1]:{port}", f"db1:{port}", "proxy.example", "proxy.example:443"):
            assert site.ask(host, "/api/status", Host=name)[0] == 200, name
        assert site.ask(host, "/api/status", Host=foreign, Via="1.1 proxy")[0] == 200, "a proxy"
        assert site.ask(host, "/leader", Host=foreign)[0] == 200, "a check"
        site.serve(host, "--host", "Page.Example", "--listen", f"localhost:{port}")
        assert site.ask(host, "/api/status", Host=foreign)[0] == 200, "--host"


@pytest.mark.case
def events_begin_with_the_present():
    """a new reader gets the present status, and a gap while electd hangs"""
    with Site() as site:
        host = site.cluster.others(site.leader)[0]
        with response(site.port(host), "GET /events HTTP/1.0") as (_, lines):
            assert next_event(lines)["kind"] == "snapshot", "no snapshot"
            host.send(signal.SIGSTOP)
            eventually("a gap", lambda: next_event(lines)["kind"] == "gap")
            with response(site.port(host), "GET /events HTTP/1.0") as (_, later):
                assert next_event(later)["kind"] == "gap", "a new reader gets an old status"
            host.send(signal.SIGCONT)
            assert next_event(lines)["kind"] == "snapshot", "no snapshot after the gap"
        for other in site.cluster.others(host):
            other.kill()
        eventually("no quorum", lambda: host.status()["quorum"]["reachable"] == 1)
        with response(site.port(host), "GET /events HTTP/1.0") as (_, lines):
            status = next_event(lines)["status"]
            assert (status["role"], status["quorum"]["reachable"]) == ("unsure", 1), f"{status}"


@pytest.mark.case
def checks_do_not_wait_for_electd():
    """while requests for all other paths wait for an electd that hangs, a check is answered before the lease ends"""
    with Site(election="Lease=4s") as site, contextlib.ExitStack() as stack:
        time.sleep(0.1)  # no answer is cached
        site.leader.send(signal.SIGSTOP)
        for path in ("livez", "metrics", "api/status", "api/members", "api/history", "api/timing", "api/links"):
            one = stack.enter_context(socket.create_connection(("127.0.0.1", site.port(site.leader))))
            one.sendall(f"GET /{path} HTTP/1.1\r\n\r\n".encode())
        time.sleep(0.2)
        assert site.ask(site.leader, "/leader")[0] == 200, "the check has waited for the others"


@pytest.mark.case
@pytest.mark.ci
def survives_its_file_limit():
    """with 64 files and 300 clients that stay, checks and metrics are still answered"""
    with Site() as site, contextlib.ExitStack() as clients:
        site.serve(site.leader, inside=["prlimit", "--nofile=64"])
        for request in (b"", b"GET /leader HTTP/1.1\r\n", b"GET /events HTTP/1.1\r\n\r\n"):
            for _ in range(100):
                clients.enter_context(socket.create_connection(("127.0.0.1", site.port(site.leader)))).sendall(request)
            for path in ("/leader", "/metrics"):
                answer = site.ask(site.leader, path)
                assert answer and answer[0] == 200, f"{path} beside {request}: {answer}"


@pytest.mark.case
@pytest.mark.ci
def readers_leave_at_any_moment():
    """10,000 readers leave while their first event is on its way: checks are answered, and their places are free"""
    with Site() as site:
        site.serve(site.leader, inside=["prlimit", "--nofile=1024"])
        for done in range(0, 10_000, 20):
            with contextlib.ExitStack() as readers:
                for _ in range(20):
                    one = readers.enter_context(socket.create_connection(("127.0.0.1", site.port(site.leader)), 10))
                    # A reset ends the stream at once.
                    one.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                    one.sendall(b"GET /events HTTP/1.1\r\n\r\n")
                assert site.ask(site.leader, "/livez"), f"no answer after {done} readers"
        with response(site.port(site.leader), "GET /events HTTP/1.1") as (head, _):
            assert head.startswith("http/1.1 200"), f"the next reader is refused: {head}"


@pytest.mark.case
@pytest.mark.ci
def odd_requests_are_answered():
    """a request may have 16 KiB and no more, may be followed by others, and may end the input"""
    with Site() as site:

        def statuses(request):
            with socket.create_connection(("127.0.0.1", site.port(site.leader)), 30) as one:
                one.sendall(request)
                one.shutdown(socket.SHUT_WR)
                with one.makefile("rb") as lines:
                    return [int(line.split()[1]) for line in lines if line.startswith(b"HTTP/")]

        start = b"GET /leader HTTP/1.1\r\n"
        for request, wanted in (
            ((start + b"X: ").ljust(16380, b"a") + b"\r\n\r\n", [200]),
            ((start + b"X: ").ljust(16385, b"a"), [431]),
            ((start + b"X:").ljust(16385), [431]),
            ((start + b"Content-Length: 99999\r\n\r\n").ljust(16385), [431]),
            (start + b"Content-Length: -1\r\n\r\n", [400]),
            ((b"GET /livez HTTP/1.1\r\n\r\n" + start + b"\r\n") * 5, [200] * 10),
            (b"OPTIONS * HTTP/1.0\r\n\r\n", [200]),
            (b"GET /leader HTTP/1.0\n\n", [200]),
            (b"GET http://db1/follower HTTP/1.0\r\n\r\n", [503]),
            (b"GET //follower HTTP/1.0\r\n\r\n", [404]),
        ):
            seen = statuses(request)
            assert seen == wanted, f"{request[:60]}: {seen[:9]} of {len(seen)}"
        # Java's client and `curl --http2` send this, and reuse the connection unless it is closed.
        with socket.create_connection(("127.0.0.1", site.port(site.leader)), 30) as one:
            one.sendall(start + b"Connection: Upgrade\r\nUpgrade: h2c\r\n\r\n")
            assert b"Connection: close" in one.recv(4096), "a connection stays open although it is no longer read"


@pytest.mark.case
@pytest.mark.ci
def responses_without_a_body_end():
    """after HEAD, a connection serves the next request, or is closed at once if it must not stay open"""
    with Site() as site:
        port = site.port(site.leader)
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as connection:
            connection.connect()
            first = connection.sock
            for path, status in ("/leader", 200), ("/follower", 503), ("/metrics", 200), ("/none", 404):
                for method in "HEAD", "HEAD", "GET":
                    connection.request(method, path)
                    answer = connection.getresponse()
                    assert (answer.status, bool(answer.read())) == (status, method == "GET"), f"{method} {path}"
            assert connection.sock is first, "the client had to connect again"

        # `response` waits for 30 s, and electd-http closes a forgotten connection only after 75 s.
        for request, status in (
            ("HEAD /leader HTTP/1.1\r\nConnection: close", 200),
            ("HEAD /leader HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nno chunk", 400),
            ("CONNECT db1:80 HTTP/1.1", 405),
        ):
            with response(port, request) as (head, rest):
                assert head.startswith(f"http/1.1 {status}"), f"{request}: {head}"
                rest.read()


@pytest.mark.case
@pytest.mark.ci
def endless_requests_delay_no_check():
    """beside 100 clients with endless heads, bodies or requests, each check is answered, and memory returns"""
    start = b"GET /leader HTTP/1.1\r\n"
    floods = [
        (start + b"X: ", b"a"),
        (start, b"a:1\r\n"),
        (b"", b"\r\n"),
        (start + b"Transfer-Encoding: chunked\r\n\r\n", b"1\r\na\r\n"),
        (b"", start + b"\r\n"),
    ]
    with Site() as site:
        port, is_over = site.port(site.leader), threading.Event()

        def memory(field):
            text = pathlib.Path(f"/proc/{site.servers[site.leader].pid}/status").read_text()
            return int(text.split(f"{field}:")[1].split()[0]) / 1024

        def flood(first, rest):
            while not is_over.wait(0.01):
                with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), 1) as one:
                    one.sendall(first)
                    while not is_over.is_set():
                        one.sendall(rest * 4096)

        before, times = memory("VmRSS"), []
        clients = [threading.Thread(target=flood, args=floods[number % len(floods)]) for number in range(100)]
        for client in clients:
            client.start()
        try:
            end = time.monotonic() + 3
            while (began := time.monotonic()) < end:
                answer = site.ask(site.leader, "/leader")
                assert answer and '"role"' in answer[2], f"a check gets {answer}"
                times.append(time.monotonic() - began)
        finally:
            is_over.set()
            for client in clients:
                client.join()
        eventually("the memory returns", lambda: memory("VmRSS") < before + 16)
        print(f"   {len(times)} checks, slowest {max(times) * 1000:.0f} ms; RSS {before:.0f} MiB before, ", end="")
        print(f"{memory('VmHWM'):.0f} at most, {memory('VmRSS'):.0f} after", flush=True)
        assert memory("VmHWM") < 128, "more than half of the unit's MemoryMax="


@pytest.mark.case
def ends_as_process_one():
    """SIGTERM ends electd-http in a container"""
    with Site() as site:
        site.serve(site.leader, inside=CONTAINER)
        outer = site.servers[site.leader]
        os.kill(int(pathlib.Path(f"/proc/{outer.pid}/task/{outer.pid}/children").read_text()), signal.SIGTERM)
        assert outer.wait(30) == 128 + signal.SIGTERM, f"the status is {outer.returncode}"
