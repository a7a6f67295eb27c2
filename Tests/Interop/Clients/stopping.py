# SPDX-License-Identifier: Apache-2.0
"""Which errors count as an obedient stop. Each program prints its verdict on the errors of real libraries."""

import subprocess
import sys

import pytest

from harness import swift_program
from harness.clients import installing
from harness.hosts import LONG_LEASE, Cluster, free_ports
from harness.paths import PROGRAMS, TEST_PROGRAMS
from harness.waiting import PATIENCE

SOURCES = TEST_PROGRAMS / "stopper"
# For each language, the errors that the request to stop has caused, and the others.
EXPECTED = {
    "Python": (
        "cancelled_future cancelled_task wrapped cancelled_group",
        "mixed_group timeout similar_name failed_clean_up killed_child",
    ),
    "Go": (
        "request wrapped grpc cancelled_query late_commit",
        "failed_clean_up deadlock killed_child unasked panic",
    ),
    "Node": ("request axios wrapped own_reason", "failed_clean_up similar_name killed_child"),
    "Swift": ("request named wrapped", "failed_clean_up timeout"),
}


def build(language, path):
    match language:
        case "Python":
            return ["env", f"PYTHONPATH={installing.python_package()}", sys.executable, "-B", SOURCES / "main.py"]
        case "Go":
            return installing.go_program(path, SOURCES / "main.go")
        case "Node":
            return ["env", "NODE_PATH=/usr/share/nodejs", *installing.node_program(path, SOURCES / "main.mjs")]
        case "Swift":
            return [swift_program.build((SOURCES / "main.swift").read_text(), path, PROGRAMS)]


@pytest.mark.case
@pytest.mark.parametrize("language", EXPECTED)
def an_obedient_stop_is_no_failure(language, tmp_path, monkeypatch):
    """but any other error is, because it may have left work running"""
    command = build(language, tmp_path / "program")
    with Cluster(PROGRAMS, [f"127.0.0.1:{free_ports(1)[0]}"], election=LONG_LEASE) as cluster:
        monkeypatch.setenv("ELECTD_SOCKET", str(cluster.start().socket))
        monkeypatch.setenv("TMPDIR", str(cluster.directory))
        done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE)
    obedient, failures = (names.split() for names in EXPECTED[language])
    expected = [f"obeys {name}" for name in obedient] + [f"fails {name}" for name in failures]
    assert done.stdout.splitlines() == expected, done.stderr
