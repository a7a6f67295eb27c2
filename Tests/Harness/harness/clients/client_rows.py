# SPDX-License-Identifier: Apache-2.0
"""The rows of the table: each published listing as it is printed, with the job of trial.py as its work.

A new client needs one more entry in `CURRENT` and in `ENDINGS`.
"""

import dataclasses
import pathlib
import re
import subprocess
import sys
import typing

import pytest

from harness import pages, swift_program
from harness.clients import installing, situations
from harness.clients.trial import TIME_TO_STOP
from harness.paths import PROGRAMS, ROOT, TEST_PROGRAMS
from harness.releases import PREVIOUS

# Debian's gevent, eventlet and APScheduler belong to Debian's Python.
PYTHON = "/usr/bin/python3"
MODULE = ROOT / "Clients/Python"
FASTAPI = installing.example("Python", "fastapi")
GO_MAIN = installing.example("Go", "package main")
NODE_MAIN = installing.example("Node", "working under")
NODE_SIGNALS = NODE_MAIN[NODE_MAIN.index("const shutdown") :]


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    # Gets a path for its files, and returns the command of the program.
    build: typing.Callable[[pathlib.Path], list]
    # The name for `Program=`.
    program: str | None = "app"
    # Whether the client follows the lease in shared memory, instead of calling KeepHold.
    reads_lease_page: bool = True
    # A web server, which keeps answering on the socket `http` after its work has ended.
    is_server: bool = False
    # Whether work that ignores the request to stop costs only a child process.
    outlasts_an_overrun: bool = False
    overrun_statuses: tuple = (75,)
    time_to_stop: float = TIME_TO_STOP
    hold_limit: int | None = None
    situations: dict = dataclasses.field(default_factory=situations.ALL.copy)


def with_work(text, pattern, work):
    text, count = re.subn(pattern, lambda _: work, text, flags=re.S | re.M)
    assert count == 1, f"the listing has no function {pattern}"
    return text


def python(*parts, module=None):
    module = module or installing.python_package()
    return ["env", f"PYTHONPATH={module}:{TEST_PROGRAMS}", PYTHON, "-Bc", "\n".join(parts)]


GEVENT = "import gevent.monkey; gevent.monkey.patch_all()"
EVENTLET = "import eventlet; eventlet.monkey_patch()"
THREAD = "from job import start, stop"
# The import is slow, and must not count as a gap of the job.
SCHEDULER = "import apscheduler.schedulers.background; from job import start_scheduler as start, stop_scheduler as stop"
HOLD = """
import electd
with electd.Hold(program="app") as hold:
    for held in hold:
        start(held.epoch)
        hold.next()
        stop()
        hold.let_go()
"""
LEADING = """
import asyncio, electd.aio, job
async def main():
    async with electd.aio.leading(job.work_in_a_task, program="app"):
        await asyncio.Event().wait()
asyncio.run(main())
"""
PYTHON_WORK = r"^(async )?def work\(.*?\n\n"
LEAD_EXAMPLE = pages.example("electd-socket.7", "import electd\n\ndef work")
THREAD_WORK = "from job import work_in_a_thread as work\n"
LEAD = with_work(LEAD_EXAMPLE, PYTHON_WORK, THREAD_WORK)


def web_server(path, files, *arguments):
    path.mkdir()
    for name, text in files.items():
        (path / name).write_text(text)
    modules = f"{installing.python_package()}:{TEST_PROGRAMS}:{path}"
    return ["env", f"PYTHONPATH={modules}", sys.executable, "-Bm", *arguments]


def in_uvicorn(path):
    files = {"web.py": with_work(FASTAPI, PYTHON_WORK, "from job import work_in_a_task as work\n")}
    return web_server(path, files, "uvicorn", "--uds=http", "web:app")


