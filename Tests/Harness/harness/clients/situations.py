# SPDX-License-Identifier: Apache-2.0
"""The columns of the table. Each begins with a job that works on `trial.leader`, apart from the first."""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Iterator

import electd

from harness import releases
from harness.clients.trial import LEASE, Trial, stopped_terminal
from harness.electctl import does
from harness.hosts import Host
from harness.readiness import PLANNED_STOP
from harness.socket_calls import call

# Node is killed unless it has exited within 125 ms, which a busy machine can prevent.
NODE_OVERRUN = (75, -signal.SIGKILL)


def no_daemon_yet(trial):
    trial.start_programs()
    # A waiting program shows nothing, so there is no condition to wait for.
    time.sleep(3)
    for host in trial.cluster.hosts:
        host.start()


def daemon_first(trial):
    """The start of released programs, whose constructors fail without electd."""
    trial.cluster.start()
    trial.start_programs()


def transfer(trial):
    trial.wait("a transfer", lambda: trial.leader.electctl("transfer")[0] == 0)
    trial.wait_for_job("works", above=trial.epoch)


def cut(trial):
    with trial.cut_off(trial.leader):
        trial.wait_for_job("works", above=trial.epoch)


def short_cut(trial):
    """The lease is renewed after the program was told to stop."""
    with trial.cut_off(trial.leader):
        trial.wait_for_job("stops")
    line = trial.wait_for_job("works")
    assert line.epoch == trial.epoch, f"the job continues as {line}"


def cut_and_transfer(trial):
    """A transfer must not overtake a job that is still stopping after an early notice."""
    with trial.cut_off(trial.leader):
        trial.wait_for_job("stops")
    transfer(trial)


def killed_daemon(trial):
    trial.leader.kill()
    killed_at = time.monotonic()
    trial.wait_for_job("stops")
    assert time.monotonic() - killed_at > LEASE / 4, "the lost connection has stopped the job early"
    trial.wait_for_job("works", above=trial.epoch)
    trial.leader.start()


def restart(trial: Trial, number: int = signal.SIGUSR1) -> None:
    """Restarts the leader's daemon, and returns when it answers again."""

    def answers() -> bool:
        with contextlib.suppress(electd.Unreachable):
            return bool(electd.leader(socket=trial.leader.socket))
        return False

    trial.leader.send(number)
    trial.leader.ended()
    trial.leader.start()
    trial.wait("the restarted daemon", answers)


def states_since(trial: Trial, known: int) -> set[str]:
    return {line.state for line in trial.lines()[known:]}


def crash_and_return(trial: Trial) -> None:
    """The service manager restarts a crashed daemon at once."""
    known = len(trial.lines())
    restart(trial, signal.SIGKILL)
    time.sleep(LEASE)  # the lease from before the crash ends in this time
    assert states_since(trial, known) == {"works"}, "the job was stopped"


def paused_program(trial: Trial) -> None:
    """Without the lease page, a program knows only its last reply when it continues, and may restart its work."""
    known = len(trial.lines())
    with trial.paused_program():
        time.sleep(LEASE)
    time.sleep(1)  # a request to stop would come now
    if trial.row.reads_lease_page:
        assert states_since(trial, known) == {"works"}, "the job was stopped"
    assert trial.wait_for_job("works").epoch == trial.epoch, "the leadership has moved"


def restarts_while_off(trial: Trial) -> None:
    """One restart comes while the job is stopping, and another when only a slower program is left."""
    with electd.Hold(socket=trial.leader.socket) as slower:
        slower.next(LEASE)
        call(trial.leader, "Set", jobs=False)
        slower.next(LEASE)
        trial.wait_for_job("stops")
        known = len(trial.lines())
        restart(trial)
        trial.wait("the end of the job", lambda: "ended" in states_since(trial, known))
        restart(trial)
        time.sleep(2)  # the daemon expects its programs back in this time
    assert "works" not in states_since(trial, known), "the job has started although it is off"
    does(trial.leader, "set", "jobs=on")


def paused_restart_and_off(trial: Trial) -> None:
    """The restarted daemon renews the lease, but has never heard of the program, and cannot ask it to stop."""
    row, leader = trial.row, trial.leader
    with contextlib.nullcontext() if row.outlasts_an_overrun else trial.program_exits(*row.overrun_statuses):
        with trial.paused_program():
            restart(trial)
            call(leader, "SetReady", name=row.program, ready=True, for_ms=LEASE * 1500)
            call(leader, "Set", jobs=False)
            time.sleep(LEASE)
        time.sleep(2)
        known = len(trial.lines())
        time.sleep(1)
        assert not states_since(trial, known), "the job runs although it is off"
    if not row.outlasts_an_overrun:
        trial.start_program(leader)
    does(leader, "set", "jobs=on")


