# SPDX-License-Identifier: Apache-2.0
"""`electctl run` runs its command only while this host leads, whichever of the processes involved fails."""

import contextlib
import itertools
import os
import select
import signal
import subprocess

import pytest

from harness.electctl import alone, does, hears, result, started
from harness.hosts import EXPIRING_LEASE, LONG_LEASE, Cluster
from harness.lease_page import boottime
from harness.paths import PROGRAMS
from harness.waiting import PATIENCE

LOST = 75
WATCHERS = ("electctl", "guard")
FAULTS = list(itertools.product([*WATCHERS, "daemon", "command"], [signal.SIGKILL, signal.SIGSTOP]))
# How many seconds after the lease a command may end. The kill comes at most 250 ms before the end of any lease, which
# is too little for a busy machine. The allowance is still shorter than the 10 s that a command gets to stop.
ALLOWANCE = 0 if "QUIET_MACHINE" in os.environ else 3

# A command with children that ignore SIGTERM. Some are in its process group, some in other sessions, some are orphans,
# and new ones start all the time. All of them keep the named pipe open.
STUBBORN = """
exec 9>"$0"; trap '' TERM
sleep 60 &
setsid sh -c 'sleep 60; sleep 60' &
(setsid sh -c 'sleep 60 & sleep 60' &)
for i in $(seq 300); do sleep 0.3 & sleep 0.2; done &
echo $$ $PPID
wait
"""


class Round:
    """A host that leads alone, a stubborn command, and the faults that they get."""

    def __init__(self, stack, faults):
        # The daemon always gets a fault, so that the lease ends and can be compared with the end of the command.
        self.faults = faults if "daemon" in dict(faults) else [*faults, ("daemon", signal.SIGKILL)]
        self.host = stack.enter_context(alone(election=EXPIRING_LEASE))
        path = self.host.directory / "alive"
        os.mkfifo(path)
        self.pipe = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
        stack.callback(os.close, self.pipe)
        self.electctl = stack.enter_context(started(self.host, "run", "--", "sh", "-c", STUBBORN, path))
        command, guard = map(int, self.electctl.stdout.readline().split())
        self.pids = {"electctl": self.electctl.pid, "guard": guard, "daemon": self.host.process.pid, "command": command}
        self.ended_at = None

    def send(self, victim, number):
        with contextlib.suppress(ProcessLookupError):
            os.kill(self.pids[victim], number)


def record_ends(rounds, seconds):
    """Notes when the last process of each command has ended, for this long at most."""
    deadline = boottime() + seconds * 1e9
    while (running := {one.pipe: one for one in rounds if not one.ended_at}) and boottime() < deadline:
        for pipe in select.select(running, [], [], 0.01)[0]:
            running[pipe].ended_at = boottime()


def prints(process, line):
    """Reads the output up to this line, after any reports of what electctl waits for."""
    assert line.encode() + b"\n" in iter(process.stdout.readline, b""), f"the output lacks '{line}'"


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize(("victim", "number"), FAULTS)
def no_process_outlives_the_lease(victim, number):
    """in whatever order electctl, its guard, the daemon and the command are killed or stopped"""
    # If one watcher is stopped and the other fails too, nobody is left to act.
    spared = WATCHERS if victim in WATCHERS and number == signal.SIGSTOP else [victim]
    # If one watcher is killed, the other must get the time to act before its own fault.
    pause = 0.5 + (ALLOWANCE if victim in WATCHERS and number == signal.SIGKILL else 0)
    with contextlib.ExitStack() as stack:
        rounds = [Round(stack, [(victim, number), second]) for second in FAULTS if second[0] not in spared]
        for step in range(3):
            for one in rounds:
                if step < len(one.faults):
                    one.send(*one.faults[step])
            record_ends(rounds, pause)
        record_ends(rounds, PATIENCE)
        for one in rounds:
            assert one.ended_at, f"{one.faults}: the command is still there"
            late = (one.ended_at - one.host.page().valid_until) / 1e9
            assert late <= ALLOWANCE, f"{one.faults}: the command has ended {late:.3f} s after the lease"
            for watcher in WATCHERS:
                one.send(watcher, signal.SIGCONT)
            assert one.electctl.wait(PATIENCE) != 0, one.faults


