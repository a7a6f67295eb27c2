# SPDX-License-Identifier: Apache-2.0
"""Measures what the SQL fence of electd-recipes(7) costs a leader that writes through many connections at once.

  make bench NAME=fence

Each transaction inserts a row, and then works for 10 ms. The rounds with and without the fence take turns.
"""

import concurrent.futures
import statistics
import tempfile
import time
from pathlib import Path

from harness.interop.databases import Connection, MariaDB, PostgreSQL, printed
from harness.machine import Network

CONNECTIONS = 16
ROUNDS = 7
# In seconds.
ROUND = 3.0
WORK = 0.01


def commits(connection: Connection, ending: list[str], until: float) -> int:
    count = 0
    while time.monotonic() < until:
        connection.run("BEGIN")
        connection.insert(1, "order")
        time.sleep(WORK)
        for statement in ending:
            connection.run(statement)
        count += 1
    return count


def rate(connections: list[Connection], ending: list[str]) -> float:
    began = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(len(connections)) as threads:
        total = sum(threads.map(lambda connection: commits(connection, ending, began + ROUND), connections))
    return total / (time.monotonic() - began)


def main() -> None:
    _, fence, commit = printed("BEGIN;")
    fenced_ending = [fence.replace(":epoch", "1"), commit]
    for kind in PostgreSQL, MariaDB:
        with tempfile.TemporaryDirectory(dir="/var/tmp") as name, Network(1, 4) as network:
            Path(name).chmod(0o755)
            with kind(Path(name), network) as database:
                connections = [database.connect() for _ in range(CONNECTIONS)]
                rounds = [(rate(connections, [commit]), rate(connections, fenced_ending)) for _ in range(ROUNDS)]
        plain, fenced = map(statistics.median, zip(*rounds))
        print(f"{kind.__name__}: {fenced:.0f} transactions a second instead of {plain:.0f}, {fenced / plain:.0%}")


if __name__ == "__main__":
    main()
