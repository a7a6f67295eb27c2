# SPDX-License-Identifier: Apache-2.0
"""Adds up the JUnit reports of pytest and Swift Testing, and fails unless they show a pass."""

import argparse
import pathlib
import sys
from xml.etree import ElementTree

# The reasons that the traits `.slow` and `.long` give. Such a test lacks nothing, but belongs to another suite.
SLOW = "left to 'make test-slow'"
LONG = "left to 'make test-long'"


def allowed_skips(file):
    """The names in a file whose lines read `name: reason`. A name without a reason does not count."""
    rows = (line.partition(": ") for line in file.read_text().splitlines())
    return {name for name, _, reason in rows if reason.strip()}


def results(report):
    """Yields the name, the outcome and the message of each test in a report."""
    try:
        tests = ElementTree.parse(report).findall(".//testcase")
    except (OSError, ElementTree.ParseError):
        tests = []
    if not tests:
        yield report.stem, "failed", "the suite ended without a result"
    for test in tests:
        name = f"{test.get('classname')}.{test.get('name')}"
        failures = test.findall("failure") + test.findall("error")
        if reasons := failures or test.findall("skipped"):
            message = reasons[0].get("message") or reasons[0].text or ""
            yield name, "failed" if failures else "skipped", message.partition("\n")[0]
        else:
            yield name, "passed", ""


def slow_marks_differ(name, outcome, message):
    """Whether a Swift test of the quick suite has only one of the trait `.slow` and the suffix `_slow`.

    With the trait alone, it would run neither in the quick suite nor in the slow one.
    """
    has_trait = outcome == "skipped" and message == SLOW
    # pytest appends the parameters of a case in brackets, and these may contain any text.
    has_suffix = "_slow(" in name.partition("[")[0]
    return has_trait != has_suffix


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--skips", type=pathlib.Path, help="count each skip that this file does not list as a failure")
    parser.add_argument("--quick", action="store_true", help="the reports are from the quick suite")
    parser.add_argument("reports", type=pathlib.Path, nargs="+")
    options = parser.parse_args()

    counts = {"passed": 0, "failed": 0, "skipped": 0}
    for report in options.reports:
        for name, outcome, message in results(report):
            if options.quick and outcome != "failed" and slow_marks_differ(name, outcome, message):
                outcome = "failed"
                message = "a slow test needs both the trait .slow and a name that ends in _slow"
            if outcome == "skipped" and message in (SLOW, LONG):
                continue
            if outcome == "skipped" and options.skips and name not in allowed_skips(options.skips):
                outcome, message = "failed", f"{options.skips} does not list this skip: {message}"
            counts[outcome] += 1
            if outcome != "passed":
                print(f"{outcome} {name}: {message}")
    print(", ".join(f"{count} {outcome}" for outcome, count in counts.items()))
    return 1 if counts["failed"] or not counts["passed"] else 0


if __name__ == "__main__":
    sys.exit(main())