@pytest.mark.case
def hand_over_waits_for_the_command():
    """even if it needs longer than the lease to stop"""
    with Cluster(PROGRAMS, election=EXPIRING_LEASE) as cluster:
        leader = cluster.start()
        ended = cluster.directory / "ended"
        script = f"trap 'sleep 3; touch {ended}; exit 0' TERM; sh -c 'echo began; exec sleep 60' & wait"
        with started(leader, "run", "--", "sh", "-c", script) as run:
            hears(run, b"began")
            does(leader, "transfer", "--wait")
            assert ended.exists()
            assert result(run) == (LOST, b"electctl: leadership is handed over, so the command was ended\n")


@pytest.mark.case
def command_moves_with_the_leadership():
    """`run` may start before the daemon; after a crash, the next leader runs the command, with its own variables"""
    script = "echo $ELECTD_LEADER $ELECTD_EPOCH $ELECTD_CLUSTER; exec sleep 60"
    with Cluster(PROGRAMS, election=EXPIRING_LEASE) as cluster, contextlib.ExitStack() as stack:
        runs = {host: stack.enter_context(started(host, "run", "--", "sh", "-c", script)) for host in cluster.hosts}
        first = cluster.start()
        epoch = first.page().epoch
        prints(runs[first], f"{first.name} {epoch} test")
        first.kill()
        assert result(runs[first])[0] == LOST
        second = cluster.agreed(cluster.others(first), above=epoch)
        prints(runs[second], f"{second.name} {second.page().epoch} test")
        (third,) = cluster.others(first, second)
        ended = 128 + signal.SIGTERM
        # A `run` that has no command yet may die of the signal itself.
        for host, statuses in ((third, (ended, -signal.SIGTERM)), (second, (ended,))):
            assert runs[host].poll() is None
            runs[host].terminate()
            assert result(runs[host])[0] in statuses


@pytest.mark.case
def exit_status_is_that_of_the_command():
    """or that of a shell that cannot run it; signals are forwarded, and remaining processes are ended"""
    electctl = "$(cut -d' ' -f4 /proc/$PPID/stat)"
    signalled = f"trap 'exit 9' USR1; kill -USR1 {electctl}; for i in $(seq 300); do sleep 0.1; done"
    with alone(election=LONG_LEASE) as host:
        for command, expected in (
            (["true"], (0, b"")),
            (["sh", "-c", "exit 7"], (7, b"")),
            (["sh", "-c", "kill -9 $$"], (137, b"")),
            (["/nowhere"], (127, b"electctl: /nowhere: No such file or directory\n")),
            (["/"], (126, b"electctl: /: Permission denied\n")),
            (["sh", "-c", signalled], (9, b"")),
            (["sh", "-c", "setsid sleep 60 & exit 3"], (3, b"")),
        ):
            with started(host, "run", "--no-wait", "--", *command) as run:
                assert result(run) == expected, command


@pytest.mark.case
def command_has_the_terminal(tmp_path):
    """it runs in the foreground, so Ctrl-Z, `fg` and Ctrl-C work, and it gets the interrupt once"""
    (tmp_path / "job").write_text("""
        trap 'touch continued' CONT
        trap 'echo interrupted; touch interrupted' INT
        set -- $(cat /proc/$$/stat) && [ "$5" = "$8" ] && echo foreground
        touch began
        until [ -e interrupted ]; do sleep 0.1; done
        sleep 0.5
        exit 5
    """)
    # The input of a person at a shell. Each line waits for the effect of the last one. The guard passes a stop on to
    # electctl, and an instant `fg` could come before that.
    session = rf"""{{
        echo "{PROGRAMS}/electctl run -- sh job"
        until [ -e began ]; do sleep 0.1; done; printf '\032'
        sleep 1; echo fg
        until [ -e continued ]; do sleep 0.1; done; printf '\003'
        until [ -e interrupted ]; do sleep 0.1; done
        echo 'echo status $?'
        echo exit
    }} | script -qec 'bash --norc -i' /dev/null"""
    with alone(election=LONG_LEASE) as host:
        variables = {**os.environ, "ELECTD_SOCKET": str(host.socket), "HISTFILE": "/dev/null"}
        shown = subprocess.check_output(["sh", "-c", session], cwd=tmp_path, env=variables, text=True, timeout=PATIENCE)
    for expected in ("foreground", "Stopped", "status 5"):
        assert expected in shown, shown
    assert shown.count("interrupted") == 1, shown
