# SPDX-License-Identifier: Apache-2.0
"""How Node ends after an overrun. The other cases accept a kill, because a busy machine can delay the exit too."""

import signal
import subprocess

import pytest

from harness.paths import ROOT
from harness.waiting import PATIENCE


def status_of_exit(milliseconds, inside=()):
    script = f"require('./exit.js').exit('overrun', {milliseconds})"
    options = {"cwd": ROOT / "Clients/Node", "capture_output": True, "text": True, "timeout": PATIENCE}
    done = subprocess.run([*inside, "node", "-e", script], **options)
    assert done.stderr == "overrun\n"
    return done.returncode


@pytest.mark.case
def an_exit_that_completes_has_status_75():
    """although a shell is waiting to kill the process"""
    assert status_of_exit(milliseconds=2000) == 75


@pytest.mark.case
@pytest.mark.usefixtures("own_namespaces")
def without_a_shell_node_kills_itself():
    """because nothing could end an exit that blocks"""
    no_shell = ["unshare", "--mount", "sh", "-ec", 'mount --bind /dev/null /bin/sh; exec "$@"', "sh"]
    assert status_of_exit(milliseconds=2000, inside=no_shell) == -signal.SIGKILL
