# SPDX-License-Identifier: Apache-2.0
"""The rows of the table: each published listing as it is printed, with the job of trial.py as its work.

A new client needs one more entry in `CURRENT`.
"""

import dataclasses
import pathlib
import re
import subprocess
import textwrap
import typing

import pages
import pytest
import situations
import swift_program
from hosts import ROOT
from trial import PROGRAMS, expect

HERE = pathlib.Path(__file__).parent
# Debian's gevent, eventlet and APScheduler belong to Debian's Python.
PYTHON = "/usr/bin/python3"
MODULE = ROOT / "Clients/Python"


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    # Gets a path for its files, and returns the command of the program.
    build: typing.Callable[[pathlib.Path], list]
    # The name for `Program=`.
    program: str | None = "app"
    outlasts_a_restart: bool = True
    # Such a program is not ready for a moment, so the leadership moves.
    exits_at_a_stop: bool = False
    situations: dict = dataclasses.field(default_factory=situations.ALL.copy)


def listing(page, beginning):
    [found] = [text for name, text in pages.examples() if name == page and text.startswith(beginning)]
    return found


def with_work(text, pattern, work):
    text, count = re.subn(pattern, lambda _: work, text, flags=re.S | re.M)
    expect(count == 1, f"the listing has no function {pattern}")
    return text


def python(*parts, module=MODULE):
    return ["env", f"PYTHONPATH={module}:{HERE}", PYTHON, "-Bc", "\n".join(parts)]


def loop_of_the_docstring(source):
    loop = re.search(r"(?m)^    with electd.Hold\(.*:\n(        .*\n)+", source)[0]
    return "import electd, signal, threading\n" + textwrap.dedent(loop)


GEVENT = "import gevent.monkey; gevent.monkey.patch_all()"
EVENTLET = "import eventlet; eventlet.monkey_patch()"
THREAD = "from job import start, stop"
# The import is slow, and must not count as a gap of the job.
SCHEDULER = "import apscheduler.schedulers.background; from job import start_scheduler as start, stop_scheduler as stop"
README_LOOP = listing("README.md", "import electd")
DOCSTRING_LOOP = loop_of_the_docstring((MODULE / "electd/__init__.py").read_text())


def with_asyncio(_):
    [text] = re.findall(r"(?s)```python\n(import asyncio.*?)```", (MODULE / "README.md").read_text())
    return python(text, "import job; asyncio.run(lead(job.work_in_a_task))")


def in_a_shell(_):
    return ["sh", "-c", listing("README.md", "while :; ").replace("the-one-job", f"{PYTHON} -B {HERE}/job.py")]


GO_WORK = """func work(ctx context.Context, epoch uint64) {
	file, _ := os.OpenFile(os.Getenv("JOB_LOG"), os.O_APPEND|os.O_WRONLY, 0)
	defer file.Close()
	tick := func(state string) {
		fmt.Fprintln(file, float64(time.Now().UnixMicro())/1e6, os.Getenv("HOST"), epoch, state)
		time.Sleep(50 * time.Millisecond)
	}
	for ctx.Err() == nil {
		tick("works")
	}
	span, _ := time.ParseDuration(os.Getenv("JOB_STOP") + "s")
	for end := time.Now().Add(span); time.Now().Before(end); {
		tick("stops")
	}
}"""


def in_go(path):
    source = path.with_suffix(".go")
    source.write_text(with_work(listing("electd-socket.7", "package main"), r"^func work\(.*?^}", GO_WORK))
    settings = [f"GOCACHE={ROOT}/.build-outside/go", "CGO_ENABLED=0"]
    subprocess.run(["env", *settings, "go", "build", "-o", path, source], check=True)
    return [path]


NODE_WORK = """async function work(epoch, signal) {
  const { JOB_LOG, JOB_STOP, HOST } = process.env;
  function tick(state) {
    require("node:fs").appendFileSync(JOB_LOG, `${Date.now() / 1000} ${HOST} ${epoch} ${state}\\n`);
    return new Promise((resolve) => setTimeout(resolve, 50));
  }
  while (!signal.aborted) await tick("works");
  for (const end = Date.now() + JOB_STOP * 1000; Date.now() < end; ) await tick("stops");
}"""


