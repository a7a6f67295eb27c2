# SPDX-License-Identifier: Apache-2.0
"""What ends a job is locked in memory, and a check that hangs on a disk is named and not repeated."""

import json
import pathlib
import re
import time

import pytest

from harness.electctl import alone, does, findings, hears, restart, started
from harness.machine import Disk, need
from harness.waiting import eventually

# Root may lock any amount, unless it gives up this capability.
LIMITED = ["prlimit", "--memlock=0", "setpriv", "--bounding-set=-ipc_lock"]


def children(process):
    return pathlib.Path(f"/proc/{process}/task/{process}/children").read_text().split()


def unlocked_code(process):
    """The files whose code the process has mapped, but not wholly read into memory and locked there."""
    text = pathlib.Path(f"/proc/{process}/smaps").read_text()
    code = re.findall(r"(?s)r-xp [^\n]* (/[^\n]*)\nSize: +(\d+).*?Rss: +(\d+).*?VmFlags:([^\n]*)", text)
    assert code, text
    # With `lf`, pages are locked only at their first use, so such a file is resident only by chance.
    return [file for file, size, resident, flags in code if size != resident or " lo" not in flags or " lf" in flags]


@pytest.mark.case
@pytest.mark.ci
def memory_is_locked():
    """electd and both processes of `electctl run` lock their code; under a limit they run, and the doctor says so"""
    need("prlimit", "setpriv")
    for inside in ((), LIMITED):
        with alone(inside) as host, started(host, "run", "--", "sh", "-c", "echo on; cat", inside=inside) as run:
            hears(run, b"on")
            (guard,) = children(run.pid)
            for process in (host.process.pid, run.pid, guard):
                files = unlocked_code(process)
                assert bool(files) == bool(inside), (inside, process, files)
            assert unlocked_code(children(guard)[0]), "the command has inherited the lock"
            assert ("memory-not-locked" in findings(host)) == bool(inside), findings(host)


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
