# SPDX-License-Identifier: Apache-2.0
"""For each number on its input, makes so many queries, and prints their median in nanoseconds.

An argument gives the seconds for which each query may wait for a leader.
"""

import sys
import time

import electd

wait = int(sys.argv[1]) if sys.argv[1:] else 0
for line in sys.stdin:
    times: list[int] = []
    for _ in range(int(line)):
        began = time.perf_counter_ns()
        assert electd.get_view(wait=wait).leader
        times.append(time.perf_counter_ns() - began)
    print(sorted(times)[len(times) // 2], flush=True)
