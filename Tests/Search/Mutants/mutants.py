#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Breaks each rule of the protocol in turn, and checks that a test notices.

Passing tests say little about themselves. So the mutants of the lists in this directory are built into a copy of
the tree, and switched on one at a time. A mutant that survives shows a gap in the tests, which is an error.
"""

import argparse
import re
import subprocess
import sys
import time
from pathlib import Path

from branches import branch_of
from mutant import ListError, Mutant, read_lists
from workshop import CORE, TARGETS, TESTS, Workshop

ROOT = Path(__file__).resolve().parents[3]
RULES = {f"R{number}" for number in range(1, 28)} | {"J1", "J2", "J3", "S1", "S2", "K1"}
# The seeds that may be needed to catch a mutant whose entry names a property of the simulator.
PROPERTY_SEEDS = 2000


def bench_of(mutant: Mutant) -> str:
    """The bench: "seeds" for a property of the simulator, "shell" for tests outside the core, otherwise "core"."""
    if mutant.rule.startswith(("J", "R25", "R26")) and mutant.catcher.isidentifier():
        return "seeds"
    needs_daemons = "::" in mutant.catcher
    return "core" if Path(mutant.file).parts[2] in CORE and not needs_daemons else "shell"


def profile_of(mutant: Mutant) -> str:
    """The profile of the simulator whose seeds should catch the mutant."""
    return "swarm" if mutant.rule.startswith("R") else "jobs"


def catchers_of(bench: str) -> str:
    """A text with the names of all Swift tests, assertions and properties that can fail on this bench."""
    built = TARGETS[bench] + [target for group in TESTS[bench] for target in group]
    patterns = [f"{top}/*/{target}/**/*.swift" for target in built for top in ("Sources", "Tests")]
    return "\n".join(path.read_text() for pattern in patterns for path in ROOT.glob(pattern))


def cases_of(bench: str) -> set[str]:
    """The file names of the stories that can fail on this bench, and its Python cases as FILE::FUNCTION."""
    if bench == "core":
        return {path.name for path in ROOT.glob("Tests/Unit/ElectionTests/testdata/*.txt")}
    files = ROOT.glob("Tests/Loopback/*.py") if bench == "shell" else []
    return {f"{path.name}::{name}" for path in files for name in re.findall(r"^def (\w+)", path.read_text(), re.M)}


def check_lists(mutants: list[Mutant]) -> None:
    """Checks that each rule has a mutant, and that each mutant fits the present code and tests."""
    named = {mutant.rule for mutant in mutants}
    if named != RULES:
        raise ListError(f"rules without a mutant, or mutants of no rule: {sorted(named ^ RULES)}")
    misfits = []
    catchers = {bench: catchers_of(bench) for bench in TESTS}
    cases = {bench: cases_of(bench) for bench in TESTS}
    for mutant in mutants:
        bench = bench_of(mutant)
        for catcher in filter(None, (mutant.catcher, mutant.second_catcher)):
            names = cases[bench] if catcher.endswith(".txt") or "::" in catcher else catchers[bench]
            # The message of a trap is put together at run time.
            if not (catcher.startswith("Fatal error") or catcher in names):
                misfits.append(f"{mutant.name}: its bench lacks the test that should catch it: {catcher}")
        try:
            branch_of(mutant, (ROOT / mutant.file).read_text())
        except (ListError, FileNotFoundError) as error:
            misfits.append(str(error))
    if misfits:
        raise ListError("\n".join(misfits))


def some_of(mutants: list[Mutant]) -> list[Mutant]:
    """One mutant of the core from each group. Another commit selects other ones."""
    commit = subprocess.run(
        ["git", "rev-parse", "--short=7", "HEAD"], cwd=ROOT, capture_output=True, text=True
    )
    number = int(commit.stdout.strip() or "1", 16)
    chosen = []
    for group in dict.fromkeys(mutant.group for mutant in mutants):
        members = [one for one in mutants if one.group == group and bench_of(one) == "core"]
        if members:
            chosen.append(members[number % len(members)])
    return chosen


class Trial:
    """Tries mutants, and keeps the failures."""

    def __init__(self, workshop: Workshop, seeds: int):
        self.workshop = workshop
        self.seeds = seeds
        self.failures: list[str] = []

    def prepare(self, bench: str, mutants: list[Mutant]) -> None:
        """Checks that the copy builds, and passes while no rule is broken. Otherwise the results mean nothing."""
        began = time.monotonic()
        self.workshop.build(bench)
        self.workshop.choose(None)
        built = time.monotonic()
        self.workshop.limit = 1800
        found = self.workshop.test(bench)
        if bench == "shell":
            for catcher in sorted({mutant.catcher for mutant in mutants}):
                found += [f"{catcher}: {line}" for line in self.workshop.test_only(bench, catcher)]
        if found:
            raise SystemExit(f"mutants: the copy fails before it is broken: {found[0]}")
        passed = time.monotonic()
        # A mutant that makes a test run forever is caught by this limit.
        self.workshop.limit = 60 + 10 * (passed - built)
        print(
            f"{bench}: built in {built - began:.0f} s, tests pass in {passed - built:.1f} s",
            flush=True,
        )

    def run(self, mutant: Mutant) -> None:
        """Breaks a rule, and runs the tests."""
        began = time.monotonic()
        self.workshop.choose(mutant)
        try:
            verdict, is_caught = self._judge(mutant)
        finally:
            self.workshop.choose(None)
        if not is_caught:
            self.failures.append(f"{mutant.name}: {verdict}")
        print(f"{mutant.rule:4} {mutant.name}: {mutant.sentence}")
        print(f"     {verdict} [{time.monotonic() - began:.0f} s]", flush=True)

    def _judge(self, mutant: Mutant) -> tuple[str, bool]:
        bench = bench_of(mutant)
        found = self._test(bench, mutant)
        seeds = self._play() if self.seeds and bench == "core" else ""
        expected = [line for line in found if mutant.catcher in line]
        if expected and mutant.second_catcher:
            second = self.workshop.test_only(bench, mutant.second_catcher)
            if not second:
                return f"IS NOT CAUGHT BY '{mutant.second_catcher}'{seeds}", False
            return f"caught by {expected[0][:150]}, and by {second[0][:150]}{seeds}", True
        if expected:
            more = f", and {len(found) - 1} more" if len(found) > 1 else ""
            return f"caught by {expected[0][:150]}{more}{seeds}", True
        if found:
            by = "; ".join(line[:150] for line in found[:5])
            return f"IS NOT CAUGHT BY '{mutant.catcher}', but by {by}{seeds}", False
        return f"SURVIVES{seeds}", False

    def _test(self, bench: str, mutant: Mutant) -> list[str]:
        if bench == "seeds":
            return self._search(mutant)
        return self.workshop.test(bench, mutant.catcher)

    def _search(self, mutant: Mutant) -> list[str]:
        """Searches for a seed that breaks the mutant's property, and checks that it passes without the mutant."""
        profile = profile_of(mutant)
        found = self.workshop.seeds(1, PROPERTY_SEEDS, profile, mutant.catcher)
        self.workshop.choose(None)
        for seed in map(int, re.findall(r"^seed (\d+):", "\n".join(found), re.M)):
            if broken := self.workshop.seeds(seed, seed, profile):
                raise SystemExit(f"mutants: the copy fails before it is broken: profile {profile}, {broken[0]}")
        return found

    def _play(self) -> str:
        broken = self.workshop.seeds(1, self.seeds)
        return f"; {broken[0][:150]}" if broken else f"; seeds 1 to {self.seeds} pass"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--some", action="store_true", help="one from each group of rules")
    parser.add_argument("--list", action="store_true", help="only list the mutants")
    parser.add_argument("--seeds", type=int, default=0, help="also run this many seeds of the simulator")
    parser.add_argument("names", nargs="*", help="the mutants; all by default")
    arguments = parser.parse_args()

    mutants = read_lists(Path(__file__).parent)
    check_lists(mutants)
    # All mutants are built, so that another selection needs no new build.
    workshop = Workshop(ROOT, mutants)
    if arguments.some:
        mutants = some_of(mutants)
    if unknown := set(arguments.names) - {mutant.name for mutant in mutants}:
        raise ListError(f"there is no mutant {', '.join(sorted(unknown))}")
    if arguments.names:
        mutants = [one for one in mutants if one.name in arguments.names]
    if arguments.list:
        for mutant in mutants:
            print(f"{mutant.rule:4} {mutant.name}: {mutant.sentence}")
        print(f"{len(mutants)} mutants")
        return 0

    began = time.monotonic()
    workshop.refresh()
    if arguments.seeds:
        workshop.build("seeds")
    trial = Trial(workshop, arguments.seeds)
    for bench in ("core", "shell", "seeds"):
        there = [mutant for mutant in mutants if bench_of(mutant) == bench]
        if there:
            trial.prepare(bench, there)
        for mutant in there:
            trial.run(mutant)
    print(
        f"{len(mutants) - len(trial.failures)} of {len(mutants)} mutants are caught, "
        f"{time.monotonic() - began:.0f} s"
    )
    for failure in trial.failures:
        print(f"mutants: {failure}", file=sys.stderr)
    return 1 if trial.failures else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except ListError as error:
        sys.exit(f"mutants: {error}")
