# SPDX-License-Identifier: Apache-2.0
"""Measures each library's query for a view, beside that of another checkout.

  make bench NAME=queries AGAINST=CHECKOUT

The programs take turns, and each round gives the median of its calls. The files of the large cluster are imitated, so
there is no daemon to ask inside the group. A query with `wait` is compared with this checkout's query without it.

A quiet worker usually finds that electd has refreshed status.json since its last query. So single calls are measured
too, after a pause with such a refresh, and after an equal pause without one.
"""

import contextlib
import json
import os
import re
import shutil
import stat
import statistics
import struct
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from harness.clients import installing
from harness.hosts import Cluster, Host
from harness.lease_page import boottime
from harness.machine import memory_disk
from harness.paths import PROGRAMS, ROOT, TEST_PROGRAMS
from harness.processes import outside_the_group

ROUNDS = 21
CALLS = 200
SINGLE_CALLS = 101
# In seconds.
PAUSE = 0.02
MANY_CALLS = 100_000
SWIFT_MANIFEST = """// swift-tools-version: 6.3
import PackageDescription
let package = Package(
    name: "asker",
    dependencies: [.package(name: "electd", path: "electd")],
    targets: [.executableTarget(name: "asker", dependencies: [.product(name: "ElectClient", package: "electd")])]
)
"""

Command = list[str | Path]


def swift_program(package: Path, source: Path, tree: Path) -> Path:
    """Builds the source as a user would, in a package that depends on the checkout."""
    (package / "Sources/asker").mkdir(parents=True)
    shutil.copy(source, package / "Sources/asker")
    (package / "electd").symlink_to(tree.resolve())
    (package / "Package.swift").write_text(SWIFT_MANIFEST)
    products = package / ".build/release"
    options = ["--package-path", package, "--product", "asker", "--static-swift-stdlib", "--build-system", "native"]
    subprocess.check_call([ROOT / "Packaging/build.sh", products, *options], stdout=sys.stderr)
    return products / "asker"


def build(tree: Path, directory: Path) -> dict[str, Command]:
    sources = tree / TEST_PROGRAMS.relative_to(ROOT) / "asker"
    shutil.copytree(tree / "Clients/Node", directory / "node_modules/electd")
    return {
        "Python": ["env", f"PYTHONPATH={tree}/Clients/Python", sys.executable, "-B", sources / "main.py"],
        "Go": installing.go_program(directory / "go", sources / "main.go", package=tree / "Clients/Go"),
        "Node": ["node", shutil.copy(sources / "main.mjs", directory)],
        "Swift": [swift_program(directory / "swift", sources / "main.swift", tree)],
    }


def imitate(host: Host, members: int) -> Path:
    """Returns a socket beside a copy of the host's files that has more members, and is valid for an hour."""
    directory = host.runtime / f"imitated-{members}"
    directory.mkdir()
    status = json.loads((host.runtime / "status.json").read_text())
    status["members"] += [{**status["members"][0], "name": f"n{number}"} for number in range(4, members + 1)]
    (directory / "status.json").write_text(json.dumps(status, separators=(",", ":")))
    page = bytearray((host.runtime / "lease").read_bytes())
    struct.pack_into("<I", page, 8, 0)
    struct.pack_into("<2Q", page, 40, status["decree"], boottime() + 3600 * 10**9)
    # The status revision, which is 0 if the daemon is just replacing its files.
    struct.pack_into("<Q", page, 280, 1)
    (directory / "lease").write_bytes(page)
    os.mknod(directory / "electd.sock", stat.S_IFSOCK | 0o660)
    return directory / "electd.sock"


def refresh(socket: Path) -> None:
    """Replaces an imitated status.json by one with later times, as electd does."""
    text = socket.with_name("status.json").read_text()
    later = re.sub(r'(?<=_until_boottime_ns":)[1-9]\d*', lambda number: str(int(number[0]) + 1), text)
    assert later != text
    socket.with_name("new").write_text(later)
    socket.with_name("new").rename(socket.with_name("status.json"))


@contextlib.contextmanager
def started(command: Command, socket: Path) -> Iterator[subprocess.Popen[str]]:
    words = ["env", f"ELECTD_SOCKET={socket}", *command]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as asker:
        microseconds(asker, CALLS)
        yield asker


def microseconds(asker: subprocess.Popen[str], calls: int) -> float:
    print(calls, file=asker.stdin, flush=True)
    return int(asker.stdout.readline()) / 1000


def pinned(command: Command) -> Command:
    """All programs get the same core, because those of a virtual machine can differ in speed."""
    return ["taskset", "--cpu-list", str(min(os.sched_getaffinity(0))), *command]


def first_calls(command: Command, socket: Path) -> str:
    def after_a_pause(asker: subprocess.Popen[str], is_refreshed: bool) -> float:
        end = time.monotonic() + PAUSE
        if is_refreshed:
            refresh(socket)
        time.sleep(max(0, end - time.monotonic()))
        return microseconds(asker, 1)

    with started(pinned(command), socket) as asker:
        rounds = [(after_a_pause(asker, True), after_a_pause(asker, False)) for _ in range(SINGLE_CALLS)]
    refreshed, paused = map(statistics.median, zip(*rounds))
    return f"{refreshed:.0f} µs after a refresh, {paused:.0f} µs after a pause, {refreshed / paused:.2f} times as long"


def compare(ours: Command, theirs: Command, socket: Path) -> str:
    with started(pinned(ours), socket) as new, started(pinned(theirs), socket) as old:
        rounds = [(microseconds(new, CALLS), microseconds(old, CALLS)) for _ in range(ROUNDS)]
    now, before = map(statistics.median, zip(*rounds))
    return f"{now:.1f} µs instead of {before:.1f} µs, {now / before:.2f} times as long"


def leftovers(command: Command, host: Host) -> str:
    log = host.directory / "connections"
    traced = ["strace", "-Dfqq", "--seccomp-bpf", "--trace=connect", "--signal=none", "-o", log, *command]
    with started(traced, host.socket) as asker:
        before = len(os.listdir(f"/proc/{asker.pid}/fd"))
        microseconds(asker, MANY_CALLS)
        added = len(os.listdir(f"/proc/{asker.pid}/fd")) - before
    return f"{log.read_text().count('electd.sock')} connections, {added} more descriptors"


def main(other: Path) -> None:
    with Cluster(PROGRAMS, election="Lease=2s\nHeartbeat=200ms") as cluster:
        ours = build(ROOT, cluster.directory / "ours")
        theirs = build(other, cluster.directory / "theirs")
        host = cluster.hosts[0]
        with memory_disk(host.runtime, size=1 << 20):
            cluster.start()
            imitated = {members: imitate(host, members) for members in (3, 200)}
            situations = {
                "inside the group": ([], host.socket),
                "outside the group": (outside_the_group(), host.socket),
                "outside, 200 members": (outside_the_group(), imitated[200]),
            }
            for language in ours:
                for name, (user, socket) in situations.items():
                    print(f"{language}, {name}:", compare(user + ours[language], user + theirs[language], socket))
                for members, socket in imitated.items():
                    for name, programs in ("this checkout", ours), ("the other", theirs):
                        print(f"{language}, {members} members, {name}:", first_calls(programs[language], socket))
                print(f"{language}, with wait:", compare([*ours[language], "1"], ours[language], host.socket))
                print(f"{language}, {MANY_CALLS:,} calls:", leftovers(ours[language], host), flush=True)


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve())
