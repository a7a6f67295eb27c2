# SPDX-License-Identifier: Apache-2.0
"""The two programs through which each suite runs: Tests/Harness/known-environment.sh and Tests/Harness/reap.py."""

import pathlib
import subprocess
import sys

import cases
from hosts import PATIENCE, ROOT


def the_caller_does_not_matter():
    """a suite inherits no ignored signal, no umask and no variable of electd, but gets its options"""
    report = "grep SigIgn /proc/self/status; umask; echo $SEED $ELECTD_SOCKET $ELECTD_CONF_NODE_NAME $NOTIFY_SOCKET"
    caller = 'umask 077; SEED=7 ELECTD_SOCKET=a ELECTD_CONF_NODE_NAME=b NOTIFY_SOCKET=c "$0" sh -c "$1" & wait'
    seen = subprocess.check_output(["sh", "-c", caller, ROOT / "Tests/Harness/known-environment.sh", report], text=True)
    _, ignored, *rest = seen.split()
    # The C library keeps the signals from 32 on for itself.
    assert int(ignored, 16) % 2**31 == 0 and rest == ["0022", "7"], seen


def a_failed_suite_leaves_no_process():
    """a daemon in another session ends when its suite fails or is interrupted"""
    for ending, status in (("exit 3", 3), ("kill $PPID; wait", 143)):
        script = f"setsid sleep 600 >/dev/null & echo $!; {ending}"
        done = subprocess.run([ROOT / "Tests/Harness/reap.py", "sh", "-c", script], stdout=subprocess.PIPE, timeout=PATIENCE)
        assert done.returncode == status and not pathlib.Path(f"/proc/{int(done.stdout)}").exists(), done


if __name__ == "__main__":
    sys.exit(cases.run([the_caller_does_not_matter, a_failed_suite_leaves_no_process]))