def two_callers(trial: Trial) -> None:
    """The second one waits through a restart and a crash of electd, and does not hide a crash of the first."""
    leader = trial.leader
    known = len(trial.lines())
    with trial.sibling():
        time.sleep(3)  # a waiting program shows nothing
        for number in (signal.SIGUSR1, signal.SIGKILL):
            restart(trial, number)
            time.sleep(2)
        time.sleep(LEASE - 2)  # a hand-over would wait for what KeepHold has allowed before the crash
        assert len({line.process for line in trial.lines()[known:]}) == 1, "both callers have worked"
        with takeover(trial):
            trial.kill_program(leader)
    trial.start_program(leader)


def no_way_back(trial: Trial, number: int = signal.SIGUSR1) -> None:
    """The program cannot reconnect after a restart, and the new daemon is told to wait for no program."""
    host = trial.cluster.others(trial.leader)[0]
    link = host.runtime / "link.sock"
    link.symlink_to(host.socket)
    settings = host.configuration.read_text()
    with trial.program_with_socket(host, link):
        trial.wait("a transfer", lambda: trial.leader.electctl("transfer", host.name)[0] == 0)
        trial.settle()
        link.unlink()
        host.configuration.write_text(settings + "[Node]\nHoldLimit=0\n")
        restart(trial, number)
        move_on(trial)
    host.configuration.write_text(settings)
    host.send(signal.SIGHUP)


def released_daemons(trial: Trial) -> None:
    releases.unpack(trial.cluster.directory)
    for host in trial.cluster.hosts:
        host.programs = trial.cluster.directory
    no_daemon_yet(trial)


def crash_of_a_released_daemon(trial: Trial) -> None:
    no_way_back(trial, signal.SIGKILL)
    expect_a_clean_up(trial)


def only_the_socket(trial: Trial) -> None:
    """As in a container that mounts nothing else. A client that needs the lease page must not start the work."""
    host = trial.cluster.others(trial.leader)[0]
    link = host.directory / "alone.sock"
    link.hardlink_to(host.socket)
    known = len(trial.lines())
    with trial.program_with_socket(host, link):
        time.sleep(3)  # a program that refuses to run never becomes ready
        trial.leader.electctl("transfer", host.name)
        trial.settle()
        has_worked = any(line.host == host.name for line in trial.lines()[known:])
        assert has_worked != trial.row.reads_lease_page
        if has_worked:
            transfer(trial)


@contextlib.contextmanager
def relay(host: Host, path: pathlib.Path) -> Iterator[None]:
    """Forwards a socket to the host's daemon, and is killed after the block."""
    words = ["socat", f"UNIX-LISTEN:{path},fork", f"UNIX-CONNECT:{host.socket}"]
    with subprocess.Popen(words, start_new_session=True) as process:
        try:
            yield
        finally:
            os.killpg(process.pid, signal.SIGKILL)


def killed_relay(trial: Trial, restarts: bool = False) -> None:
    """For electd, this looks like a crash of the program, whose work however continues until its deadline."""
    host = trial.cluster.others(trial.leader)[0]
    path = (host.runtime if trial.row.reads_lease_page else host.directory) / "relay.sock"
    path.unlink(missing_ok=True)  # the socket of a relay that was killed
    with trial.program_with_socket(host, path):
        with relay(host, path):
            trial.wait("a transfer", lambda: trial.leader.electctl("transfer", host.name)[0] == 0)
            trial.settle()
            assert trial.leader is host, f"the job has moved to {trial.leader.name}"
        if restarts:
            time.sleep(LEASE / 3)  # the lease at the restart then lasts that much longer than the work's
            restart(trial)
            move_on(trial)
        else:
            trial.wait_for_job("works", above=trial.epoch)
        trial.wait("the end of the work", lambda: any(line[2:4] == (trial.epoch, "ended") for line in trial.lines()))


def hung_daemon(trial):
    trial.leader.send(signal.SIGSTOP)
    trial.wait_for_job("works", above=trial.epoch)
    trial.leader.send(signal.SIGCONT)


