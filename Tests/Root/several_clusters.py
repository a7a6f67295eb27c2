# SPDX-License-Identifier: Apache-2.0
"""Maintenance on a host that is in two clusters. electctl finds them in a mount namespace of its own."""

import contextlib
import signal
import subprocess

import pytest

from harness.electctl import does, hears, result
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS

NO = 3
TIMED_OUT = 124


@contextlib.contextmanager
def started_on(default, web, *words):
    """electctl on a host that runs these two daemons."""
    script = "set -e; mount -t tmpfs none /etc; mount -t tmpfs none /run; "
    for name, host in (("electd", default), ("electd@web", web)):
        script += f"mkdir /etc/{name} /run/{name}; cp {host.configuration} /etc/{name}/electd.conf; "
        script += f"mount --bind {host.runtime} /run/{name}; "
    command = ["unshare", "--mount", "sh", "-c", script + 'exec "$0" "$@"', f"{PROGRAMS}/electctl", *words]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    with subprocess.Popen(command, bufsize=0, **pipes) as process:
        try:
            yield process
        finally:
            process.kill()


def stop(host):
    host.send(signal.SIGTERM)
    host.ended()


@pytest.mark.case
@pytest.mark.ci
def an_early_yes_does_not_count():
    """ok-to-stop --wait says yes only when both clusters can do without the host at the same time"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as first, Cluster(PROGRAMS, election=LONG_LEASE) as second:
        default, default_peer = first.others(first.start())
        web, web_peer = second.others(second.start())
        stop(web_peer)
        with started_on(default, web, "ok-to-stop", "--wait", "--timeout", "15s") as waiter:
            hears(waiter, b"waiting until")
            stop(default_peer)
            does(default, "ok-to-stop", status=NO)
            web_peer.start()
            code, said = result(waiter)
        assert code == TIMED_OUT and b"do not stop this host (see default)" in said, said
        default_peer.start()
        with started_on(default, web, "ok-to-stop", "--wait") as waiter:
            code, said = result(waiter)
        assert code == 0 and said.count(b"alone, this host may be stopped") == 2, said
