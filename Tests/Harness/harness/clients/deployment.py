# SPDX-License-Identifier: Apache-2.0
"""Three hosts on which programs of one client come and go, for the table of missing_programs.py.

The programs run the job of trial.py. Each name has its own log, by which the situations are judged.
"""

import contextlib
import itertools
import os
import signal
import subprocess
import threading
import time
from collections.abc import Callable

from harness import releases, switch_files
from harness.clients.trial import Line
from harness.electctl import does
from harness.hosts import Cluster, Host
from harness.paths import PROGRAMS
from harness.socket_calls import status
from harness.waiting import eventually

LEASE = 10
# How long a program has to come back on the leader, and the time that a busy machine may add to a move.
RESTART_LIMIT = 10
SLACK = 8
# The default of MoveAfter=, and how long a standby may lack a program.
MOVE_AFTER = 30
STANDBY_LIMIT = 60


class Program:
    """A service on one host. With `restarts`, it has the manual's `Restart=always` and `RestartSec=1s`."""

    def __init__(self, host: Host, command: list, name: str, known_as: str, restarts: bool, stop_time: float):
        self.host, self.restarts, self._command = host, restarts, command
        self._orders = host.directory / name
        self._orders.mkdir(exist_ok=True)
        self._variables = {
            "ELECTD_SOCKET": str(host.socket),
            "HOST": host.name,
            "JOB_LOG": str(host.directory.parent / f"{name}.log"),
            "JOB_NAME": known_as,
            "JOB_ORDERS": str(self._orders),
            "JOB_STOP": str(stop_time),
            "PATH": f"{PROGRAMS}:{os.environ['PATH']}",
            "TMPDIR": str(host.directory),
        }
        # An order that each run of the work gets again.
        self.standing_order: str | None = None
        self._ended_at: float | None = None
        self.start()

    def start(self) -> None:
        with open(self.host.directory / "output", "ab") as output:
            self.process = subprocess.Popen(
                self._command,
                cwd=self._orders,
                env={**os.environ, **self._variables},
                stdout=output,
                stderr=output,
                start_new_session=True,
            )
        self._ended_at = None

    def order(self, name: str) -> None:
        (self._orders / name).touch()

    def repair(self) -> None:
        self.standing_order = None
        time.sleep(0.3)  # the order may be under way
        (self._orders / "fail").unlink(missing_ok=True)

    def supervise(self) -> None:
        if order := self.standing_order:
            self.order(order)
        if self.restarts and self.process.poll() is not None:
            self._ended_at = self._ended_at or time.monotonic()
            if time.monotonic() - self._ended_at >= 1:
                self.start()

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(LEASE)

    def crash(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()


class Deployment:
    """`first` leads when a situation begins, and `second` and `third` are its standbys."""

    def __init__(self, command: list, endpoints: list[str], is_released: bool = False):
        self._command = command
        self.cluster = Cluster(PROGRAMS, endpoints, [["setsid"]] * 3, f"Lease={LEASE}s\nHeartbeat=500ms")
        self.hosts = self.cluster.hosts
        if is_released:
            releases.unpack(self.cluster.directory)
            for host in self.hosts:
                host.programs = self.cluster.directory
        self._programs: list[Program] = []
        self._with_units: list[Host] = []
        # What electd-switch reports about the unit on the leader.
        self.unit_state = "running"
        self._is_over = threading.Event()
        self._supervisor = threading.Thread(target=self._supervise)

    def __enter__(self) -> "Deployment":
        self._supervisor.start()
        return self

    def begin(self) -> None:
        self.first = self.cluster.start()
        self.second, self.third = self.standbys = self.cluster.others(self.first)
        self.count_moves_from_now()

    def __exit__(self, *_: object) -> None:
        self._is_over.set()
        self._supervisor.join()
        for program in self._programs:
            program.crash()
        self.cluster.__exit__()

    def _supervise(self) -> None:
        """Plays the parts of systemd and electd-switch."""
        alive = {"name": "electd:companion", "ready": True}
        while not self._is_over.wait(0.1):
            for program in self._programs:
                program.supervise()
            for host in self._with_units:
                page = host.page()
                units = f" {page.epoch}\n{self.unit_state} db.service" if page.leader == host.name else ""
                switch_files.write(host, "report", f"target electd-leader.target{units}\nmember db.service\n")
                with contextlib.suppress(OSError):
                    switch_files.set_ready(host, alive, alive)

    # What an operator does.

    def start(
        self, host: Host, name: str = "app", known_as: str = "", restarts: bool = False, stop_time: float = 0.1
    ) -> Program:
        """Starts a program, and waits until it has loaded. electd knows it by `known_as`, or else by its name."""
        (self.cluster.directory / f"{name}.log").touch()
        program = Program(host, self._command, name, known_as or name, restarts, stop_time)
        self._programs.append(program)
        self.await_loading(program)
        return program

    def await_loading(self, program: Program) -> None:
        """A waiting program shows nothing, except that its processes sleep."""

        def sleeps() -> bool:
            time.sleep(0.1)
            words = ["ps", "-L", "--format=state=", "--sid", str(program.process.pid)]
            return set(subprocess.run(words, capture_output=True, text=True).stdout.split()) <= {"S", "Z"}

        eventually("a program that has loaded", lambda: sleeps() and sleeps())

    def everywhere(self, name: str = "app", standbys: list[Host] | None = None, **options) -> list[Program]:
        """Starts a program on the leader, and then on the standbys."""
        programs = [self.start(self.first, name, **options)]
        self.await_work(name, on=[self.first])
        programs += [self.start(host, name, **options) for host in (self.standbys if standbys is None else standbys)]
        self.await_health()
        return programs

    def list_program(self, hosts: list[Host]) -> None:
        self.configure(hosts, "[Ready]\nProgram=app\n")

    def configure(self, hosts: list[Host], lines: str) -> None:
        for host in hosts:
            host.configuration.write_text(host.configuration.read_text() + lines)
            host.send(signal.SIGHUP)
        self.stays(4)

    def install_units(self, standbys: list[Host]) -> None:
        self._with_units = [self.first, *standbys]
        lacking = [host.name for host in self.standbys if host not in standbys]
        self.stays(2)
        eventually("the units", lambda: status(self.first).get("without_job", []) == lacking)
        eventually("running units", lambda: status(self.third)["job"]["state"] == "running")

    def prefer(self, host: Host) -> None:
        does(self.first, "set", host.name, "priority=200")

    def restart_daemon(self, host: Host, number: int = signal.SIGUSR1) -> None:
        host.send(number)
        host.ended()
        host.start()
        eventually("the restarted daemon", lambda: host.electctl("leader")[0] == 0)

    def is_ready(self, host: Host, seconds: int = 20) -> bool:
        return host.electctl("wait-ready", "--timeout", f"{seconds}s")[0] == 0

    # What comes of it.

    def lines(self, name: str = "app") -> list[Line]:
        texts = (self.cluster.directory / f"{name}.log").read_text().split("\n")[:-1]
        return [Line(float(a), host, int(b), state, int(c)) for a, host, b, state, c in map(str.split, texts)]

    def await_work(self, name: str = "app", on: list[Host] | None = None, within: float = 30) -> Line:
        known, names = len(self.lines(name)), [host.name for host in on or self.hosts]

        def look() -> Line | None:
            time.sleep(0.2)
            return next((one for one in self.lines(name)[known:] if one.host in names and one.state == "works"), None)

        return eventually(f"{name} works on one of {names}", look, within)

    def await_takeover(self, name: str = "app", within: float = RESTART_LIMIT + SLACK) -> None:
        self.await_work(name, on=self.standbys, within=within)

    def count_moves_from_now(self) -> None:
        self._epoch = self.third.page().epoch

    @property
    def moves(self) -> int:
        return self.third.page().epoch - self._epoch

    @property
    def alarm(self) -> str:
        diagnosis = status(self.third)["diagnosis"]
        return "" if diagnosis["severity"] == "ok" else diagnosis["text"]

    @property
    def next_step(self) -> str:
        """What the status says will become of a job that has failed."""
        return status(self.third)["job"].get("next", "")

    def await_health(self) -> None:
        eventually("the end of the alarm", lambda: not self.alarm, RESTART_LIMIT + SLACK)

    def holds(self, seconds: float, is_so: Callable[[], bool]) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            assert is_so(), f"after {self.moves} moves, the status says: {self.alarm or 'all is well'}"
            time.sleep(0.5)

    def stays(self, seconds: float = RESTART_LIMIT + 3) -> None:
        self.holds(seconds, lambda: self.moves == 0)

    def is_quiet(self, seconds: float = RESTART_LIMIT + 3) -> None:
        self.holds(seconds, lambda: self.moves == 0 and not self.alarm)

    def check_logs(self) -> None:
        """All hosts append to one file, so its order shows an overlap without any clock."""
        for log in self.cluster.directory.glob("*.log"):
            lines = self.lines(log.stem)
            for one, after in itertools.pairwise(lines):
                is_in_order = after.epoch > one.epoch or (after.epoch, after.host) == (one.epoch, one.host)
                assert is_in_order, f"the work runs on two hosts: {after} follows {one}"

    def evidence(self) -> str:
        files = [(host.name, host.directory / name) for host in self.hosts for name in ("journal", "output")]
        texts = [(name, file.read_text()) for name, file in files if file.exists()]
        return "\n".join(f"      {name}: {line}" for name, text in texts for line in text.splitlines()[-8:])