def restarted_daemons(trial):
    """As in an upgrade. A standby that is told to stop exits, because it has no job."""
    known, epoch = len(trial.lines()), trial.epoch
    for host in [trial.leader, *trial.cluster.others(trial.leader)]:
        host.send(signal.SIGUSR1)
        host.ended()
        host.start()
        trial.settle()
    assert trial.epoch == epoch, "the leadership has moved"
    has_stopped = any(line.state == "stops" for line in trial.lines()[known:])
    assert not has_stopped, "the job was stopped"


def slow_restart_and_transfer(trial):
    """A transfer must not overtake a job that was told to stop while electd was away."""
    trial.leader.send(signal.SIGUSR1)
    trial.leader.ended()
    trial.wait_for_job("stops")
    trial.leader.start()
    move_on(trial)


def restart_in_a_transfer(trial):
    """The restart closes the connection of a program that is busy with stopping its job."""
    operator = threading.Thread(target=trial.leader.electctl, args=("transfer",))
    operator.start()
    trial.wait_for_job("stops")
    trial.leader.send(signal.SIGUSR1)
    trial.leader.ended()
    trial.leader.start()
    move_on(trial)
    operator.join()


def lost_page_and_transfer(trial):
    """A service manager removes the runtime directory after a crash, while the job is still stopping."""
    trial.leader.kill()
    shutil.rmtree(trial.leader.runtime)
    trial.leader.start()
    move_on(trial)


def move_on(trial):
    """Asks for a transfer as early as possible, unless the leadership has already left."""

    def has_moved():
        with contextlib.suppress(electd.Unreachable):
            role = electd.leader(socket=trial.leader.socket).role
            return role == "follower" or (role == "leader" and trial.leader.electctl("transfer")[0] == 0)

    trial.wait("a transfer", has_moved)
    trial.wait_for_job("works", above=trial.epoch)


def killed_program(trial):
    trial.kill_program(trial.leader)
    trial.wait_for_job("works", above=trial.epoch)


def replaced_program(trial: Trial) -> None:
    with takeover(trial):
        trial.kill_program(trial.leader)
    trial.start_program(trial.leader)


@contextlib.contextmanager
def takeover(trial):
    """Another host is ready before the block, and must run the job after it."""

    def is_ready(host):
        # The file is cheap to poll, but may lag. A new leader also needs a moment to learn who is not ready.
        if "unready_reasons" in json.loads((host.runtime / "status.json").read_text()):
            return False
        statuses = (electd.status(socket=one.socket) for one in (host, trial.leader))
        return all("unready_reasons" not in one and host.name not in one.get("unready", []) for one in statuses)

    trial.keep_a_standby()
    trial.wait("a host that is ready", lambda: any(map(is_ready, trial.cluster.others(trial.leader))))
    yield
    line = trial.wait_for_job("works", above=trial.epoch)
    assert line.host != trial.leader.name, f"the job has stayed on {line.host}"


def expect_a_clean_up(trial):
    assert any((line.epoch, line.state) == (trial.epoch, "ended") for line in trial.lines()), "the job was cut short"


def expect_an_answer(trial):
    with socket.socket(socket.AF_UNIX) as client:
        client.settimeout(LEASE)
        client.connect(str(trial.leader.directory / "http"))
        client.sendall(b"GET /docs HTTP/1.0\r\n\r\n")
        assert b" 200 " in client.recv(100), "the web server does not answer"


def expect_a_message(trial, text):
    """A server gives way before it logs, so the message can come after the takeover."""
    trial.wait(f"the message '{text}'", lambda: text in trial.output(trial.leader))


def has_stopped_as_planned(trial):
    """Whether the decree that has replaced `trial.leader` gives a planned stop as its reason."""

    def decree():
        entries = call(trial.leader, "GetHistory")["parameters"]["entries"]
        return next((entry for entry in entries if entry["epoch"] > trial.epoch), None)

    return trial.wait("the decree of the hand-over", decree).get("reason") == PLANNED_STOP


def work_ends(trial, order, status):
    with contextlib.nullcontext() if trial.row.is_server else trial.program_exits(status), takeover(trial):
        trial.order(order)
    assert not has_stopped_as_planned(trial), "work that has ended by itself counts as a planned stop"
    if trial.row.is_server:
        expect_an_answer(trial)


def work_fails(trial):
    work_ends(trial, "fail", 1)
    expect_a_message(trial, "the job has failed")


def work_returns(trial):
    work_ends(trial, "return", 0)
    if trial.row.program != "run":
        expect_a_message(trial, "must wait for the request to stop")


