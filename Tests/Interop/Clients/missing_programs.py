# SPDX-License-Identifier: Apache-2.0
"""The table for "A missing program" in electd-socket(7): each situation, for `run` and all four libraries.

A situation is one case, in which the clients run side by side. Most have the marker `long`:

    Tests/Interop/Clients/run.sh -m long -k missing_programs
"""

import concurrent.futures
import functools
import itertools
import os
import pathlib
import shutil
import signal
import subprocess
import time
import traceback

import pytest

from harness import releases
from harness.clients import client_rows as rows
from harness.clients import installing, workload_rows
from harness.clients.deployment import LEASE, MOVE_AFTER, RESTART_LIMIT, SLACK, STANDBY_LIMIT, Deployment
from harness.electctl import does
from harness.hosts import free_ports
from harness.paths import PROGRAMS, TEST_PROGRAMS
from harness.socket_calls import status
from harness.waiting import eventually

# The clients. Each is a published listing, which takes the name of its program from the environment.

PYTHON = "import os\n" + rows.LEAD.replace('"app"', 'os.environ["JOB_NAME"]')
GO = rows.GO_MAIN.replace('"app"', 'os.Getenv("JOB_NAME")').replace('"log"', '"log"\n\t"os"')
NODE = (rows.NODE_MAIN, rows.NODE_SIGNALS.replace('"app"', "process.env.JOB_NAME"))
SWIFT = rows.SWIFT_LEAD.replace('"app"', 'ProcessInfo.processInfo.environment["JOB_NAME"]!')


def under_run(programs):
    job = [rows.PYTHON, "-B", TEST_PROGRAMS / "job.py"]
    return ["sh", "-c", 'exec "$0" run --forever --as "$JOB_NAME" -- "$@"', f"{programs}/electctl", *job]


def released_run(path):
    path.mkdir()
    releases.unpack(path)
    return under_run(path)


def released_library(language, path):
    path.mkdir()
    archive = rows.git("archive", f"{releases.PREVIOUS}:Clients/{language}")
    subprocess.run(["tar", "-xC", path], input=archive, check=True)
    return path


def released_node(path):
    command = rows.in_node(path, *NODE)
    shutil.rmtree(path / "node_modules")
    (path / "node_modules").mkdir()
    released_library("Node", path / "node_modules/electd")
    return command


BUILDS = {
    "run": lambda _: under_run(PROGRAMS),
    "Python": lambda _: rows.python(PYTHON),
    "Swift": lambda path: rows.in_swift(path, SWIFT),
    "Go": lambda path: rows.in_go(path, GO),
    "Node": lambda path: rows.in_node(path, *NODE),
    "Python-leading": workload_rows.python_helper,
    "Go-leading": workload_rows.go_server,
    "Node-leading": workload_rows.node_server,
    "gunicorn": rows.in_gunicorn(),
    "gunicorn-1": rows.in_gunicorn("--workers=1"),
    # The released electctl contains the released Swift library.
    "old-run": released_run,
    "old-Python": lambda path: rows.python(PYTHON, module=released_library("Python", path)),
    "old-Go": lambda path: rows.in_go(path, GO, package=released_library("Go", path.with_suffix(".lib"))),
    "old-Node": released_node,
}
LIBRARIES = ["Python", "Swift", "Go", "Node"]
ALL = ["run", *LIBRARIES]
BACKGROUND = ["Python-leading", "Go-leading", "Node-leading"]
RELEASED = [name for name in BUILDS if name.startswith("old-")]


@functools.cache
def command(client):
    return BUILDS[client](installing.lasting_directory() / "program")


SITUATIONS = []


def situation(*variants, clients=ALL, is_quick=False, is_released=False):
    """Adds a row for each variant. With `is_released`, the daemons begin with the previous release."""

    def add(function):
        for variant in variants or [None]:
            play = function if variant is None else lambda site, variant=variant: function(site, variant)
            name = "-".join(filter(None, [function.__name__, variant]))
            marks = [] if is_quick else [pytest.mark.long]
            SITUATIONS.append(pytest.param(play, clients, is_released, id=name, marks=marks))

    return add


# The work must come back.


@situation(is_quick=True)
def crash_loop(site):
    site.everywhere(restarts=True)[0].standing_order = "fail"
    eventually("the alarm", lambda: "app keeps exiting" in site.alarm)
    site.await_takeover()


@situation("fail", "return", clients=BACKGROUND)
def background_work_keeps_ending(site, order):
    site.everywhere()[0].standing_order = order
    site.await_takeover()