def in_node(path):
    source = path.with_suffix(".js")
    source.write_text(with_work(listing("electd-socket.7", "const net"), r"^async function work\(.*?^}", NODE_WORK))
    return ["node", source]


# `start` and `stop` for Swift. Like those for Python, they fail unless they are called in turns.
SWIFT_JOB = f"""
import ElectClient
import Glibc

var job: UnsafeMutablePointer<FILE>?
var process: pid_t = 0
func start(_ epoch: UInt64) {{
    precondition(job == nil, "started twice")
    job = popen("echo $$; ELECTD_EPOCH=\\(epoch) exec {PYTHON} -B {HERE}/job.py", "r")
    var line = [CChar](repeating: 0, count: 32)
    fgets(&line, 32, job)
    process = atoi(line)
}}
func startUnlessRunning(_ epoch: UInt64) {{ if job == nil {{ start(epoch) }} }}
func stop() {{
    kill(process, SIGTERM)
    pclose(job!)
    job = nil
}}
"""


def in_swift(path):
    guide = listing("ElectClient.md", "import ElectClient\n\n///")
    return [swift_program.build(f"{SWIFT_JOB}{guide}try lead(start: start, stop: stop)\n", path, PROGRAMS)]


CURRENT = [
    Row("run", in_a_shell, program="run", exits_at_a_stop=True),
    Row("threads", lambda _: python(THREAD, DOCSTRING_LOOP)),
    Row("asyncio", with_asyncio),
    Row("gevent", lambda _: python(GEVENT, THREAD, README_LOOP)),
    Row("eventlet", lambda _: python(EVENTLET, THREAD, README_LOOP)),
    Row("APScheduler", lambda _: python(SCHEDULER, README_LOOP)),
    Row("Swift", in_swift),
    Row("Go", in_go, outlasts_a_restart=False),
    Row("Node", in_node, outlasts_a_restart=False),
]

INTERRUPTED = [
    Row("README", lambda _: python(THREAD, README_LOOP), situations=situations.INTERRUPTED),
    Row("threads", lambda _: python(THREAD, DOCSTRING_LOOP), situations=situations.INTERRUPTED),
    Row("asyncio", with_asyncio, situations=situations.INTERRUPTED),
]

RELEASES = ["d1de0b7", "d4ef23d", "176cabd3", "d61960b2"]


def git(*words):
    done = subprocess.run(["git", "-C", ROOT, *words], capture_output=True)
    if done.returncode != 0:
        pytest.skip(f"needs the history of the repository: {done.stderr.decode().strip()}")
    return done.stdout


def earlier():
    """The documented loops of earlier releases. Releases with the same loop share a row."""

    def row(name, build):
        return Row(name, build, program=None, situations=situations.RELEASED)

    def with_its_module(release, loop):
        def build(path):
            path.mkdir()
            subprocess.run(["tar", "-xC", path], input=git("archive", f"{release}:Clients/Python"), check=True)
            return python(THREAD, loop, module=path)

        return row(f"module-{release}", build)

    def with_todays_module(release, loop):
        return row(f"Python-{release}", lambda _: python(THREAD, loop))

    def with_todays_library(release, loop):
        return row(f"Swift-{release}", lambda path: [swift_program.build(SWIFT_JOB + loop, path, PROGRAMS)])

    modules, programs = [], {}
    for release in RELEASES:
        source = git("show", f"{release}:Sources/ElectClient/Hold.swift").decode()
        loop = re.search(r"(?s)/// ```swift\n(.*?)/// ```", source)[1].replace("/// ", "")
        programs[loop] = with_todays_library(release, loop)
        if release != RELEASES[0]:  # it had no module for Python
            loop = loop_of_the_docstring(git("show", f"{release}:Clients/Python/electd/__init__.py").decode())
            programs[loop] = with_todays_module(release, loop)
            modules.append(with_its_module(release, loop))
    return [*modules, *programs.values()]
