# SPDX-License-Identifier: Apache-2.0
"""What is special about `lead` in Python: signals, cancellation and forks.

Tests/Interop/Clients tests the contract that all languages share.
"""

import asyncio
import contextlib
import errno
import os
import pathlib
import queue
import signal
import subprocess
import sys
import tempfile
import threading
import time
from unittest import mock

import electd.aio
import pytest

from harness import pages
from harness.hosts import LONG_LEASE, Cluster, Host, free_ports
from harness.paths import PROGRAMS, ROOT
from harness.waiting import PATIENCE, eventually

SIBLING_WAITS = "another caller already has its program name"


@pytest.fixture
def cluster():
    """Each case has its own daemon, because a shared one would take their many short programs for a crash loop."""
    endpoints = [f"127.0.0.1:{port}" for port in free_ports(1)]
    with Cluster(PROGRAMS, endpoints, election=f"{LONG_LEASE}\n[Ready]\nProgram=app") as cluster:
        cluster.start()
        yield cluster


@pytest.fixture(autouse=True)
def host(cluster, monkeypatch, tmp_path):
    monkeypatch.setenv("ELECTD_SOCKET", str(cluster.hosts[0].socket))
    monkeypatch.setenv("PYTHONPATH", str(ROOT / "Clients/Python"))
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    return cluster.hosts[0]


def is_held():
    return electd.status()["job"]["state"] in ("running", "stopping")


@pytest.mark.case
def returns_the_result_of_the_work(host, caplog):
    """and warns of the early return, but leaves neither a hold nor a signal handler behind"""
    before = signal.signal(signal.SIGTERM, signal.SIG_DFL)
    try:
        assert electd.lead(lambda epoch, stop: epoch, program="app") == host.page().epoch
    finally:
        assert signal.signal(signal.SIGTERM, before) == signal.SIG_DFL
    eventually("the end of the hold", lambda: not is_held())
    [record] = caplog.records
    assert "must wait for the request to stop" in record.message
    with pytest.raises(TypeError, match="electd.aio.leading"):
        electd.lead(asyncio.sleep, program="app")


# The clean-up lasts until the test sends a line, and fails if standard input is closed instead.
WORK = """
import electd, logging, os, signal, sys
logging.basicConfig()

def work(epoch, stop):
    print("started")
    stop.wait()
    print("stopping")
    input()
    print("stopped")
"""


@contextlib.contextmanager
def working(setup=""):
    script = f"{WORK}signal.alarm({int(PATIENCE)})\n{setup}\nelectd.lead(work, program='app')"
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with subprocess.Popen([sys.executable, "-Buc", script], text=True, **pipes) as program:
        try:
            assert program.stdout.readline() == "started\n"
            yield program
        finally:
            program.kill()


@pytest.mark.case
@pytest.mark.parametrize("cause", ["SIGTERM", "jobs=off"])
@pytest.mark.parametrize("fails", [False, True])
def the_clean_up_runs_to_its_end(host, cause, fails):
    """SIGTERM does not interrupt a clean-up, and an exception in it is reported"""
    with working() as program, contextlib.ExitStack() as cleanup:
        if cause == "SIGTERM":
            program.terminate()
        else:
            cleanup.callback(host.electctl, "set", "jobs=on")
            electd._calls.run(electd._calls.ask(str(host.socket), "Set", PATIENCE, jobs=False))
        assert program.stdout.readline() == "stopping\n"
        if fails:
            assert "EOFError" in program.communicate()[1]
        else:
            program.terminate()
            assert program.communicate("\n") == ("stopped\n", "")
        assert program.returncode == int(fails)


@pytest.mark.case
def the_application_keeps_its_handler():
    """its exception waits for the work, which is still held, even if the signal comes twice"""
    with working("signal.signal(signal.SIGTERM, lambda *_: sys.exit(7))") as program:
        program.terminate()
        assert program.stdout.readline() == "stopping\n"
        program.terminate()
        time.sleep(0.3)  # an exit would come now
        assert is_held()
        assert program.communicate("\n") == ("stopped\n", "")
        assert program.returncode == 7


FORKING_WORK = """
def work(epoch, stop):
    if os.fork() == 0:
        print("started" if signal.getsignal(signal.SIGTERM) == signal.SIG_DFL else "SIGTERM is handled")
        os.read(0, 1)
        os._exit(0)
    stop.wait()
"""


@pytest.mark.case
def a_child_keeps_nothing():
    """after its parent is killed, a child has neither the hold nor the readiness"""
    with working(FORKING_WORK) as program:
        assert is_held()
        program.kill()
        eventually("the end of the hold", lambda: not is_held())
        eventually("the end of the readiness", lambda: "Program=app" in str(electd.status()))