def work_fails_everywhere(trial):
    """As in an outage of the database. All programs must stay, and the job must come back by itself."""
    orders = [host.directory / "fail" for host in trial.cluster.hosts]
    for order in orders:
        order.touch()
    trial.wait("a failure on each host", lambda: not any(order.exists() for order in orders))
    trial.wait_for_job("works")
    time.sleep(0.3)  # a helper that has survived would write now
    if trial.row.is_server:
        expect_an_answer(trial)


def work_fails_during_a_step(trial):
    """The process survives the failure, so only the work's own clean-up can end its scheduler or child."""
    with takeover(trial):
        trial.order("step")
        trial.wait_for_job("steps")
        trial.order("raise")
    expect_a_message(trial, "the job has failed")
    time.sleep(1.5)  # a scheduler that has survived would write now


def step_in_a_thread(trial):
    with takeover(trial):
        trial.order("step")
        trial.wait_for_job("steps")
        transfer(trial)
    expect_a_clean_up(trial)


def blocked_log(trial):
    """A program that cannot write any message must still start its work, and stop it in order."""
    leader = trial.leader
    host = trial.cluster.others(leader)[0]
    trial.kill_program(host)
    # Otherwise the transfer could begin before the new program has loaded, and its start would count as a gap.
    trial.wait("a host that is not ready", lambda: host.name in electd.status(socket=leader.socket).get("unready", []))
    with stopped_terminal() as terminal:
        trial.start_program(host, stderr=terminal)
        trial.wait("a transfer to the blocked program", lambda: leader.electctl("transfer", host.name)[0] == 0)
        trial.settle()
        assert trial.leader is host, f"the job has moved to {trial.leader.name}"
        transfer(trial)
        expect_a_clean_up(trial)
        trial.kill_program(host)


def work_ignores(trial, fault):
    row = trial.row
    ending = contextlib.nullcontext() if row.outlasts_an_overrun else trial.program_exits(*row.overrun_statuses)
    with ending, takeover(trial):
        trial.order("ignore")
        trial.wait_for_job("ignores")
        fault(trial)


def signalled_program(trial, number):
    with trial.program_exits(0, -number) as program, takeover(trial):
        program.send_signal(number)
    expect_a_clean_up(trial)
    assert has_stopped_as_planned(trial), "the stop counts as a crash"


def rolling_restart(trial):
    """After crashes, the hosts would take turns, and the job would end up on the one with the lowest priority."""
    first = trial.leader
    second, last = trial.cluster.others(first)
    for host, priority in (first, 200), (second, 150), (last, 1):
        does(first, "set", host.name, f"priority={priority}")
    for host, successor in (first, second), (second, first):
        does(successor, "wait-ready", "--timeout", "20s")
        signalled_program(trial, signal.SIGTERM)
        trial.start_program(host)
        trial.settle()
        assert trial.leader is successor, f"the job has moved to {trial.leader.name}"
    assert not electd.status(socket=first.socket).get("distrusted"), "a host is avoided"


def recycled_worker(trial: Trial) -> None:
    """A server replaces the worker that has the job, as gunicorn does after `max_requests`."""
    for _ in range(3):
        worker = trial.wait_for_job("works").process
        os.kill(worker, signal.SIGTERM)
        trial.wait("another worker", lambda worker=worker: trial.lines()[-1].process != worker)
        assert trial.wait_for_job("works").epoch == trial.epoch, "the leadership has moved"


def work_always_fails(trial: Trial) -> None:
    """Each worker of the leader fails as soon as it has the job, and is respawned."""
    order = trial.leader.directory / "fail"

    def has_moved() -> bool:
        order.touch()
        return trial.lines()[-1].epoch > trial.epoch

    with takeover(trial):
        trial.wait("another host", has_moved)
    order.unlink()


def killed_worker(trial):
    """Its siblings are waiting, but must leave the job to another host."""
    with takeover(trial):
        os.kill(trial.lines()[-1].process, signal.SIGKILL)
    expect_an_answer(trial)


# For an election and the start of a job on a busy machine. It is well below the lease, so that a planned move
# cannot pass by waiting for an expiry.
SLACK = 4

