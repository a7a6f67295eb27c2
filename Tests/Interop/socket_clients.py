# SPDX-License-Identifier: Apache-2.0
"""The clients of KeepHold. Each prints `working …` when its work starts, and `stopped` when it has ended."""

import contextlib
import os
import signal
import subprocess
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
