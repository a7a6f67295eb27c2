# SPDX-License-Identifier: Apache-2.0
"""The copy of the tree in which the mutants are built and tested.

The copy has a branch for each mutant (see branches.py). Its manifest is the real one without most targets.
There are three benches, which are builds with different targets, each in its own directory:

    core    the pure modules and their tests; a minute
    shell   also the programs and their tests; several minutes
    seeds   the simulator, optimised
"""

import fcntl
import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

from branches import selector, with_branches
from mutant import Mutant

CORE = [
    "ElectTypes", "Paxos", "Placement", "Election", "Wire", "RecordFormat", "Scenarios", "GoldenFile", "LongTests",
    "ForkIsolation", "JobTypes",
]
SHELL = CORE + [
    "CLinux", "Linux", "CSystemd", "Systemd", "Config", "Control", "StateStore", "Session", "JobRules", "JobHost",
    "Daemon", "ElectClient", "FakeElectd", "electd-switch", "HealthChecks", "VirtualIP", "electd", "electctl",
    "CommandSupport", "QueryCommands", "SetupCommands", "MaintenanceCommands", "Doctor", "JobCommands",
    "SystemdBus", "electbench",
    # Of this module, only the tests that a mutant names are run.
    "ElectctlTests",
]

# The tests of each bench. The second group takes longer, and runs only if the first one finds nothing.
TESTS = {
    "core": [["PaxosTests", "PlacementTests", "ElectionTests"], ["WireTests", "RecordFormatTests"]],
    "shell": [["DaemonTests", "JobRulesTests", "ElectdSwitchTests"], ["SessionTests", "LinuxTests"]],
    "seeds": [],
}
SEEDS = [
    "ElectTypes", "Paxos", "Placement", "Election", "Wire", "RecordFormat", "Session", "JobRules", "JobHost",
    "JobTypes", "Simulator", "seeds",
]
TARGETS = {"core": CORE, "shell": SHELL, "seeds": SEEDS}
BUILDS = {
    "core": ["debug", "--build-tests"],
    "shell": ["debug", "--build-tests"],
    "seeds": ["release", "--product", "seeds"],
}

MANIFEST_TAIL = """
let bench = Context.environment["MUTANTS_BENCH"] ?? "core"
package.targets.append(.executableTarget(name: "seeds", dependencies: ["Simulator"]))
package.targets.removeAll {{ !({targets}[bench] ?? []).contains($0.name) }}
package.products = []
if bench == "core" {{ package.dependencies = [] }}
"""

# The last line of a process that breaks an invariant.
TRAP = r"(?:Fatal error|Precondition failed|Assertion failed)(?:: .*)?"
ISSUE = r"^✘ Test (.*) recorded an issue (?:with .* )?at (\S+):\d+"
# The exit status of timeout(1).
TIMED_OUT = 124
# The exit status of a test program in which no test matches the filter.
NO_TESTS = 69
# The time limit for each seed of a search. On average, a seed of `jobs` needs a second of processor time.
SECONDS_PER_SEED = 4


