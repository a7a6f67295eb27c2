# SPDX-License-Identifier: Apache-2.0
"""Which cluster electctl selects. Tests/Systemd/instance_cases.py runs the instances themselves."""

import os
import subprocess

import pytest

from harness.paths import PROGRAMS


@pytest.mark.case
@pytest.mark.parametrize(
    ("line", "code", "text"),
    [
        ("electctl --instance absent leave", 69, "no instance absent"),
        ("electctl drain --instance=absent", 69, "no instance absent"),
        ("ELECTD_INSTANCE=absent electctl is-leader", 69, "no instance absent"),
        ("ELECTD_INSTANCE=other ELECTD_SOCKET=a.sock electctl --instance absent job", 69, "no instance absent"),
        ("ELECTD_INSTANCE=absent electctl leader --socket a.sock", 69, "there is no a.sock"),
        ("ELECTD_SOCKET=electd@web/a.sock electctl leader", 69, "there is no electd@web/a.sock"),
        ("ELECTD_INSTANCE=absent ELECTD_SOCKET=a.sock electctl job", 2, "select different clusters"),
        ("electctl --instance absent job --socket a.sock", 2, "select different clusters"),
        ("electctl --all --instance absent job", 2, "not both"),
        ("electctl --all status --json", 2, "--json works for one cluster"),
        ("electctl --all watch", 2, "one cluster at a time"),
        ("electctl --all run true", 2, "one cluster at a time"),
        ("electctl --all key rotate", 2, "one cluster at a time"),
        ("electctl --all set db2 address=10.0.0.9", 2, "one cluster at a time"),
        ("electctl --instance '' job", 2, "not a valid name"),
        ("electctl job --instance", 2, "not a valid name"),
        ("electctl --instance absent create", 2, "add --port"),
        ("electctl run --socket a.sock --no-wait ls --all", 69, "a.sock"),
    ],
)
def selection(line, code, text, tmp_path):
    """options outrank variables, and neither a contradiction nor an unknown name reaches the default cluster"""
    environment = {"PATH": f"{os.path.abspath(PROGRAMS)}:{os.defpath}"}
    done = subprocess.run(["sh", "-c", line], capture_output=True, text=True, env=environment, cwd=tmp_path, timeout=60)
    assert (done.returncode, text in done.stderr) == (code, True), done.stderr
