# SPDX-License-Identifier: Apache-2.0
"""Signals end `electctl join` while it waits for the token on a terminal, and leave that terminal as it was."""

import contextlib
import os
import pathlib
import pty
import signal
import subprocess
import termios

import pytest

from harness.electctl import hears, result, started
from harness.setting_up import new_hosts

SIGNALS = [signal.SIGINT, signal.SIGQUIT, signal.SIGTERM, signal.SIGHUP]
AS_PROCESS_ONE = ["unshare", "--map-root-user", "--pid", "--kill-child"]


@contextlib.contextmanager
def joining(*wrapper, echo=True):
    """Runs `join` on a new terminal, and checks at the end that its modes are unchanged."""
    keyboard, terminal = pty.openpty()
    with new_hosts() as (host, *_), open(keyboard), open(terminal) as given:
        subprocess.run(["stty", "echo" if echo else "-echo"], stdin=given, check=True)
        modes = termios.tcgetattr(given)
        inside = [*host.inside, "SWIFT_BACKTRACE=enable=no", "prlimit", "--core=0", "setsid", "--ctty", *wrapper]
        words = ["join", "--config", str(host.configuration)]
        with started(host, *words, inside=inside, stdin=given, start_new_session=False) as process:
            yield process
        assert termios.tcgetattr(given) == modes


@pytest.mark.parametrize("number", SIGNALS)
def test_signal_ends_the_prompt(number):
    """an ordinary process dies of the signal, so that a script ends too"""
    with joining() as join:
        hears(join, b"paste the token")
        join.send_signal(number)
        assert result(join)[0] == -number


@pytest.mark.parametrize("number", SIGNALS)
def test_signal_ends_process_one(number):
    """the first process of a container cannot die of a signal, so it exits"""
    if subprocess.run([*AS_PROCESS_ONE, "true"], check=False).returncode != 0:
        pytest.skip("needs namespaces, which this system restricts")
    with joining(*AS_PROCESS_ONE) as unshare:
        hears(unshare, b"paste the token")
        os.kill(int(pathlib.Path(f"/proc/{unshare.pid}/task/{unshare.pid}/children").read_text()), number)
        assert result(unshare)[0] == 128 + number


@pytest.mark.parametrize("echo", [True, False])
def test_signal_ends_a_background_process(echo):
    """timeout(1) runs its command in the background, where touching the terminal stops a process"""
    with joining("sh", "-c", 'timeout --kill-after=20 1 "$@"; exit $?', "-", echo=echo) as script:
        assert result(script)[0] == 124


def test_ignored_signal_stays_ignored():
    """a signal that the parent has ignored does not end the prompt"""
    with joining("env", "--ignore-signal=HUP") as join:
        hears(join, b"paste the token")
        status = pathlib.Path(f"/proc/{join.pid}/status").read_text()
        assert int(status.split("SigIgn:")[1].split()[0], 16) & 1 << signal.SIGHUP - 1
        join.send_signal(signal.SIGHUP)
        join.terminate()
        assert result(join)[0] == -signal.SIGTERM
