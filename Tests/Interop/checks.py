# SPDX-License-Identifier: Apache-2.0
"""The responses of electd-http for each path, and what promtool says about the metrics."""

import base64
import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
import threading
import time

import pytest

from harness import options, pages
from harness.interop.servers import SERVERS, Site, ask, table
from harness.paths import ROOT
from harness.waiting import eventually

PROMTOOL = SERVERS / "usr" / "bin" / "promtool"
MONITORING = ROOT / "Packaging" / "monitoring"


@pytest.mark.case
@pytest.mark.ci
def the_manual_has_the_options():
    """electd-http(8) has each option, and no others"""
    assert options.differences(os.environ["ELECTD_HTTP"], pages.read("electd-http.8")) == []


@pytest.mark.case
@pytest.mark.ci
def every_path_answers():
    """each path of electd-http(8) answers GET, HEAD and OPTIONS as the page says"""
    with Site() as site:
        follower = site.cluster.others(site.leader)[0]
        wanted = {"primary or": (200, 200), "a replica": (503, 200), "never": (503, 503)}
        wanted |= {"another": (503, 200), "leads": (200, 503), "knows": (200, 200), "runs": (200, 200)}
        for paths, row in table("checks"):
            statuses = next(value for word, value in wanted.items() if word in row)
            for path in paths:
                for method in ("GET", "HEAD", "OPTIONS"):
                    seen = tuple(site.ask(host, path, method)[0] for host in (site.leader, follower))
                    assert seen == statuses, f"{method} {path}: {seen}"
        assert site.ask(site.leader, "/", "OPTIONS")[0] == 200, "OPTIONS / on the leader"
        assert site.ask(follower, "/", "OPTIONS")[0] == 503, "OPTIONS / on a follower"
        for host in site.cluster.hosts:
            status, headers, body = site.ask(host, "/", Accept="text/html,*/*")
            assert status == 200 and body.startswith("<!DOCTYPE html>"), f"GET /: {status}"
        for paths, row in table("facts"):
            for path in paths:
                if path != "/events":
                    status, headers, body = site.ask(follower, path)
                    head = site.ask(follower, path, "HEAD")
                    assert status == head[0] == 200 and not head[2], f"{path}: {status}, {head}"
                command = re.search(r"electctl (\w+) \\-\\-json", row)
                if command and path.startswith("/api/"):
                    _, told = follower.electctl(command.group(1), "--json")
                    same = [json.loads(line).keys() for line in told.splitlines()]
                    seen = [json.loads(line).keys() for line in body.splitlines()]
                    assert seen == same, f"{path} has {seen}, electctl {same}"
        assert site.ask(site.leader, "/primary/")[0] == 200, "a path with a slash at its end"
        assert site.ask(follower, "/none")[0] == 404, "a path that does not exist"
        assert site.ask(follower, "/leader", "POST")[0] == 405, "POST"


@pytest.mark.case
@pytest.mark.ci
def answers_without_electd():
    """without electd each check returns 503 with a reason, and 200 when electd is back"""
    with Site() as site:
        host = site.leader
        host.kill()
        eventually("503 of the former leader", lambda: site.ask(host, "/leader")[0] == 503)
        for path in ("/readyz", "/livez", "/api/status", "/metrics"):
            status, _, body = site.ask(host, path)
            assert status == 503 and body, f"{path}: {status} {body}"
        host.start()
        eventually("200 again", lambda: site.ask(host, "/readyz")[0] == 200)


@pytest.mark.case
@pytest.mark.ci
def slow_clients_delay_nobody():
    """500 clients that send half a request, or do not read, delay no other client"""
    with Site() as site:
        port = site.port(site.leader)
        slow = []
        for number in range(500):
            one = socket.create_connection(("127.0.0.1", port))
            one.sendall(b"GET /leader HTTP/1.1\r\n" if number % 2 else b"GET /events HTTP/1.1\r\n\r\n")
            slow.append(one)
        times = []
        for _ in range(100):
            began = time.monotonic()
            assert site.ask(site.leader, "/leader")[0] == 200, "/leader"
            times.append(time.monotonic() - began)
        print(f"   /leader beside them: median {sorted(times)[50] * 1000:.1f} ms", flush=True)
        for one in slow:
            one.close()


