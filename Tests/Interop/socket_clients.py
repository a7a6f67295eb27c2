# SPDX-License-Identifier: Apache-2.0
"""The clients of KeepHold. Each prints `working …` when its work starts, and `stopped` when it has ended."""

import contextlib
import json
import os
import signal
import socketserver
import subprocess
import threading
import time

import pytest

from harness.hosts import Cluster
from harness.interop.socket_clients import Output, commands
from harness.waiting import eventually


@pytest.mark.case
def a_late_reply_starts_no_work():
    """a client that reads `held` after the leadership has moved on does not work, and later works without a break"""
    with Cluster(os.environ["ELECTD_PROGRAMS"], election="Lease=2s\n[Node]\nHoldLimit=3s") as cluster:
        leader = cluster.start()
        host = cluster.others(leader)[0]

        def transfer(to):
            eventually("the transfer", lambda: host.electctl("transfer", "--to", to.name, "--wait")[0] == 0)

        for name, command in commands(cluster.directory).items():
            names = {**os.environ, "ELECTD_SOCKET": str(host.socket)}
            with contextlib.ExitStack() as stack:
                client = stack.enter_context(subprocess.Popen(command, env=names, stdout=subprocess.PIPE))
                stack.callback(client.kill)
                output = Output(client)
                transfer(host)
                eventually(f"{name} works", output.works)
                transfer(leader)
                assert not output.works(), f"the hand-over did not wait for {name}"
                # The client connects again, and waits.
                time.sleep(1)
                client.send_signal(signal.SIGSTOP)
                before = len(output.lines())
                transfer(host)
                assert "\nelectd_job_running 1" in host.electctl("metrics")[1], f"no reply waits for {name}"
                transfer(leader)
                client.send_signal(signal.SIGCONT)
                time.sleep(1)
                transfer(host)
                eventually(f"{name} works again", output.works)
                time.sleep(3)
                seen = output.lines()[before:]
                assert seen == [f"working under epoch {host.page().epoch}"], f"{name} says {seen}"
            transfer(leader)


class SlowDaemon(socketserver.BaseRequestHandler):
    """Grants a hold that is nearly used up, as after a wait for the leadership, and renews it too late."""

    def handle(self):
        replies = [("held", 0, 300), ("held", 0.6, 600_000)]
        with contextlib.suppress(ConnectionError):
            while call := self.request.recv(4096):
                if b"KeepHold" in call and replies:
                    state, delay, work_for = (self.server.preface or replies).pop(0)
                    time.sleep(delay)
                    grant = {"state": state, "epoch": 1, "work_for_ms": work_for, "end_within_ms": 900_000}
                    self.request.sendall(json.dumps({"parameters": grant}).encode() + b"\0")


@pytest.mark.case
@pytest.mark.parametrize("preface", [[], [("held", 0, 0), ("lost", 0, 0)]], ids=["at first", "after lost"])
def a_late_reply_with_a_moment_left_starts_no_work(tmp_path, preface):
    """a client does not start work that it would have to stop before the second reply arrives"""
    path = str(tmp_path / "socket")
    seen = {}
    with socketserver.ThreadingUnixStreamServer(path, SlowDaemon) as server, contextlib.ExitStack() as stack:
        threading.Thread(target=server.serve_forever).start()
        stack.callback(server.shutdown)
        for name, command in commands(tmp_path).items():
            server.preface = list(preface)  # the replies to the client's first calls, on any connection
            names = {**os.environ, "ELECTD_SOCKET": path}
            client = stack.enter_context(subprocess.Popen(command, env=names, stdout=subprocess.PIPE))
            stack.callback(client.kill)
            output = Output(client)
            eventually(f"{name} works", output.lines)
            time.sleep(1)
            seen[name] = output.lines()
    assert all(lines == ["working under epoch 1"] for lines in seen.values()), seen
