# SPDX-License-Identifier: Apache-2.0
"""Edits of electd.conf that only `electctl set` can put into force."""

import json
import signal
from collections.abc import Iterator

import pytest

from harness.electctl import advised, alone, configure, does, restart
from harness.hosts import LONG_LEASE, Host
from harness.waiting import eventually


@pytest.fixture
def host() -> Iterator[Host]:
    with alone(election=LONG_LEASE) as leader:
        yield leader


def reload(host: Host) -> tuple[bool, str]:
    """Whether electd accepts its file, and what it logs about it."""
    before = len(host.journal)
    host.send(signal.SIGHUP)
    eventually("the end of the reload", lambda: " reloaded" in host.journal[before:])
    said = host.journal[before:]
    return "not reloaded" not in said, said


def append(host: Host, lines: str) -> None:
    host.configuration.write_text(f"{host.configuration.read_text()}{lines}\n")


@pytest.mark.case
def ignored_edit_is_refused(host: Host) -> None:
    """a reload refuses each such edit, and accepts it after the command that it has named"""
    for lines in (
        "[Election]\nAdmission=approve",
        "[Election]\nLease=20s\nHeartbeat=200ms",
        "[Node]\nPriority=7",
        "[Node]\nLabel=port=80",
        f"[Node]\nAddress={host.endpoint} 127.0.0.2:7377",
    ):
        append(host, lines)
        for _ in range(2):
            is_accepted, said = reload(host)
            assert not is_accepted, said
        does(host, *advised(said)[0].split())
        assert reload(host)[0], lines


@pytest.mark.case
def unchanged_lines_pass(host: Host) -> None:
    """after `electctl set`, the old lines may stay, be brought up to date one by one, or be deleted"""
    does(host, "set", "lease=20s", "heartbeat=200ms")
    assert reload(host)[0]
    configure(host, "Lease=10s", "Lease=20s")
    assert reload(host)[0]
    configure(host, "Heartbeat=100ms", "")
    assert reload(host)[0]


@pytest.mark.case
def only_an_edit_to_the_default_is_reported(host: Host) -> None:
    """a reload refuses such an edit too, but a line that already repeats the default gets no advice"""
    append(host, "[Election]\nLease=2s")
    is_accepted, said = reload(host)
    assert not is_accepted and advised(said) == ["set lease=2s"], said
    before = len(host.journal)
    restart(host)
    assert reload(host)[0]
    assert "Lease=" not in host.journal[before:] + host.electctl("doctor", "--config", str(host.configuration))[1]


@pytest.mark.case
def another_name_is_refused(host: Host) -> None:
    """neither the cluster nor the host can be renamed by a reload"""
    for name in ("test", host.name):
        configure(host, f"Name={name}\n", "Name=other\n")
        is_accepted, said = reload(host)
        assert not is_accepted and "is other" in said, said
        assert name == "test" or "and this host is n1: put that name back" in said, said
        configure(host, "Name=other\n", f"Name={name}\n")
        assert reload(host)[0]


@pytest.mark.case
def mistake_is_not_applied(host: Host) -> None:
    """a reload names the line of a mistake, or a key that needs a restart, and the host keeps leading"""
    append(host, "[Node]\nPrioritiy=0")
    is_accepted, said = reload(host)
    line = len(host.configuration.read_text().splitlines())
    assert not is_accepted and "the old one stays in force" in said, said
    assert f"{host.configuration}:{line}: " in said, said
    configure(host, "[Node]\nPrioritiy=0", "[Paths]\nState=/x")
    host.send(signal.SIGHUP)
    host.logs("restart electd to apply the change of Paths.State")
    assert does(host, "leader", "--print", "name,epoch") == "n1 1"


@pytest.mark.case
def doctor_reports_open_admission(host: Host) -> None:
    """a restart cannot refuse Admission=approve, so the doctor has a fault until the cluster agrees"""

    def faults() -> list[str]:
        report = json.loads(host.electctl("doctor", "--json", "--config", str(host.configuration))[1])
        found = [finding for part in report["examinations"] for finding in part["findings"] if finding["fault"]]
        return [finding["word"] for finding in found if finding["word"].startswith("configuration-")]

    append(host, "[Election]\nAdmission=approve")
    restart(host)
    assert faults() == ["configuration-admission"]
    does(host, "set", "admission=approve")
    assert faults() == []
    configure(host, "Admission=approve", "Admission=open")
    assert faults() == []