@situation()
def slow_crash_loop(site):
    """The work fails after a timeout of 15 s, again and again."""
    program = site.everywhere(restarts=True)[0]
    program.order("fail")
    site.stays(15)
    program.order("fail")
    site.await_takeover(within=SLACK)


@situation("crash", "stop")
def ends_on_the_leader(site, way):
    getattr(site.everywhere()[0], way)()
    eventually("the alarm", lambda: "app has ended on the leader" in site.alarm)
    assert not site.is_ready(site.second, seconds=2)
    site.await_takeover()
    site.await_health()


@situation()
def crash_and_restart_of_electd(site):
    site.everywhere()[0].crash()
    site.restart_daemon(site.first)
    site.await_takeover()


@situation()
def only_on_a_standby(site):
    site.start(site.second)
    site.await_takeover()
    site.await_health()
    assert site.moves == 1


@situation()
def transfer_to_a_host_without_it(site):
    site.everywhere(standbys=[])
    does(site.first, "transfer")
    site.await_work(on=[site.first], within=RESTART_LIMIT + SLACK)
    assert site.moves == 2


@situation("crash", "reboot", "transfer", "joined")
def preferred_standby_lacks_it(site, way):
    """With `joined`, only the other two hosts have Program=."""
    program = site.everywhere(standbys=[site.third])[0]
    site.prefer(site.second)
    site.list_program([site.first, site.third] if way == "joined" else [])
    if way == "transfer":
        does(site.first, "transfer")
    elif way == "reboot":
        program.stop()
        site.first.send(signal.SIGTERM)
    else:
        site.first.kill()
        program.crash()
    site.await_work(on=[site.third], within=LEASE + SLACK)
    assert site.moves == 1


@situation()
def crash_beside_a_cron_job(site):
    program = site.everywhere()[0]
    words = [f"{PROGRAMS}/electctl", "run", "--no-wait", f"--socket={site.first.socket}", "--", "sleep", "16"]
    with subprocess.Popen(words) as cron:
        eventually("the cron job", lambda: status(site.first).get("runs"))
        program.crash()
    assert cron.returncode == 0
    site.await_takeover(within=SLACK)


@situation("unlisted", "listed")
def broken_everywhere(site, way):
    programs = site.everywhere(restarts=True)
    site.list_program(site.hosts if way == "listed" else [])
    for program in programs:
        program.standing_order = "fail"
    # Each standby gets its turn at once. Later turns begin after 40 s and 80 s, or every few seconds with Program=.
    eventually("a turn for each host", lambda: site.moves >= 2, 2 * RESTART_LIMIT + SLACK)
    site.holds(50, lambda: site.moves <= (12 if way == "listed" else 3))
    eventually("the alarm", lambda: "app keeps exiting" in site.alarm)
    for program in programs:
        program.repair()
    site.await_work()


# Beside other work, only a program that keeps failing moves the job.


def beside(site, work):
    site.install_units(site.standbys) if work == "units" else site.everywhere("other")


@situation("units", "program")
def crash_loop_beside(site, work):
    beside(site, work)
    site.everywhere(restarts=True)[0].standing_order = "fail"
    eventually("the announcement", lambda: site.next_step.endswith("the job moves"))
    left = status(site.third)["job"]["moves_at_boottime_ns"] / 1e9 - time.clock_gettime(time.CLOCK_BOOTTIME)
    assert RESTART_LIMIT < left <= MOVE_AFTER
    site.stays(left - 1)
    site.await_takeover(within=SLACK)
    site.await_health()
    assert site.moves == 1 and "app kept failing" in does(site.third, "history")


@situation()
def never_returns_beside_units(site):
    beside(site, "units")
    site.everywhere()[0].crash()
    site.stays(MOVE_AFTER - 2)
    site.await_takeover(within=SLACK)


@situation()
def two_programs_keep_failing(site):
    """They are never gone at the same time, so each is other work for the other."""
    programs = [site.everywhere(name, restarts=True)[0] for name in ("app", "other")]
    for program in itertools.islice(itertools.cycle(programs), 12):
        program.order("fail")
        time.sleep(6)
        if site.moves:
            break
    site.await_takeover(within=SLACK)
    site.await_takeover("other", within=SLACK)


@situation()
def two_crashes_beside_units(site):
    beside(site, "units")
    program = site.everywhere(restarts=True)[0]
    for _ in range(2):
        program.crash()
        site.stays(MOVE_AFTER + 5)
    site.await_work(on=[site.first])