def in_gunicorn(*options):
    files = {
        "gunicorn.conf.py": installing.example("Python", "post_worker_init"),
        "myapp.py": "from job import work_in_a_thread as work\nfrom wsgiref.simple_server import demo_app as app\n",
    }
    arguments = ["--workers=4", "--bind=unix:http", *options, "myapp:app"]
    return lambda path: web_server(path, files, "gunicorn", f"--config={path}/gunicorn.conf.py", *arguments)


def under_run(_):
    line = pages.example("electctl.1", "electctl run --forever -- the")
    return [*line.split()[:-1], PYTHON, "-B", TEST_PROGRAMS / "job.py"]


def in_go(path, main=GO_MAIN, **options):
    example = main.replace('\t"time"\n', "")  # only the work uses it
    source = path.with_suffix(".go")
    source.write_text(with_work(example, r"^func work\(.*?^}", "var work = Work"))
    return installing.go_program(path, source, TEST_PROGRAMS / "job.go", **options)


def node_main(work, main=NODE_MAIN, signals=NODE_SIGNALS):
    """README's program with this work, and with the lines that handle signals."""
    text = with_work(main, r"^async function work\(.*?^}", work)
    return with_work(text, r"^(?:const shutdown|await lead).*", signals)


def in_node(path, *parts):
    source = path.with_suffix(".mjs")
    source.write_text(node_main(f'import {{ work }} from "{TEST_PROGRAMS}/job.mjs";', *parts))
    return installing.node_program(path, source)


NODE_CLUSTER = """
import cluster from "node:cluster";
if (cluster.isPrimary) {
  for (let count = 0; count < 4; count++) cluster.fork();
  cluster.on("exit", () => cluster.fork());
} else {
%s
  cluster.worker.disconnect();
}
"""


def in_node_cluster(path: pathlib.Path) -> list:
    """Four workers, each of which is respawned when it exits."""
    return in_node(path, NODE_MAIN, NODE_CLUSTER % NODE_SIGNALS)


