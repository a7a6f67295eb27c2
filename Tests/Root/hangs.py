# SPDX-License-Identifier: Apache-2.0
"""A check that hangs on a disk is named and not repeated."""

import json
import time

import pytest

from harness.electctl import alone, does, restart, started
from harness.machine import Disk
from harness.processes import children
from harness.waiting import eventually


@pytest.mark.case
@pytest.mark.ci
def check_on_a_hung_disk():
    """a check that cannot be killed gets no successor, the host names its process, and it recovers with the disk"""
    with alone() as host, Disk(host.directory / "disk") as disk:
        with host.configuration.open("a") as file:
            file.write(f"[Ready]\nCommand=touch {disk.path}/probe; true\nInterval=300ms\nUser=root\n")
        restart(host)

        def reasons():
            return " ".join(json.loads(does(host, "status", "--json")).get("unready_reasons", []))

        with started(host, "check", "--config", str(host.configuration)) as checker:
            eventually("the host is ready", lambda: not reasons())
            with disk.hanging():
                eventually("the process is named", lambda: "(touch) waits in the kernel" in reasons())
                assert "power the host off" in reasons(), reasons()
                waiting = children(checker.pid)
                time.sleep(1.5)
                assert len(waiting) == 1 and children(checker.pid) == waiting, children(checker.pid)
            eventually("the host is ready again", lambda: not reasons())