@situation("stop", "only-on-a-standby", "move-after-0")
def units_stay(site, way):
    beside(site, "units")
    if way == "stop":
        site.everywhere()[0].stop()
    elif way == "only-on-a-standby":
        site.start(site.second)
    else:
        site.configure([site.first], "[Switch]\nMoveAfter=0\n")
        site.everywhere()[0].crash()
    site.stays(MOVE_AFTER + SLACK)
    assert "the job stays with its other work" in site.next_step


@situation()
def crash_while_a_unit_starts(site):
    """The program may only be waiting for a database that recovers."""
    beside(site, "units")
    program = site.everywhere(restarts=True)[0]
    site.unit_state = "starting"
    program.standing_order = "fail"
    site.stays(MOVE_AFTER + SLACK)
    site.unit_state = "running"
    site.stays(MOVE_AFTER - 2)
    site.await_takeover(within=SLACK)


@situation()
def standbys_lack_the_healthy_program(site):
    site.everywhere("other", standbys=[])
    program = site.everywhere()[0]
    site.prefer(site.second)
    program.crash()
    site.stays(MOVE_AFTER + 3)
    assert "no other host is ready to run all of it" in site.next_step
    site.start(site.third, "other")
    site.await_work(on=[site.third], within=SLACK)
    site.await_work("other", on=[site.third], within=SLACK)


@situation()
def broken_everywhere_beside_units(site):
    beside(site, "units")
    site.configure(site.hosts, "[Switch]\nMoveAfter=5s\n")
    for program in site.everywhere(restarts=True):
        program.standing_order = "fail"
    # Each standby gets its turn at once, and later turns begin after 10, 20 and 40 s.
    eventually("a turn for each host", lambda: site.moves >= 2, 2 * (5 + SLACK))
    site.holds(60, lambda: site.moves <= 4)
    assert site.moves > 2


# A standby without the program.


@situation()
def dead_on_the_standbys(site):
    programs = site.everywhere()
    for program in programs[1:]:
        program.crash()
    site.is_quiet(STANDBY_LIMIT - 5)
    names = sorted(host.name for host in site.standbys)
    for host in site.hosts:
        eventually("the report", lambda host=host: sorted(status(host).get("without_job", [])) == names)
    assert "a program of the job is not running on" in site.alarm
    assert "electd_members_without_job 2" in does(site.first, "metrics")
    for program in programs[1:]:
        program.start()
    site.await_health()


@situation()
def renamed_in_a_slow_deployment(site):
    """The standbys lack the job, but must still get it."""
    for program in site.everywhere()[1:]:
        program.stop()
        site.start(program.host, "other")
    eventually("the report", lambda: len(status(site.first).get("without_job", [])) == 2, STANDBY_LIMIT + SLACK)
    does(site.first, "transfer")
    site.await_takeover("other", within=SLACK)


# All hosts shut down together.


@situation("alone", "beside-a-program", "electd-first")
def all_hosts_shut_down(site, way):
    """The work needs two leases to save its data."""
    programs = site.everywhere(stop_time=8) + (site.everywhere("other") if way == "beside-a-program" else [])
    does(site.first, "set", "lease=4s")
    site.stays(LEASE)
    for program in [] if way == "electd-first" else programs:
        program.process.terminate()
    for host in site.hosts if way == "electd-first" else site.standbys:
        host.send(signal.SIGTERM)
    eventually("the end of the work", lambda: site.lines()[-1].state == "ended")
    for host in site.standbys:
        host.ended()


# Work that has finished.


@situation(is_quick=True)
def finishes(site):
    program = site.everywhere()[0]
    program.order("return")
    eventually("the remark", lambda: "app has finished" in site.third.electctl("status")[1])
    site.restart_daemon(site.first)
    site.stays()
    assert "app has finished" in site.third.electctl("status")[1] and not site.alarm
    does(site.first, "transfer")
    site.await_takeover(within=SLACK)


@situation()
def finishes_and_runs_again(site):
    program = site.everywhere()[0]
    program.order("return")
    assert program.process.wait(LEASE) == 0
    program.start()
    site.await_work()
    program.stop()
    site.await_takeover()


@situation(clients=["run"])
def one_off_commands(site):
    words = [f"{PROGRAMS}/electctl", "run", "--", "sleep", "1"]
    runs = [subprocess.Popen(words, env={**os.environ, "ELECTD_SOCKET": host.socket}) for host in site.hosts]
    try:
        site.is_quiet(RESTART_LIMIT + 5)
        assert sum(run.poll() == 0 for run in runs) == 1
    finally:
        for run in runs:
            run.kill()
            run.wait()


# The manual's rolling deployment.


@situation(is_quick=True)
def release_that_does_not_start(site):
    programs = site.everywhere()
    assert site.is_ready(site.second)
    programs[1].stop()
    assert not site.is_ready(site.second, seconds=3) and site.moves == 0