# `start` and `stop` for Swift. Like those for Python, they fail unless they are called in turns.
SWIFT_JOB = f"""
import ElectClient
import Glibc

var job: UnsafeMutablePointer<FILE>?
var process: pid_t = 0
func start(_ epoch: UInt64) {{
    precondition(job == nil, "started twice")
    job = popen("echo $$; ELECTD_EPOCH=\\(epoch) exec {PYTHON} -B {TEST_PROGRAMS}/job.py", "r")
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
SWIFT_HOLD = """
var hold = Hold(program: "app")
while let notice = try hold.next() {
    switch notice {
    case .held(let reply): startUnlessRunning(reply.epoch)
    case .letGo, .lost: stop(); hold.letGo()
    case .gap: break
    }
}
"""


SWIFT_LEAD = re.sub(r"import \w+\n", "", pages.example("ElectClient.md", "import Dispatch"))


def in_swift(path, listing=SWIFT_LEAD):
    example = with_work(listing, r"while true {.*?}", "try await Job(epoch: epoch).run()")
    source = (TEST_PROGRAMS / "job.swift").read_text() + f"func example() async throws {{{example}}}"
    return [swift_program.build(source, path, PROGRAMS)]


CURRENT = [
    Row("run", under_run, program="run", outlasts_an_overrun=True),
    Row("threads", lambda _: python(LEAD)),
    Row("asyncio", lambda _: python(LEADING)),
    Row("gevent", lambda _: python(GEVENT, LEAD)),
    Row("Hold-eventlet", lambda _: python(EVENTLET, THREAD, HOLD)),
    Row("Hold-APScheduler", lambda _: python(SCHEDULER, HOLD)),
    Row("Hold-Swift", lambda path: [swift_program.build(SWIFT_JOB + SWIFT_HOLD, path, PROGRAMS)]),
    Row("Swift", in_swift),
    Row("Go", in_go, reads_lease_page=False),
    Row("Node", in_node, reads_lease_page=False, overrun_statuses=situations.NODE_OVERRUN),
]
_ALIKE = {
    "run": situations.LOST_TOUCH,
    **dict.fromkeys(("threads", "Swift", "Go", "Node"), situations.LOST_TOUCH_WITH_SIBLING),
    **dict.fromkeys(("Hold-eventlet", "Hold-Swift"), situations.LOST_HOLD),
}
ALIKE = [dataclasses.replace(row, situations=_ALIKE[row.name]) for row in CURRENT if row.name in _ALIKE]
# The restarted daemon gives the work only a second.
ON_RELEASED_DAEMON = [
    dataclasses.replace(row, time_to_stop=0.5, situations=situations.RELEASED_DAEMON) for row in ALIKE
]


def ending(name, build, situations=situations.ENDINGS, **traits):
    """A row of the second table. Its times are short, because one situation waits for all of `HoldLimit=`."""
    return Row(name, build, time_to_stop=0.5, hold_limit=3, situations=situations, **traits)


WITH_WORKERS = {"situations": situations.WORKERS, "is_server": True, "outlasts_an_overrun": True}
ENDINGS = [
    ending("run", under_run, situations.WITH_BLOCKED_LOG, program="run", outlasts_an_overrun=True),
    ending("threads", lambda _: python(LEAD), situations.WITH_BLOCKED_LOG),
    ending("eventlet", lambda _: python(EVENTLET, LEAD), situations.SIGNALS),
    ending("uvicorn", in_uvicorn, is_server=True),
    ending("gunicorn", in_gunicorn("--preload"), **WITH_WORKERS),
    ending("gunicorn-gevent", in_gunicorn("--worker-class=gevent"), **WITH_WORKERS),
    ending("Node-cluster", in_node_cluster, situations.RESPAWNED),
    ending("Swift", in_swift, situations.WITH_BLOCKED_LOG),
    ending("Go", in_go, situations.WITH_BLOCKED_LOG),
    ending("Node", in_node, situations.WITH_BLOCKED_LOG, overrun_statuses=situations.NODE_OVERRUN),
]
DEPLOYMENTS = [
    dataclasses.replace(row, situations=situations.DEPLOYMENT)
    for row in ENDINGS
    if row.name in ("threads", "Swift", "Go", "Node")
]


def git(*words):
    done = subprocess.run(["git", "-C", ROOT, *words], capture_output=True)
    if done.returncode != 0:
        pytest.skip(f"needs the history of the repository: {done.stderr.decode().strip()}")
    return done.stdout


def released_module(release, path):
    """Unpacks the Python module of a release, and returns the directory for `PYTHONPATH`."""
    path.mkdir()
    subprocess.run(["tar", "-xC", path], input=git("archive", f"{release}:Clients/Python"), check=True)
    return path


def earlier(release=PREVIOUS):
    """The first programs in the READMEs of the previous release.

    They run with today's libraries, and that of Python also with its own module.
    """

    def readme(language):
        return git("show", f"{release}:Clients/{language}/README.md").decode()

    script = with_work(installing.example("Python", "electd.lead(", readme("Python")), PYTHON_WORK, THREAD_WORK)
    node_parts = [installing.example("Node", part, readme("Node")) for part in ("working under", "shutdown.signal")]
    page = git("show", f"{release}:Sources/API/ElectClient/ElectClient.docc/ElectClient.md").decode()
    swift = installing.example("Swift", "working under", page).removeprefix("import ElectClient")
    # COMPAT(0.11.0): its Swift example has no signal handlers, so it gets those of today's.
    swift = with_work(SWIFT_LEAD, r"^    try await Electd.lead.*?^    }", swift)
    builds = {
        "module": lambda path: python(script, module=released_module(release, path)),
        "Python": lambda _: python(script),
        "Swift": lambda path: in_swift(path, swift),
        "Go": lambda path: in_go(path, installing.example("Go", "package main", readme("Go"))),
        "Node": lambda path: in_node(path, *node_parts),
    }
    return [Row(f"{name}-{release}", build, situations=situations.RELEASED) for name, build in builds.items()]