# Each situation with the longest time for which the job may run nowhere. The restart comes early, so that the other
# columns also show that the client has claimed the leadership again, and has stated again that it is ready.
ALL = {
    "no daemon yet": (no_daemon_yet, SLACK),
    "transfer": (transfer, SLACK),
    "restart": (restarted_daemons, SLACK),
    # After a restart, a hand-over also waits for the time that KeepHold had allowed before it.
    "transfer after it": (transfer, LEASE / 2 + SLACK),
    # In this order, no host still leads after its second late renewal, when it would hand over by itself.
    # On a busy machine, the lease can run out before the cut has ended, so the limit is that of a cut.
    "cut, transfer": (cut_and_transfer, LEASE / 2 + SLACK),
    "short cut": (short_cut, SLACK),
    "cut": (cut, LEASE / 2 + SLACK),
    "restart in transfer": (restart_in_a_transfer, LEASE / 2 + SLACK),
    "slow restart, transfer": (slow_restart_and_transfer, LEASE / 2 + SLACK),
    "hung daemon": (hung_daemon, LEASE / 2 + SLACK),
    "killed daemon": (killed_daemon, LEASE + SLACK),
    "lost page, transfer": (lost_page_and_transfer, LEASE + SLACK),
    "killed program": (killed_program, SLACK),
}
# What happens when a program loses touch with electd. The result is the same for `electctl run` and every library,
# apart from the two situations that ask `Row.reads_lease_page`.
LOST_TOUCH = {
    **{name: ALL[name] for name in ("no daemon yet", "transfer", "restart", "transfer after it")},
    "crash, return": (crash_and_return, SLACK),
    "paused": (paused_program, LEASE + SLACK),
    "restarts while off": (restarts_while_off, LEASE),
    "paused, restart, off": (paused_restart_and_off, 2 * LEASE + SLACK),
    "only the socket": (only_the_socket, SLACK),
    "no way back": (no_way_back, LEASE / 2 + SLACK),
    "killed relay": (killed_relay, SLACK),
    "killed relay, restart": (lambda trial: killed_relay(trial, restarts=True), SLACK),
    # Without a relay, a crash of the program must move the job at once.
    "killed program": (replaced_program, SLACK),
    **{name: ALL[name] for name in ("hung daemon", "killed daemon")},
}
# Each `electctl run` has its own command, so all of them work.
LOST_TOUCH_WITH_SIBLING = {**LOST_TOUCH, "two callers": (two_callers, LEASE / 2 + SLACK)}
# The low-level holds follow the same rule, but end no process.
LOST_HOLD = {
    name: LOST_TOUCH[name]
    for name in ("no daemon yet", "crash, return", "restarts while off", "no way back", "killed relay")
}
# The ways in which the work or its program ends, for the clients that supervise the work.
ENDINGS = {
    "no daemon yet": ALL["no daemon yet"],
    "step in a thread": (step_in_a_thread, SLACK),
    "fails": (work_fails, SLACK),
    "returns": (work_returns, SLACK),
    "ignores a transfer": (lambda trial: work_ignores(trial, transfer), SLACK),
    "SIGTERM": (lambda trial: signalled_program(trial, signal.SIGTERM), SLACK),
    "Ctrl-C": (lambda trial: signalled_program(trial, signal.SIGINT), SLACK),
    # This comes last, because the former leader's grant to itself lasts for up to another lease (R8, stickiness).
    # Meanwhile it refuses heartbeats, and a refusal does not tell the new leader that the host is ready again.
    "ignores a cut": (lambda trial: work_ignores(trial, cut), LEASE / 2 + SLACK),
}
# A web server would block in its own messages, so only plain programs get this column.
WITH_BLOCKED_LOG = {"no daemon yet": ALL["no daemon yet"], "blocked log": (blocked_log, SLACK), **ENDINGS}
SIGNALS = {name: ENDINGS[name] for name in ("no daemon yet", "SIGTERM", "Ctrl-C")}
WORKERS = {"no daemon yet": ALL["no daemon yet"], "killed worker": (killed_worker, SLACK), **ENDINGS}
WORKERS["recycled worker"] = (recycled_worker, SLACK)
RESPAWNED = {
    "no daemon yet": ALL["no daemon yet"],
    "recycled worker": WORKERS["recycled worker"],
    "always fails": (work_always_fails, SLACK),
}
# The job stays away for the back-off of 2 s, and for electd's own delay after a failure.
BACKGROUND = {"fails everywhere": (work_fails_everywhere, LEASE)}
CLEAN_UP = {"fails in a step": (work_fails_during_a_step, SLACK)}
RELEASED = {"daemon first": (daemon_first, SLACK), "transfer": ALL["transfer"]}
RELEASED_DAEMON = {
    "no daemon yet": (released_daemons, SLACK),
    "transfer": ALL["transfer"],
    **{name: LOST_TOUCH[name] for name in ("crash, return", "restarts while off")},
    "crash, no way back": (crash_of_a_released_daemon, LEASE + SLACK),
}
DEPLOYMENT = {"no daemon yet": ALL["no daemon yet"], "rolling restart": (rolling_restart, SLACK)}