class Workshop:
    """The copy, and its builds."""

    def __init__(self, root: Path, mutants: list[Mutant]):
        self.root = root
        self.home = root / ".build-mutants"
        self.tree = self.home / "tree"
        self.choice = self.home / "choice"
        self.numbers = {mutant: number for number, mutant in enumerate(mutants, 1)}
        # How long the tests of a bench may take, in seconds.
        self.limit = 600.0

    def refresh(self) -> None:
        """Copies the tree and adds the mutants. Unchanged files keep their time, so they are not built again."""
        # Wait for any other run, which would switch the mutants of this one. The lock ends with the process.
        self.home.mkdir(exist_ok=True)
        fcntl.flock(os.open(self.home, os.O_RDONLY), fcntl.LOCK_EX)
        wanted = {Path("Package.swift"): self._manifest()}
        # The golden tests compare their files with the releases that it names.
        wanted[Path("CHANGELOG.md")] = (self.root / "CHANGELOG.md").read_bytes()
        for part in ("Sources", "Tests", "Benchmarks", "Packaging/systemd"):
            for path in (self.root / part).rglob("*"):
                if path.is_file() and "__pycache__" not in path.parts:
                    wanted[path.relative_to(self.root)] = path.read_bytes()
        seeds = self.root / "Tests/Search/Mutants/Seeds.swift"
        wanted[Path("Sources/seeds/Seeds.swift")] = seeds.read_bytes()
        for file in {Path(mutant.file) for mutant in self.numbers}:
            numbers = {mutant: number for mutant, number in self.numbers.items() if Path(mutant.file) == file}
            wanted[file] = with_branches(wanted[file].decode(), numbers).encode()
            wanted[Path(*file.parts[:3], "ChosenMutant.swift")] = selector(self.choice).encode()
        for path in list(self.tree.rglob("*")):
            if path.is_file() and path.relative_to(self.tree) not in wanted:
                path.unlink()
        has_inlinable_changed = False
        for path, content in wanted.items():
            copy = self.tree / path
            if not copy.exists() or copy.read_bytes() != content:
                copy.parent.mkdir(parents=True, exist_ok=True)
                copy.write_bytes(content)
                if path.suffix == ".swift" and b"@inlinable" in content:
                    has_inlinable_changed = True
        # An incremental build does not notice that the body of an inlined function has changed.
        if has_inlinable_changed:
            for source in self.tree.rglob("*.swift"):
                source.touch()

    def _manifest(self) -> bytes:
        text = (self.root / "Package.swift").read_text()
        rows = []
        for bench, targets in TARGETS.items():
            names = ", ".join(f'"{target}"' for target in targets + sum(TESTS[bench], []))
            rows.append(f'"{bench}": [{names}]')
        tail = MANIFEST_TAIL.format(targets="[" + ", ".join(rows) + "]")
        return (text + tail).encode()

    def choose(self, mutant: Mutant | None) -> None:
        """Breaks this rule, or none, in the programs that start from now on."""
        self.choice.write_bytes(bytes(self.numbers[mutant] if mutant else 0))

    def build(self, bench: str) -> None:
        """Builds the copy, or exits with the errors of the compiler."""
        configuration, *options = BUILDS[bench]
        command = [self.root / "Packaging/build.sh", self.home / bench / configuration, *options]
        environment = os.environ | {"MUTANTS_BENCH": bench}
        environment.pop("ELECTD_STATIC", None)
        # A mutant may leave a variable unused. The compiler must not reject it for that.
        environment.pop("ELECTD_WARNINGS_AS_ERRORS", None)
        made = subprocess.run(
            command, cwd=self.tree, env=environment, capture_output=True, text=True
        )
        if made.returncode != 0:
            said = made.stdout + made.stderr
            errors = "\n".join(dict.fromkeys(re.findall(r"\S+: error: .*", said)))
            raise SystemExit(f"mutants: the copy does not build:\n{errors or said[-4000:]}")

    def test(self, bench: str, catcher: str | None = None) -> list[str]:
        """Runs the tests of a bench. Returns a line for each failure.

        With `catcher`, that test runs first, and the others are skipped as soon as it has failed.
        """
        lines = self.test_only(bench, catcher) if catcher else []
        for suites in TESTS[bench]:
            if catcher and any(catcher in line for line in lines):
                break
            lines += self._test(bench, suites)
        return lines

    def test_only(self, bench: str, catcher: str) -> list[str]:
        """Runs the story, the Python case or the Swift test with this name. Returns a line for each failure."""
        if catcher.endswith(".txt"):
            return self._test(bench, ["StoryTests/plays"], STORY=catcher)
        if "::" in catcher:
            return self._case(bench, catcher)
        return [line for place in self._places(catcher) for line in self._test(bench, place)]

    def _case(self, bench: str, name: str) -> list[str]:
        command = [".venv/bin/python", "-B", "-m", "pytest", f"Tests/Loopback/{name}"]
        status, text = self._run(command, self.root, ELECTD_PROGRAMS=str(self.home / bench / "debug"))
        if status == 0:
            return []
        return re.findall(r"^FAILED Tests/Loopback/(.*)", text, re.M) or [f"pytest exits with {status}"]

    def _run(self, command: list[str], directory: Path, **variables: str) -> tuple[int, str]:
        """Returns the status and the output of tests, and kills the processes that a mutant has left behind."""
        harness = self.root / "Tests/Harness"
        words = [harness / "known-environment.sh", harness / "reap.py", "timeout", f"{self.limit:.0f}"]
        words += ["env", "SWIFT_BACKTRACE=enable=no", "ELECTD_LONG=1"]
        words += [f"{name}={value}" for name, value in variables.items()]
        ran = subprocess.run(
            words + command, cwd=directory, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace"
        )
        return ran.returncode, re.sub(r"\x1b\[[0-9;]*m", "", ran.stdout + ran.stderr)

    def _places(self, catcher: str) -> list[list[str]]:
        """Where a test with this title is."""
        title = re.compile(re.escape(catcher) + r".*?\bfunc (\w+)", re.S)
        texts = (path.read_text() for path in (self.tree / "Tests").rglob("*Tests.swift"))
        found = [match[1] for text in texts for match in title.finditer(text)]
        return [[f"/{name}\\("] for name in found]

    def _test(self, bench: str, suites: list[str], **variables: str) -> list[str]:
        listing = [self.root / "Tests/Harness/test-programs.sh", self.home / bench / "debug"]
        options = ["--testing-library", "swift-testing"]
        for suite in suites:
            options += ["--filter", suite]
        programs = subprocess.check_output(listing, text=True).splitlines()
        results = [self._run([program, *options], self.tree, **variables) for program in programs]
        status = max((status for status, _ in results if status != NO_TESTS), default=NO_TESTS)
        text = "".join(text for _, text in results)
        if status == TIMED_OUT:
            return [f"the tests do not end within {self.limit:.0f} s"]
        issues = [f'{test.strip(chr(34))} ({place})' for test, place in
                  re.findall(ISSUE, text, re.M)]
        lines = list(dict.fromkeys(issues)) + re.findall(TRAP, text)
        if status != 0 and not lines:
            lines = [f"the tests exit with {status} without a reason"]
        return lines

    def seeds(self, first: int, last: int, profile: str = "swarm", wanted: str = "") -> list[str]:
        """Runs seeds `first` to `last`. Returns the first failure that is found, or the first of `wanted`."""
        jobs = os.cpu_count() or 1
        program = str(self.home / "seeds/release/seeds")
        running = [
            subprocess.Popen(
                [program, str(first + job), str(last), str(jobs), profile, wanted], env=self._quiet(),
                stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, errors="replace",
            )
            for job in range(jobs)
        ]
        limit = 300 + SECONDS_PER_SEED * (last - first + 1)
        with ThreadPoolExecutor(jobs) as pool:
            results = as_completed([pool.submit(self._failures, process, limit) for process in running])
            try:
                return next((lines for result in results if (lines := result.result())), [])
            finally:
                for process in running:
                    process.kill()

    def _failures(self, process: subprocess.Popen[str], limit: float) -> list[str]:
        try:
            said, trapped = process.communicate(timeout=limit)
        except subprocess.TimeoutExpired:
            return ["a seed does not end"]
        lines = said.splitlines() + re.findall(TRAP, trapped)
        if process.returncode != 0 and not trapped:
            lines.append(f"a seed ends with {process.returncode}")
        return lines

    def _quiet(self) -> dict[str, str]:
        return os.environ | {"SWIFT_BACKTRACE": "enable=no"}
