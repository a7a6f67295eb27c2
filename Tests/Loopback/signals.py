# SPDX-License-Identifier: Apache-2.0
"""One table of signals for the three commands that run the user's command."""

import contextlib
import fcntl
import os
import signal
import sys
import termios

import pytest

from harness.electctl import alone, hears, result, started
from harness.hosts import LONG_LEASE
from harness.socket_calls import status

COMMANDS = ["run", "lock deploy", "sandbox --hosts=1"]
NAMES = "HUP INT QUIT USR1 USR2 PIPE ALRM TERM CONT URG XCPU XFSZ VTALRM PROF WINCH IO PWR"
SIGNALS = [signal.Signals[f"SIG{name}"] for name in NAMES.split()] + list(range(signal.SIGRTMIN, signal.SIGRTMAX))
KEYS = {signal.SIGINT: b"\x03", signal.SIGQUIT: b"\x1c"}
# Pending signals are delivered in the order of their numbers, so this one arrives after any duplicate.
LAST = signal.SIGRTMAX

RECORDER = """
import os, signal, sys
if sys.argv[1] == "own group":
    os.setpgid(0, 0)
signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
print(os.getpid(), "is ready")
while received := signal.sigtimedwait(signal.valid_signals(), 30):
    print(received.si_signo)
"""


@pytest.fixture(scope="module")
def host():
    with alone(election=LONG_LEASE) as leader:
        yield leader


def take_terminal():
    fcntl.ioctl(0, termios.TIOCSCTTY, 0)


def recorder_of(electctl):
    return next(int(line.split()[0]) for line in electctl.stdout if line.endswith(b"is ready\n"))


def arrivals(electctl):
    """The signals that the command has received since the last call."""
    electctl.send_signal(LAST)
    return list(iter(lambda: int(electctl.stdout.readline()), LAST))


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize("setting", ["no terminal", "terminal", "own group"])
@pytest.mark.parametrize("command", COMMANDS)
def each_signal_arrives_once(host, command, setting):
    """a signal to electctl, to its process group or from the keyboard reaches the command once, and spares electctl"""
    with contextlib.ExitStack() as stack:
        keyboard, terminal = os.openpty()
        stack.callback(os.close, keyboard)
        stack.callback(os.close, terminal)
        options = {} if setting == "no terminal" else {"stdin": terminal, "preexec_fn": take_terminal}
        words = [*command.split(), "--", sys.executable, "-uc", RECORDER, setting]
        electctl = stack.enter_context(started(host, *words, **options))
        recorder = recorder_of(electctl)
        assert arrivals(electctl) == []
        for number in SIGNALS:
            for send in (os.kill, os.killpg):
                send(electctl.pid, number)
                assert arrivals(electctl) == [number], send
            if options and number in KEYS:
                os.write(keyboard, KEYS[number])
                assert [int(electctl.stdout.readline()), *arrivals(electctl)] == [number]
        os.kill(recorder, signal.SIGKILL)
        assert result(electctl)[0] == 128 + signal.SIGKILL
    assert "locks" not in status(host)


@pytest.mark.case
@pytest.mark.parametrize("command", COMMANDS)
def under_nohup(host, command):
    """only `run` passes on a signal that its caller ignores, because SIGHUP tells a service to reload"""
    words = [*command.split(), "--", sys.executable, "-uc", RECORDER, ""]
    with started(host, *words, inside=["nohup"]) as electctl:
        recorder = recorder_of(electctl)
        electctl.send_signal(signal.SIGHUP)
        assert arrivals(electctl) == ([signal.SIGHUP] if command == "run" else [])
        os.kill(recorder, signal.SIGKILL)
        result(electctl)


@pytest.mark.case
def only_a_fatal_signal_ends_a_wait(tmp_path, host):
    """a resized window, a continued job and a signal that the caller ignores do not end electctl"""
    with started(host, "sandbox", "--hosts=1", inside=["nohup", "env", f"TMPDIR={tmp_path}"]) as sandbox:
        hears(sandbox, b"HOST")
        for number in (signal.SIGHUP, signal.SIGCONT, signal.SIGURG, signal.SIGWINCH, LAST):
            sandbox.send_signal(number)
        assert result(sandbox)[0] == -LAST
    assert not list(tmp_path.iterdir())
