# SPDX-License-Identifier: Apache-2.0
"""One row of the table: three hosts that each run the same client, and the log by which it is judged.

The job appends a line `time host epoch state process` to `$JOB_LOG` twenty times a second. The state is `works`, then
`stops` for the `$JOB_STOP` seconds that the job needs to end, and at last `ended`.

A file in `$JOB_ORDERS` is an order, which the job removes and obeys: `fail`, `return`, `step` for one second in the
state `steps`, or `ignore` to stay in the state `ignores` forever. The order `raise` is for the work that has
started a scheduler or a child, and makes it fail while they are running.
"""

import contextlib
import itertools
import os
import pathlib
import signal
import subprocess
import termios
import threading
import typing
from collections.abc import Iterator

import electd

from harness.hosts import Cluster, Host
from harness.paths import PROGRAMS
from harness.waiting import eventually

LEASE = 10
# electd-operations(7) allows a job 2.4 s to stop with this lease.
TIME_TO_STOP = 2.2
STARTING = threading.Lock()


class Line(typing.NamedTuple):
    time: float
    host: str
    epoch: int
    state: str
    process: int


@contextlib.contextmanager
def stopped_terminal():
    """Yields a descriptor on which every write blocks, as after Ctrl-S."""
    keyboard, terminal = os.openpty()
    try:
        termios.tcflow(terminal, termios.TCOOFF)
        yield terminal
    finally:
        os.close(terminal)
        os.close(keyboard)


