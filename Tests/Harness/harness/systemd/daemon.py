# SPDX-License-Identifier: Apache-2.0
"""Asks the daemon of a machine, and reads its journal."""

import contextlib
import json

from harness.systemd.fleet import fleet

KEY = "/etc/electd/cluster.key"


def says(machine):
    """The line that `systemctl status electd` shows."""
    return machine.show("electd.service", "StatusText")["StatusText"]


def follower():
    """A follower and the leader."""
    leader = fleet.ready()
    return fleet.others(leader)[0], leader


@contextlib.contextmanager
def moved(machine, path):
    """Moves a file away until the block ends, and yields a function that brings it back earlier."""
    away = f"/root/away{path.replace('/', '-')}"
    machine.run("mv", path, away, check=True)
    try:
        yield lambda: machine.run("mv", away, path, check=True)
    finally:
        machine.run("sh", "-c", f"[ ! -e {away} ] || mv {away} {path}")


def led_since(machine):
    """When the machine logged that it leads, in microseconds of the clock that all machines share."""
    return said_at(machine, f"leader elected: {machine.name} (this host)", "-u", "electd")


def said_at(machine, beginning, *matches):
    """The time of the last journal entry that begins like this."""
    text = machine.run("journalctl", *matches, "-b", "-o", "json", "-n", "50", "--no-pager").stdout
    entries = [json.loads(line) for line in text.splitlines()]
    found = [e for e in entries if str(e["MESSAGE"]).startswith(beginning)]
    assert found, f"{machine.name} does not say {beginning!r}"
    return int(found[-1]["__MONOTONIC_TIMESTAMP"])


def electctl(machine, line, token=None, code=0):
    done = machine.run("electctl", *line.split(), given=token)
    assert done.returncode == code, f"{machine.name}: {line}: {done}\n{machine.journal('-n', '30')}"
    return done.stdout + done.stderr
