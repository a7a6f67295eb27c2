# SPDX-License-Identifier: Apache-2.0
"""Reads counts in the LCOV format, writes the lines that never ran to a file, and prints a total for each module."""

import collections
import pathlib
import re
import sys


def main():
    counted, missed = collections.Counter(), collections.Counter()
    with open(sys.argv[1], "w") as listing:
        for name, record in re.findall(r"^SF:(.*?)\n(.*?)^end_of_record", sys.stdin.read(), re.M | re.S):
            path = pathlib.Path(name).resolve().relative_to(pathlib.Path.cwd())
            module, source = path.parts[2], path.read_text().split("\n")
            for number, count in re.findall(r"^DA:(\d+),(\d+)", record, re.M):
                counted[module] += 1
                if count == "0":
                    missed[module] += 1
                    print(f"{path}:{number}: {source[int(number) - 1]}", file=listing)
    if not counted:
        sys.exit("coverage: llvm-cov has reported no lines")
    row = "{:14} {:>6} {:>7}".format
    print(row("module", "lines", "missed"))
    for module, lines in counted.items():
        print(row(module, lines, missed[module]))
    print(row("total", counted.total(), missed.total()))


if __name__ == "__main__":
    main()