@situation(clients=["run", "Python"])
def release_that_does_not_start_beside_finished_work(site):
    programs = site.everywhere()
    site.everywhere("other")[0].order("return")
    site.stays(3)
    for program in programs[1:]:
        program.stop()
    assert not site.is_ready(site.second, seconds=3) and site.is_ready(site.first)
    assert "lacks a program" in does(site.first, "ok-to-stop", status=3)


@situation("same", "adds", "renames", "removes")
def release(site, change):
    before = ["app", "other"] if change == "removes" else ["app"]
    after = {"adds": ["app", "other"], "renames": ["other"]}.get(change, ["app"])
    programs = [program for name in before for program in site.everywhere(name)]
    for host in *site.standbys, site.first:
        if host is site.first:
            site.stays()
            does(host, "transfer")
        for program in programs:
            if program.host is host:
                program.stop()
        for name in after:
            site.start(host, name)
        assert change == "removes" or site.is_ready(host), f"{host.name} is not ready: {site.alarm}"
    site.await_health()
    site.holds(RESTART_LIMIT + 3, lambda: site.moves == 1 and not site.alarm)
    for name in after:
        site.await_takeover(name)


@situation("renamed", "retired")
def killed_for_good(site, fate):
    """A program without a handler for SIGTERM looks as if it crashed, and must leave no alarm either."""
    for program in reversed(site.everywhere()):
        program.crash()
        if fate == "renamed":
            site.start(program.host, "other")
    site.await_health()
    site.is_quiet()
    assert site.is_ready(site.second)
    if fate == "renamed":
        site.await_work("other")


@situation()
def ok_to_stop(site):
    programs = site.everywhere()
    does(site.first, "ok-to-stop")
    for program in programs[1:]:
        program.stop()
    assert "lacks a program" in does(site.first, "ok-to-stop", status=3)
    for host in site.standbys:
        site.start(host, "other")
    site.stays(1)
    assert "lacks a program" in does(site.first, "ok-to-stop", status=3), "another program is no substitute"


# The leadership must stay.


@situation("crash", "stop", "everywhere")
def short_restart(site, way):
    programs = site.everywhere()[: 3 if way == "everywhere" else 1]
    for program in programs:
        program.crash() if way == "crash" else program.stop()
    for program in reversed(programs):
        program.start()
    site.await_work(on=[site.first])
    site.await_health()
    site.is_quiet()


@situation()
def late_start_on_the_leader(site):
    site.start(site.second)
    site.stays(3)
    program = site.start(site.first)
    site.stays()
    program.crash()
    program.start()
    site.stays()
    site.await_work(on=[site.first])


@situation("standby", "everywhere")
def long_restart(site, where):
    programs = site.everywhere()
    chosen = programs[::-1] if where == "everywhere" else programs[1:2]
    for program in chosen:
        program.stop()
    site.is_quiet(15)
    for program in chosen:
        program.start()
    site.stays()
    site.await_work(on=[site.first])


@situation()
def only_on_the_leader(site):
    site.everywhere(standbys=[])
    site.is_quiet()
    assert site.is_ready(site.second)


@situation(clients=["run"])
def mistyped_command(site):
    site.everywhere(known_as="run")
    words = ["run", "--forever", f"--socket={site.first.socket}", "--", "./mistyped"]
    assert site.first.electctl(*words, ask=False)[0] != 0
    site.is_quiet()


def one_of_two_crashes(site, known_as=""):
    site.everywhere("other", known_as=known_as)
    program = site.everywhere(known_as=known_as)[0]
    program.crash()
    site.stays()
    assert "has ended on the leader" in site.alarm
    program.start()
    site.await_health()


situation()(one_of_two_crashes)


@situation(clients=["run"])
def one_of_two_namesakes_crashes(site):
    one_of_two_crashes(site, known_as="run")


@situation()
def crash_beside_units(site):
    site.install_units(site.standbys)
    site.everywhere()[0].crash()
    site.stays()
    assert "has ended on the leader" in site.alarm


@situation()
def preferred_standby_lacks_units(site):
    site.everywhere()
    site.install_units([site.third])
    site.prefer(site.second)
    site.first.send(signal.SIGTERM)
    site.await_work(on=[site.third])
    assert site.moves == 1


@situation("program", "units")
def trial_on_a_standby(site, work):
    """The leader's own program restarts meanwhile, which must not be taken for idleness."""
    if work == "units":
        site.install_units(site.standbys)
    program = site.everywhere()[0]
    trial = site.start(site.second, "trial")
    site.stays()
    program.stop()
    program.start()
    site.stays(5)
    trial.stop()
    site.await_health()


