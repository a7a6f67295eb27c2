# SPDX-License-Identifier: Apache-2.0
"""The rows of table.py: each way to ask "does this host lead?", used as the manual says."""

import contextlib
import dataclasses
import fcntl
import json
import os
import pathlib
import subprocess
import sys
import threading
import typing

from harness.interop import servers, socket_clients
from harness.interop.servers import ask
from harness.paths import ROOT, TEST_PROGRAMS


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    claims: typing.Callable[[], object]
    # Only for copies: for how many seconds the claim may outlast the leadership.
    life: float = 0
    # Whether the claim must last while electd restarts.
    is_steady: bool = False
    # Seconds between two questions.
    pause: float = 0.1


def local_rows(host, inside, stack):
    """Programs on the host. `inside` comes before the command of each."""
    place = host.directory
    names = {**os.environ, "ELECTD_SOCKET": host.socket, "PYTHONPATH": f"{ROOT}/Clients/Python"}

    def start(*command, **options):
        process = stack.enter_context(subprocess.Popen([*inside, *command], env=names, **options))
        stack.callback(process.kill)
        return process

    def program(*command):
        process = start(*command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        return lambda: process.stdin.write(b"\n") and int(process.stdout.readline())

    def python(*words):
        return program(sys.executable, "-B", TEST_PROGRAMS / "reader.py", *words)

    def swift(call):
        return program(pathlib.Path(os.environ["ELECTD_HTTP"]).with_name("swift-reader"), call)

    def client(command):
        return socket_clients.Output(start(*command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)).works

    runner = None

    def job_lives():
        """The job holds a lock as long as it lives. A service manager would also start `run` again."""
        nonlocal runner
        if runner is None or runner.poll() is not None:
            job = ["flock", "--no-fork", place / "lock", "sleep", "600"]
            runner = start(host.programs / "electctl", "run", "--", *job, stderr=subprocess.DEVNULL)
        with open(place / "lock", "a") as file, contextlib.suppress(BlockingIOError):
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return False
        return True

    source = TEST_PROGRAMS / "reader.c"
    subprocess.run(["gcc", "-I", ROOT / "Packaging/dev", source, "-o", place / "reader"], check=True)
    return [
        Row("socket", python("socket")),
        *(Row(name, client(command)) for name, command in socket_clients.commands(place).items()),
        Row("status.json", python("status.json")),
        Row("status.env", python("command", "sh", TEST_PROGRAMS / "reader.sh", host.runtime), pause=0.2),
        Row("lease page", python("page"), is_steady=True),
        Row("C header", program(place / "reader", host.runtime / "lease"), is_steady=True),
        Row("Swift leader", swift("leader")),
        Row("Swift LeasePageReader", swift("lease"), is_steady=True),
        Row("Swift Hold", swift("hold"), is_steady=True),
        Row("Python leader", python("leader")),
        Row("Python Lease", python("Lease"), is_steady=True),
        Row("Python Hold", python("Hold"), is_steady=True),
        Row("Python aio.Hold", python("aio.Hold"), is_steady=True),
        Row("Python watch", python("watch"), life=0.5),
        Row("electctl run", job_lives, is_steady=True),
    ]


def http_rows(port):
    """Each check of electd-http(8) claims by its body, and the checks for the leader also by their status."""

    def get(path, is_claim):
        return lambda: (answer := ask(port, path, timeout=3)) and is_claim(answer[0], answer[2])

    def by_body(_, body):
        return '"role":"leader"' in body

    rows = []
    for paths, text in servers.table("checks"):
        is_claim = (lambda status, _: status == 200) if "leads now" in text else by_body
        rows += [Row(path, get(path, is_claim), is_steady="runs" not in text, pause=0.4) for path in paths]
    last = [b""]

    def read_events():
        with contextlib.suppress(OSError), servers.response(port, "GET /events HTTP/1.0") as (_, lines):
            last.extend(line for line in lines if line.startswith(b"data:"))

    threading.Thread(target=read_events, daemon=True).start()
    return [
        *rows,
        Row("/api/status", get("/api/status", by_body)),
        Row("/metrics", get("/metrics", lambda _, body: "\nelectd_is_leader 1" in body)),
        Row("/events", lambda: json.loads(last[-1][5:] or "{}").get("status", {}).get("role") == "leader", life=0.5),
    ]


def distant_rows(host, port, browser, prometheus):
    """Prometheus scrapes each second, gives a scrape a second, and evaluates its rules each second."""
    leads = f'electd_is_leader{{instance="127.0.0.1:{port}"}} == 1'
    quiet = f'{leads} unless on (job) ALERTS{{alertname="ElectdNoLeader"}}'
    return [
        Row("the page", lambda: browser.text("#leader") == f"{host.name} leads", life=3.5, pause=0.4),
        Row("Prometheus", lambda: prometheus.value(quiet), life=3, pause=0.4),
    ]
