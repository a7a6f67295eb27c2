# SPDX-License-Identifier: Apache-2.0
"""Observes a floating address from outside: which machines have it, and when a client gets no answer."""

import datetime
import json
import os
import subprocess
import sys
import tempfile
import time

# Sends an echo request every 5 ms, and for each answer prints when the request was sent.
ECHO = """
import os, select, socket, struct, sys, time
host = sys.argv[1]
v6 = ":" in host
family, protocol = (socket.AF_INET6, 58) if v6 else (socket.AF_INET, 1)
link = socket.socket(family, socket.SOCK_RAW, protocol)
link.setblocking(False)
kind, reply, header = (128, 129, 0) if v6 else (8, 0, 20)
sent, mine, number, due = {}, os.getpid() & 0x7FFF, 0, time.monotonic()
while True:
    number = (number + 1) % 50000
    total = (kind << 8) + mine + number
    total = (total & 0xFFFF) + (total >> 16)
    sent[number] = time.time()
    try:
        link.sendto(struct.pack("!BBHHH", kind, 0, ~total & 0xFFFF, mine, number), (host, 0))
    except OSError:
        pass
    due += 0.005
    while (left := due - time.monotonic()) > 0:
        if select.select([link], [], [], left)[0]:
            bytes = link.recv(2048)[header:]
            if bytes[0] == reply and struct.unpack("!H", bytes[4:6])[0] == mine:
                print(sent[struct.unpack("!H", bytes[6:8])[0]], flush=True)
"""

# Asks a web server every 20 ms, and prints the time of each answer.
GET = r"""
import socket, sys, time
while True:
    try:
        with socket.create_connection((sys.argv[1], 80), 0.05) as link:
            link.sendall(b"GET /up HTTP/1.0\r\n\r\n")
            if b" 200 " in link.recv(100):
                print(time.time(), flush=True)
    except OSError:
        pass
    time.sleep(0.02)
"""


class Answers:
    """The answers that a client gets from an address, which it asks all the time until the block ends."""

    def __init__(self, client, address, program=ECHO):
        # The machines have no Python, so the client runs outside, in the network namespace of the machine.
        inside = ["ip", "netns", "exec", client.namespace]
        self._words = [*inside, sys.executable, "-c", program, address]
        self._file = tempfile.TemporaryFile("w+")

    def __enter__(self):
        self._process = subprocess.Popen(self._words, stdout=self._file)
        return self

    def __exit__(self, *_):
        self._process.kill()
        self._process.wait()

    def times(self):
        # The client shares the offset of this file, so read without moving it.
        file = self._file.fileno()
        return [float(line) for line in os.pread(file, os.fstat(file).st_size, 0).split()[:-1]]

    def longest_silence(self, since):
        """The longest time in seconds for which no request was answered."""
        times = [since, *(time for time in self.times() if time >= since)]
        return max(after - before for before, after in zip(times, times[1:]))


class Holders:
    """The machines that have an address, by the messages of their kernels.

    The end of the `with` checks that no two machines had the address at once."""

    def __init__(self, machines, address):
        self._address = address
        self._machines = machines
        self._monitors = {}
        self._changes = []

    def __enter__(self):
        for machine in self._machines:
            self.follow(machine)
        return self

    def follow(self, machine):
        """Begins to record the changes on a machine. After a power cut this is needed again."""
        file = tempfile.TemporaryFile("w+")
        words = ["ip", "-tshort", "-o", "-n", machine.namespace, "monitor", "address"]
        self._monitors[machine.name] = (subprocess.Popen(words, stdout=file, stderr=subprocess.DEVNULL), file)

    def lost(self, machine):
        """Records that a machine lost the address in a power cut."""
        self._stop(machine.name)
        self._changes.append((time.time(), machine.name, False))

    def _lines(self, name):
        """The messages of a machine's kernel about the address."""
        # The monitor shares the offset of this file, so read without moving it.
        file = self._monitors[name][1].fileno()
        text = os.pread(file, os.fstat(file).st_size, 0).decode()
        return [line for line in text.splitlines() if f" {self._address}/" in line]

    def removals(self, machine):
        """How often the address was removed from a machine since its boot."""
        return sum("Deleted" in line for line in self._lines(machine.name))

    def _stop(self, name):
        self._monitors[name][0].kill()
        self._monitors[name][0].wait()
        for line in self._lines(name):
            at = datetime.datetime.fromisoformat(line[1 : line.index("]")]).timestamp()
            self._changes.append((at, name, "Deleted" not in line))
        del self._monitors[name]

    def __exit__(self, kind, *_):
        for name in list(self._monitors):
            self._stop(name)
        if kind is None:
            self.check()

    def check(self):
        holder = None
        self._changes.sort()
        for _, name, has in self._changes:
            assert not has or holder in (None, name), (
                f"{holder} and {name} have {self._address} at once: {json.dumps(self._changes)}"
            )
            if has:
                holder = name
            elif holder == name:
                holder = None