@situation()
def jobs_off(site):
    program = site.everywhere()[0]
    does(site.first, "set", "jobs=off")
    program.stop()
    site.stays()


@situation()
def failback(site):
    """The preferred host gets the job only once it has the program, even if the leader's restarts."""
    program = site.everywhere(standbys=[])[0]
    site.prefer(site.second)
    does(site.first, "set", "preempt-after=1s")
    site.stays(3)
    program.stop()
    site.stays(2)
    program.start()
    site.stays(3)
    site.start(site.second)
    site.await_takeover()


@situation()
def failback_to_a_broken_host(site):
    program = site.everywhere(restarts=True)[0]
    site.prefer(site.first)
    does(site.first, "set", "preempt-after=1s")
    program.standing_order = "fail"
    site.holds(50, lambda: site.moves <= 3)
    site.await_takeover(within=SLACK)


# Several callers on one host.


@situation("recycles", "reloads", clients=["gunicorn", "gunicorn-1"])
def server(site, way):
    program = site.everywhere()[0]
    for _ in range(4):
        worker = site.await_work().process
        os.kill(worker, signal.SIGTERM) if way == "recycles" else program.process.send_signal(signal.SIGHUP)
        eventually("another worker", lambda worker=worker: site.await_work().process != worker)
        site.stays(3)
    site.await_health()


@situation(clients=LIBRARIES)
def siblings_through_restarts(site):
    for _ in range(3):
        site.start(site.first)
    site.await_work()
    for number in signal.SIGUSR1, signal.SIGKILL, signal.SIGUSR1:
        site.restart_daemon(site.first, number)
        site.stays(3)
    assert len({line.process for line in site.lines()}) == 1
    site.await_work()


# The three needs for Program=.


@situation("alone", "beside-units")
def listed_crash(site, way):
    if way == "beside-units":
        site.install_units(site.standbys)
    program = site.everywhere()[0]
    site.list_program(site.hosts)
    program.crash()
    site.await_takeover(within=SLACK)


@situation(clients=["run"])
def listed_nowhere(site):
    site.list_program(site.hosts)
    eventually("the alarm", lambda: "needs the program app" in site.alarm)
    assert not site.is_ready(site.second, seconds=2)


# Beside the previous release.


@situation("unlisted", "listed", clients=ALL + RELEASED, is_released=True)
def upgrade(site, way):
    """The programs keep working while the daemons are upgraded in turn, and then follow the new rule."""
    program = site.everywhere()[0]
    site.list_program(site.hosts if way == "listed" else [])
    for host in site.second, site.first, site.third:
        host.programs = pathlib.Path(PROGRAMS)
        site.restart_daemon(host)
        site.stays(4)
        assert site.is_ready(host), site.alarm
    site.is_quiet()
    assert {line.state for line in site.lines()} == {"works"}
    assert max(after.time - one.time for one, after in itertools.pairwise(site.lines())) < 3
    program.stop()
    site.await_takeover()


@situation("old-leader", "new-leader", is_released=True)
def mixed_releases(site, way):
    for host in site.standbys if way == "old-leader" else [site.first]:
        host.programs = pathlib.Path(PROGRAMS)
        site.restart_daemon(host)
    program = site.everywhere()[0]
    site.is_quiet()
    program.crash()
    site.await_takeover()


def failure(play, client, endpoints, is_released):
    with Deployment(command(client), endpoints, is_released) as site:
        try:
            site.begin()
            play(site)
            site.check_logs()
        except AssertionError:
            return f"{client}: {traceback.format_exc()}{site.evidence()}"
    return None


@pytest.mark.case
@pytest.mark.parametrize(("play", "clients", "is_released"), SITUATIONS)
def every_client(play, clients, is_released):
    """keeps its work running, and moves the leadership only as the rule says"""
    names = os.environ.get("ELECTD_ROWS", "").split()
    chosen = [client for client in clients if not names or client in names]
    if not chosen:
        pytest.skip("ELECTD_ROWS selects no client of this situation")
    if is_released:
        releases.previous_package()
    # Compilers would disturb the timing, so they all end before the first cluster starts.
    for client in chosen:
        command(client)
    with concurrent.futures.ThreadPoolExecutor(len(chosen)) as threads:
        runs = []
        for client in chosen:
            endpoints = [f"127.0.0.1:{port}" for port in free_ports(3)]
            runs.append(threads.submit(failure, play, client, endpoints, is_released))
            time.sleep(0.5)  # the programs should not all load at once
    failures = [run.result() for run in runs if run.result()]
    assert not failures, "\n".join(failures)