TERMINATING_WORK = """
import multiprocessing, os, signal, time
os.register_at_fork(after_in_child=lambda: time.sleep(0.1))  # as on a busy machine, and before the hooks of electd
import electd

def work(epoch, stop):
    for blocked in (set(), {signal.SIGTERM}):
        signal.pthread_sigmask(signal.SIG_SETMASK, blocked)
        child = multiprocessing.get_context("fork").Process(target=time.sleep, args=[5 * (not blocked)])
        child.start()
        child.terminate()
        child.join()
        print(child.exitcode, signal.pthread_sigmask(signal.SIG_BLOCK, []) == blocked)

electd.lead(work, program="app")
"""


@pytest.mark.case
def a_new_child_can_be_terminated():
    """even before it has dropped the handler of `lead`; if the work itself blocks SIGTERM, it stays blocked"""
    done = subprocess.run([sys.executable, "-Bc", TERMINATING_WORK], stdout=subprocess.PIPE, timeout=PATIENCE)
    assert done.stdout == b"-15 True\n0 True\n"


@pytest.mark.case
def a_sibling_gives_way_after_a_failure(host):
    """it takes the work only when other hosts have had their chance"""
    times = queue.Queue()

    def sibling(epoch, stop):
        times.put(time.monotonic())
        stop.wait()

    def fail(epoch, stop):
        siblings.enter_context(electd.leading(sibling, program="app"))
        eventually("the sibling waits", lambda: SIBLING_WAITS in host.journal)
        raise KeyError(time.monotonic())

    with contextlib.ExitStack() as siblings:
        with pytest.raises(KeyError) as failure:
            electd.lead(fail, program="app")
        assert times.get(timeout=PATIENCE) >= failure.value.args[0] + 2


@pytest.mark.case
def a_planned_stop_passes_the_work_to_a_sibling(host: Host) -> None:
    """the host stays ready meanwhile"""
    starts: queue.Queue[int] = queue.Queue()

    def work(epoch: int, stop: threading.Event) -> None:
        starts.put(epoch)
        stop.wait()

    with contextlib.ExitStack() as sibling:
        with electd.leading(work, program="app"):
            starts.get(timeout=PATIENCE)
            sibling.enter_context(electd.leading(work, program="app"))
            eventually("the sibling waits", lambda: SIBLING_WAITS in host.journal)
        assert "unready_reasons" not in electd.status()
        starts.get(timeout=PATIENCE)


UNGUARDED_POOL = """
import concurrent.futures, electd, multiprocessing, sys
def work(epoch, stop):
    with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context(sys.argv[1])) as pool:
        pool.submit(abs, 1).result()
electd.lead(work, program="app")
"""


@pytest.mark.case
@pytest.mark.parametrize("method", ["forkserver", "spawn"])
def a_pool_without_a_guard_is_an_error(tmp_path, method):
    """the copy of the script must neither wait for the original, nor make the host ready later"""
    (tmp_path / "app.py").write_text(UNGUARDED_POOL)
    command = [sys.executable, "-B", tmp_path / "app.py", method]
    # The fork server has a socket in this directory, whose path must be short.
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
        environment = {**os.environ, "TMPDIR": directory}
        done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode == 1
    assert 'call electd only under `if __name__ == "__main__":`' in done.stderr
    eventually("the end of the readiness", lambda: "Program=app" in str(electd.status()))


@pytest.mark.case
def the_background_form_does_not_blame_the_work(monkeypatch, caplog):
    """if it cannot even start it"""
    denied = electd.Unreachable("Unreachable", "permission denied", {"errno": errno.EACCES})
    monkeypatch.setattr("electd._calls.Call", mock.Mock(side_effect=denied))
    with electd.leading(lambda epoch, stop: stop.wait(), program="app"):
        eventually("the message", lambda: "cannot start the work" in caplog.text)
    assert "has failed" not in caplog.text


@pytest.mark.case
def the_background_form_needs_no_reference():
    """a start-up hook may enter the block and never leave it"""
    with working("electd.leading(work, program='app').__enter__(); signal.pause()"):
        assert is_held()


@pytest.mark.case
def the_background_form_tries_again(caplog):
    """each failure is logged, and the back-off grows"""
    with electd.leading(lambda epoch, stop: 1 / 0, program="app"):
        eventually("the second failure", lambda: "in 4 s" in caplog.text)
    first, second = (record for record in caplog.records if record.exc_info)
    assert first.exc_info[0] is ZeroDivisionError
    assert second.created - first.created >= 2


