# SPDX-License-Identifier: Apache-2.0
"""A Prometheus that scrapes a `Site` and evaluates the shipped rules."""

import json
import urllib.parse

from harness.interop.servers import SERVERS, ask, free_port, running
from harness.pages import example
from harness.paths import ROOT

MONITORING = ROOT / "Packaging" / "monitoring"


class Prometheus:
    """Scrapes the hosts of a site each second."""

    def __init__(self, site):
        self.port = free_port()
        self._directory = site.cluster.directory / "prometheus"
        self._directory.mkdir()
        rules = (MONITORING / "electd.rules.yml").read_text()
        (self._directory / "electd.rules.yml").write_text(rules)
        text = "global: {scrape_interval: 1s, evaluation_interval: 1s}\n"
        text += example("monitoring", "scrape_configs:")
        for number, port in enumerate(site.ports.values(), 1):
            text = text.replace(f"10.0.0.{number}:7378", f"127.0.0.1:{port}")
        (self._directory / "prometheus.yml").write_text(text)

    def running(self):
        return running(
            SERVERS / "usr/bin/prometheus",
            f"--config.file={self._directory}/prometheus.yml",
            f"--storage.tsdb.path={self._directory}/data",
            f"--web.listen-address=127.0.0.1:{self.port}",
            log=self._directory / "log",
        )

    def ask(self, path, **parameters):
        answer = ask(self.port, f"/api/v1/{path}?{urllib.parse.urlencode(parameters)}")
        # While Prometheus starts, it answers 503 without JSON.
        return json.loads(answer[2]) if answer and answer[0] != 503 else None

    def value(self, expression):
        """The values of an expression by instance."""
        reply = self.ask("query", query=expression)
        assert reply and reply["status"] == "success", f"{expression}: {reply}"
        return {one["metric"].get("instance"): one["value"][1] for one in reply["data"]["result"]}

    def alerts(self, state="firing"):
        """The names of the alerts in this state, and their instances."""
        alerts = self.ask("alerts")["data"]["alerts"]
        return {
            (one["labels"]["alertname"], one["labels"].get("instance"))
            for one in alerts
            if one["state"] == state
        }


def all_up(prometheus):
    reply = prometheus.ask("query", query="up == 1")
    return reply["data"]["result"] if reply else []