@pytest.mark.case
@pytest.mark.ci
def promtool_is_silent():
    """promtool finds no fault in the metrics of any host"""
    with Site() as site:
        for host in site.cluster.hosts:
            _, _, text = site.ask(host, "/metrics")
            done = subprocess.run(
                [PROMTOOL, "check", "metrics"], input=text, capture_output=True, text=True
            )
            assert (done.returncode, done.stdout, done.stderr) == (0, "", ""), f"{done}"
            assert host.electctl("metrics")[1].count("\n") == text.count("\n") - 1, "other metrics"


@pytest.mark.case
def a_key_change_is_counted():
    """a metric counts the members that lack a new key"""
    with Site() as site:
        assert "\nelectd_members_without_new_key 0\n" in site.ask(site.leader, "/metrics")[2], "before"
        key = base64.b64encode(bytes(range(32))).decode()
        with socket.socket(socket.AF_UNIX) as one:
            one.connect(str(site.leader.socket))
            one.sendall(json.dumps({"method": "io.electd.RotateKey", "parameters": {"key": key}}).encode() + b"\0")
            reply = one.recv(4096)
            assert b"error" not in reply, reply
        eventually("two", lambda: "\nelectd_members_without_new_key 2\n" in site.ask(site.leader, "/metrics")[2])


@pytest.mark.case
@pytest.mark.ci
def each_alert_fires():
    """the alert rules are valid, each alert fires on its fault, and none fires in a calm cluster"""
    with tempfile.TemporaryDirectory() as directory:
        for file in (MONITORING / "electd.rules.yml", ROOT / "Tests/Interop/alerts.yml"):
            shutil.copy(file, directory)
        for command in (["check", "rules", "electd.rules.yml"], ["test", "rules", "alerts.yml"]):
            done = subprocess.run(
                [PROMTOOL, *command], cwd=directory, capture_output=True, text=True
            )
            assert done.returncode == 0 and "SUCCESS" in done.stdout, f"{done}"


@pytest.mark.case
def many_clients_delay_no_heartbeat():
    """1,000 watchers and 200 scrapes a second do not delay the daemon's timers"""
    with Site(election="Lease=2s") as site:
        host, port = site.leader, site.port(site.leader)

        def lateness(during):
            before = buckets(host)
            during()
            after = buckets(host)
            counts = {bound: after[bound] - before[bound] for bound in after}
            total = counts["+Inf"]
            quantile = lambda part: next(b for b, count in counts.items() if count >= part * total)
            return total, quantile(0.5), quantile(0.99)

        idle = lateness(lambda: time.sleep(20))
        watchers = []
        for _ in range(1000):
            one = socket.create_connection(("127.0.0.1", port))
            one.sendall(b"GET /events HTTP/1.1\r\nHost: test\r\n\r\n")
            watchers.append(one)
        scrapes = []

        def scrape():
            end = time.monotonic() + 20
            while time.monotonic() < end:
                began = time.monotonic()
                scrapes.append(ask(port, "/metrics")[0])
                time.sleep(max(0, 0.02 - (time.monotonic() - began)))

        def load():
            """Four clients with fifty scrapes a second each."""
            clients = [threading.Thread(target=scrape) for _ in range(4)]
            for client in clients:
                client.start()
            for client in clients:
                client.join()

        busy = lateness(load)
        epoch = host.page().epoch
        heard = 0
        for one in watchers:
            with one:
                one.settimeout(10)
                heard += any(b"snapshot" in line for line in one.makefile("rb"))
        print(f"   woke, median, 99th percentile in s: idle {idle}, busy {busy}", flush=True)
        print(f"   {len(scrapes) / 20:.0f} scrapes a second, {heard} watchers were told", flush=True)
        assert set(scrapes) == {200}, f"scrapes end with {set(scrapes)}"
        assert heard == 1000, f"{heard} watchers were told"
        assert epoch == 1, f"the leader has changed: epoch {epoch}"
        assert float(busy[2]) <= max(0.05, 5 * float(idle[2])), "the daemon is later"


def buckets(host):
    text = host.electctl("metrics")[1]
    found = re.findall(r'electd_loop_lag_seconds_bucket{le="(.*?)"} (\d+)', text)
    return {bound: int(count) for bound, count in found}