class Trial:
    def __init__(self, number, row, command):
        self.row, self._command = row, command
        endpoints = [f"127.0.{number}.{host}:7377" for host in (1, 2, 3)]
        settings = f"Lease={LEASE}s\nHeartbeat=1s\n" + (f"[Ready]\nProgram={row.program}" if row.program else "")
        if row.hold_limit:
            settings += f"\n[Node]\nHoldLimit={row.hold_limit}s"
        # Linux divides the processor among sessions, so daemons that shared one would starve beside the programs.
        self.cluster = Cluster(PROGRAMS, endpoints, inside=[["setsid"]] * 3, election=settings)
        self._log = self.cluster.directory / "job.log"
        self._lines, self._programs = [], {}
        self._unfinished_line = ""
        self._may_exit = None

    def __enter__(self):
        self.cluster.prepare()
        self._log.touch()
        self._file = self._log.open()
        return self

    def __exit__(self, *_):
        for host in list(self._programs):
            self.kill_program(host)
        self._file.close()
        self.cluster.__exit__()

    def start_programs(self):
        """Starts the program on each host, and returns when all have loaded.

        The rows take turns, because starting all their programs at once can take longer than `wait` allows.
        """
        with STARTING:
            for host in self.cluster.hosts:
                self.start_program(host)
            self.wait("programs that have loaded", self._programs_sleep)

    def _programs_sleep(self):
        sessions = ",".join(str(program.pid) for program in self._programs.values())
        listing = subprocess.run(["ps", "--format=state=", "--sid", sessions], capture_output=True, text=True)
        return set(listing.stdout.split()) == {"S"}

    def start_program(self, host, stderr=None, socket=None):
        self._programs[host] = self._spawn(host, stderr, socket)

    @contextlib.contextmanager
    def sibling(self) -> Iterator[subprocess.Popen]:
        """Yields a second process of the leader's program."""
        process = self._spawn(self.leader, None, None)
        try:
            yield process
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def _spawn(self, host, stderr, socket):
        names = {
            "ELECTD_SOCKET": str(socket or host.socket),
            "HOST": host.name,
            "JOB_LOG": str(self._log),
            "JOB_STOP": str(self.row.time_to_stop),
            "JOB_ORDERS": str(host.directory),
            "TMPDIR": str(host.directory),
            "PATH": f"{PROGRAMS}:{os.environ['PATH']}",
        }
        (host.directory / "http").unlink(missing_ok=True)  # the socket of a web server that was killed
        with open(host.directory / "output", "ab") as output:
            return subprocess.Popen(
                self._command,
                cwd=host.directory,
                env={**os.environ, **names},
                stdout=output,
                stderr=stderr or output,
                start_new_session=True,
            )

    def kill_program(self, host):
        program = self._programs.pop(host)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(program.pid, signal.SIGKILL)
        program.wait()

    @contextlib.contextmanager
    def program_with_socket(self, host: Host, socket: pathlib.Path) -> Iterator[None]:
        """Replaces the program of a standby by one that has another path to electd, and that may exit."""
        self.kill_program(host)
        self.wait_for_readiness(host, False)
        self.start_program(host, socket=socket)
        self._may_exit = host
        yield
        self.kill_program(host)
        self._may_exit = None
        self.start_program(host)

    def wait_for_readiness(self, host: Host, is_ready: bool) -> None:
        def unready() -> list[str]:
            return electd.status(socket=self.leader.socket).get("unready", [])

        self.wait(f"a change in the readiness of {host.name}", lambda: (host.name not in unready()) == is_ready)

    @contextlib.contextmanager
    def paused_program(self) -> Iterator[None]:
        """Suspends the leader's program with all its children, as a frozen container would be."""
        session = str(self._programs[self.leader].pid)
        processes = subprocess.check_output(["ps", "--format=pid=", "--sid", session]).split()
        for process in processes:
            os.kill(int(process), signal.SIGSTOP)
        yield
        for process in processes:
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(process), signal.SIGCONT)

    def order(self, name):
        (self.leader.directory / name).touch()

    def output(self, host):
        return (host.directory / "output").read_text()

    @contextlib.contextmanager
    def program_exits(self, *statuses):
        """Yields the leader's program, which must exit with one of these statuses."""
        host = self._may_exit = self.leader
        program = self._programs[host]
        yield program
        self.wait("the exit of the program", lambda: program.poll() is not None)
        assert program.returncode in statuses, f"the program has exited with {program.returncode}, not {statuses}"
        self.kill_program(host)
        self._may_exit = None

    def keep_a_standby(self):
        """Starts a program only if the leader's is the last one, because starting a web server is expensive."""
        if len(self._programs) == 1:
            self.start_program(self.cluster.others(self.leader)[0])

    @contextlib.contextmanager
    def cut_off(self, host):
        address = host.endpoint.split(":")[0]
        table = f"table inet cut_{address.replace('.', '_')}"
        rules = f"type filter hook input priority 0; ip saddr {address} drop; ip daddr {address} drop;"
        subprocess.run(["nft", f"{table} {{ chain cut {{ {rules} }}; }}"], check=True)
        try:
            yield
        finally:
            subprocess.run(["nft", f"delete {table}"], check=True)

    def lines(self):
        # A line that crosses a page of the file can become visible in two parts.
        *texts, self._unfinished_line = (self._unfinished_line + self._file.read()).split("\n")
        for text in texts:
            moment, host, epoch, state, process = text.split()
            self._lines.append(Line(float(moment), host, int(epoch), state, int(process)))
        return self._lines

    def wait(self, what, is_so):
        """Like `eventually`, but no program may end meanwhile."""

        def look():
            if seen := is_so():
                return seen
            for host, program in self._programs.items():
                is_fine = program.poll() is None or host is self._may_exit
                assert is_fine, f"the program on {host.name} has exited with {program.returncode}"

        return eventually(what, look, within=3 * LEASE)

    def wait_for_job(self, state, above=0):
        """Waits for a new line with this state and an epoch above `above`, and returns it."""
        known = len(self.lines())

        def look():
            return next((line for line in self.lines()[known:] if line.state == state and line.epoch > above), None)

        return self.wait(f"a job that {state} under an epoch above {above}", look)

    def settle(self):
        """Waits until all hosts follow one leader, whose job works. Sets `leader` and `epoch`."""

        def look():
            with contextlib.suppress(electd.Unreachable):
                answers = [electd.leader(socket=host.socket) for host in self.cluster.hosts]
                line = self.wait_for_job("works")
                return all((one.leader, one.epoch) == (line.host, line.epoch) for one in answers) and line

        line = self.wait("one leader with a job", look)
        self.leader = next(host for host in self.cluster.hosts if host.name == line.host)
        self.epoch = line.epoch

    def judge(self, situation, longest_gap):
        """Plays a situation, and returns the longest time without a line in the log."""
        known = max(0, len(self.lines()) - 1)
        situation(self)
        self.settle()
        lines = self.lines()[known:]
        pairs = list(zip(lines, lines[1:]))
        for one, after in pairs:
            # All hosts append to one file, so its order shows an overlap without any clock.
            is_in_order = after.epoch > one.epoch or (after.epoch, after.host) == (one.epoch, one.host)
            assert is_in_order, f"the job runs on two hosts: {after} follows {one}"
        runs = [run for run, _ in itertools.groupby((line.epoch, line.process) for line in lines)]
        assert len(runs) == len(set(runs)), f"the job runs in two processes of one host: {runs[:6]}"
        gap = max((after.time - one.time for one, after in pairs), default=0)
        assert gap <= longest_gap, f"the job ran nowhere for {gap:.1f} s, but {longest_gap} s are allowed"
        return gap

    def evidence(self):
        texts = [(host.name, text) for host in self.cluster.hosts for text in (host.journal, self.output(host))]
        return "\n".join(f"      {name}: {line}" for name, text in texts for line in text.splitlines()[-12:])
