# SPDX-License-Identifier: Apache-2.0
"""A real Prometheus that scrapes three hosts, with the alert rules and the queries of the Grafana board."""

import contextlib
import json
import subprocess
import threading
import time

import electd
import pytest

from harness import pages
from harness.interop.prometheus import MONITORING, Prometheus, all_up
from harness.interop.servers import SERVERS, Site, running
from harness.waiting import eventually


def job_on(host):
    """Holds the leadership of a host, as a job does."""

    def hold():
        with contextlib.suppress(electd.Error):
            with electd.Hold(socket=str(host.socket)) as claim:
                for notice in claim:
                    if notice.state == "let_go":
                        claim.let_go()

    threading.Thread(target=hold, daemon=True).start()


@pytest.mark.case
@pytest.mark.example("monitoring", "scrape_configs:")
def prometheus_fires_an_alert():
    """Prometheus scrapes for a minute without an alert, then names the host that is stopped"""
    with Site() as site:
        for host in site.cluster.hosts:
            job_on(host)
        prometheus = Prometheus(site)
        with prometheus.running():
            eventually("three targets", lambda: len(all_up(prometheus)) == 3)

            end = time.monotonic() + 60
            while time.monotonic() < end:
                assert not prometheus.alerts(), f"alerts: {prometheus.alerts()}"
                time.sleep(0.5)
            scrapes = prometheus.value("count_over_time(electd_epoch[1m])")
            assert len(scrapes) == 3 and min(map(int, scrapes.values())) > 30, f"{scrapes}"
            board_is_answered(prometheus)
            victim = site.leader
            victim.kill()
            began = time.monotonic()
            name = ("ElectdHostDown", f"127.0.0.1:{site.port(victim)}")
            eventually("the alert", lambda: name in prometheus.alerts(), within=90)
            print(f"   the alert fires {time.monotonic() - began:.0f} s after the stop", flush=True)
            assert not any("NoLeader" in one[0] for one in prometheus.alerts()), "no leader?"


def board_is_answered(prometheus):
    """Each panel of the Grafana board has a valid query, and data."""
    board = json.loads((MONITORING / "grafana.json").read_text())
    empty = []
    for panel in board["panels"]:
        for target in panel["targets"]:
            expression = target["expr"].replace("$job", "prod-db")
            if not prometheus.value(expression.replace("$__rate_interval", "1m")):
                empty.append(panel["title"])
    # These have no data in a calm cluster.
    quiet = {"Datagrams dropped, by cause", "Leader changes by reason"}
    assert set(empty) <= quiet, f"without data: {empty}"


@pytest.mark.case
def a_textfile_of_a_dead_cluster_alerts():
    """with node_exporter and the line of the guide, a dead cluster names no leader and fires a critical alert"""
    line = pages.example("monitoring", "electctl metrics ")
    with Site() as site, contextlib.ExitStack() as stack:

        def write_files():
            for host in site.cluster.hosts:
                names = {"ELECTD_SOCKET": host.socket, "PATH": f"{host.programs}:/usr/bin:/bin"}
                subprocess.run(line, shell=True, cwd=host.directory, env=names, stderr=subprocess.DEVNULL)

        write_files()
        for host in site.cluster.hosts:
            site.stop_serving(host)
            command = [SERVERS / "usr/bin/prometheus-node-exporter", "--collector.disable-defaults"]
            command += ["--collector.textfile", f"--collector.textfile.directory={host.directory}"]
            command += [f"--web.listen-address=127.0.0.1:{site.port(host)}"]
            stack.enter_context(running(*command, log=host.directory / "exporter.log"))
        prometheus = Prometheus(site)
        stack.enter_context(prometheus.running())
        eventually("three targets", lambda: len(all_up(prometheus)) == 3)
        assert len(prometheus.value("node_textfile_scrape_error")) == 3, "the rules cannot recognise a textfile"
        assert len(prometheus.value("electd_is_leader == 1")) == 1 and not prometheus.alerts(), "not calm"
        for host in site.cluster.hosts:
            host.kill()
        write_files()
        eventually("the alert", lambda: ("ElectdNoLeader", None) in prometheus.alerts())
        assert not prometheus.value("electd_is_leader"), "a dead host has a role"