@pytest.mark.case
@pytest.mark.parametrize("cancels", ["the caller", "all tasks"])
def cancelling_awaits_a_step_in_a_thread(cancels, caplog):
    """the hold outlasts the step, even after a second cancellation or when `asyncio.run` ends"""
    started = threading.Event()
    seen = []

    def step(stop):
        started.set()
        eventually("the request to stop", stop.is_set)
        time.sleep(0.3)  # a hold that ends too early would end now
        seen.append(is_held())

    async def serve():
        async with electd.aio.leading(lambda epoch, stop: asyncio.to_thread(step, stop), program="app"):
            await asyncio.Event().wait()

    async def main():
        server = asyncio.create_task(serve())
        assert await asyncio.to_thread(started.wait, PATIENCE)
        if cancels == "the caller":
            while server.cancel():
                await asyncio.sleep(0.05)
            assert server.cancelled() and seen

    asyncio.run(main())
    assert seen == [True]
    eventually("the end of the thread", lambda: all(one.name != "electd-lead" for one in threading.enumerate()))
    assert not caplog.text


CANCELS_ALL_TASKS = """
import asyncio, electd.aio
electd._tasks._SLOW_CLOSE = 0.1

async def main():
    started = asyncio.Event()
    async with electd.aio.leading(lambda epoch, stop: started.set() or stop.wait(), program="app"):
        await started.wait()
        print("started")
        for task in asyncio.all_tasks() - {asyncio.current_task()}:
            task.cancel()

loop = asyncio.new_event_loop()
loop.run_until_complete(main())
"""


@pytest.mark.case
@pytest.mark.parametrize("afterwards", ["loop.run_forever()", "signal.pause()"])
def a_loop_that_outlives_its_tasks_ends_the_process(afterwards):
    """otherwise its hold would keep the job down on all hosts"""
    with working(CANCELS_ALL_TASKS + afterwards) as program:
        assert "cancel all tasks" in program.communicate()[1]
        assert program.returncode == 75


@pytest.mark.case
def a_loop_that_outlives_its_tasks_gives_way(monkeypatch):
    """with `on_overrun`, the readiness ends, but the hold stays, because a step may still be running in a thread"""
    monkeypatch.setattr("electd._tasks._SLOW_CLOSE", 0)
    overruns = []

    async def main():
        started = asyncio.Event()
        async with electd.aio.leading(
            lambda epoch, stop: started.set() or stop.wait(), program="app", on_overrun=overruns.append
        ):
            await started.wait()
            for task in asyncio.all_tasks() - {asyncio.current_task()}:
                task.cancel()
            await asyncio.to_thread(eventually, "the callback", lambda: overruns)
            eventually("the end of the readiness", lambda: "Program=app" in str(electd.status()))
            assert len(overruns) == 1
            assert is_held()

    asyncio.run(main())
    eventually("the end of the hold", lambda: not is_held())


@pytest.mark.case
def a_socket_without_its_page_starts_no_work(host, caplog):
    """as in a container that mounts only the socket"""
    socket = host.directory / "alone.sock"
    socket.symlink_to(host.socket)
    with electd.leading(lambda epoch, stop: stop.wait(), program="app", socket=socket):
        eventually("the message", lambda: "the whole directory" in caplog.text)
        assert not is_held()


@pytest.mark.case
def two_callers_need_not_share_a_directory(monkeypatch: pytest.MonkeyPatch, host: Host, tmp_path: pathlib.Path) -> None:
    """as in two containers, or in a service without a writable /tmp; electd lets only one of them work"""
    starts: queue.Queue[int] = queue.Queue()
    with working() as program:
        monkeypatch.setenv("TMPDIR", str(tmp_path / "nonexistent"))
        with electd.leading(lambda epoch, stop: starts.put(epoch) or stop.wait(), program="app"):
            eventually("the sibling waits", lambda: SIBLING_WAITS in host.journal)
            assert starts.empty()
            program.kill()
            starts.get(timeout=PATIENCE)


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.example("Clients/Python", "import electd\n\ndef work", "import os, pytest")
def the_published_failover_test_passes(tmp_path):
    """with the program and the fixture of the module's README"""
    (tmp_path / "app.py").write_text(pages.example("Clients/Python", "import electd\n\ndef work"))
    (tmp_path / "test_app.py").write_text(pages.example("Clients/Python", "import os, pytest"))
    path = f"{PROGRAMS}:{os.path.dirname(sys.executable)}:{os.environ['PATH']}"
    # The path of a socket must be short.
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
        environment = {**os.environ, "PATH": path, "TMPDIR": directory}
        subprocess.run(["pytest"], cwd=tmp_path, env=environment, check=True, timeout=3 * PATIENCE)
