# SPDX-License-Identifier: Apache-2.0
"""Watches from outside on which machines something is at work. It knows nothing of electd or systemd.

A probe gets the directory of a machine's PID 1 in /proc, and returns whether the thing is there now.
"""

import contextlib
import functools
import os
import pathlib
import socket
import struct
import threading
import time


def process(name):
    return lambda machine: name in _processes(machine)


@functools.cache
def _processes(machine):
    names = set()
    for pid in filter(str.isdigit, os.listdir(f"{machine}/root/proc")):
        with contextlib.suppress(OSError), open(f"{machine}/root/proc/{pid}/stat", "rb", 0) as file:
            name, _, state = os.fsdecode(file.read(80)).partition("(")[2].rpartition(") ")
            # A script in /etc/init.d has the name of its service, and package scripts run it on every host.
            if not state.startswith("Z") and not os.readlink(f"{machine}/root/proc/{pid}/exe").endswith("/dash"):
                names.add(name)
    return names


def listed(table, text):
    """A line in a table of the kernel, such as `mountinfo`."""
    return lambda machine: text in pathlib.Path(machine, table).read_text()


def _replies(path, request, wanted):
    with socket.socket(socket.AF_UNIX) as stream:
        stream.settimeout(2)
        stream.connect(path)
        stream.sendall(request)
        return wanted in stream.makefile("rb").read()


def redis_write(machine):
    return _replies(f"{machine}/root/run/redis/redis.sock", b"SET a b\r\nQUIT\r\n", b"+OK\r\n+OK")


def postgresql_write(machine):
    def sized(body):
        return struct.pack("!I", len(body) + 4) + body

    request = sized(b"\0\3\0\0user\0root\0database\0postgres\0\0")
    request += b"Q" + sized(b"INSERT INTO writes VALUES (1)\0") + b"X" + sized(b"")
    return _replies(f"{machine}/root/run/postgresql/.s.PGSQL.5432", request, b"INSERT 0 1")


class Effects(threading.Thread):
    """Runs all probes on all machines, with a pause of 50 ms, inside a `with`."""

    def __init__(self, machines, probes):
        super().__init__(daemon=True)
        self.machines, self.probes = machines, probes
        self.places = {}
        self.overlaps = set()
        self.rounds = 0
        # The longest time for which each thing was nowhere.
        self.gaps = {}
        self._ends = threading.Event()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self._ends.set()
        self.join()

    def _has(self, machine, probe):
        try:
            directory = f"/proc/{machine.pid()}"
            # Early in a boot its root is still ours, where the processes of all machines are listed.
            return not os.path.samefile(f"{directory}/root", "/") and probe(directory)
        except (OSError, AttributeError):  # The machine is off, or is being switched off.
            return False

    def run(self):
        seen_at = {}
        while not self._ends.wait(0.05):
            _processes.cache_clear()
            for name, probe in self.probes.items():
                found = [machine for machine in self.machines if self._has(machine, probe)]
                if len(found) > 1:
                    # It may have moved between two looks, so look at the first machine again.
                    _processes.cache_clear()
                    if self._has(found[0], probe):
                        self.overlaps.add((name, *(machine.name for machine in found)))
                if found:
                    now = time.monotonic()
                    self.gaps[name] = max(self.gaps.get(name, 0), now - seen_at.get(name, now))
                    seen_at[name] = now
                self.places[name] = [machine.name for machine in found]
            self.rounds += 1
