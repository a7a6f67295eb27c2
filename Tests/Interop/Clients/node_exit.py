# SPDX-License-Identifier: Apache-2.0
"""How Node ends after an overrun. The other cases accept a kill, because a busy machine can delay the exit too."""

import signal
import subprocess

import pytest

from harness.clients.installing import example
from harness.clients.trial import stopped_terminal
from harness.paths import ROOT
from harness.waiting import PATIENCE

NO_SHELL = ["unshare", "--mount", "sh", "-ec", 'mount --bind /dev/null /bin/sh; exec "$@"', "sh"]


def run_node(script, inside=(), stderr=subprocess.PIPE):
    options = {"cwd": ROOT / "Clients/Node", "stderr": stderr, "text": True, "timeout": PATIENCE}
    return subprocess.run([*inside, "node", "-e", script], **options)


def status_of_exit(milliseconds, inside=()):
    done = run_node(f"require('./exit.js').exit('overrun', {milliseconds})", inside)
    assert done.stderr == "electd: overrun\n"
    return done.returncode


@pytest.mark.case
def an_exit_that_completes_has_status_75():
    """although a shell is waiting to kill the process"""
    assert status_of_exit(milliseconds=2000) == 75


@pytest.mark.case
@pytest.mark.usefixtures("own_namespaces")
def without_a_shell_node_kills_itself():
    """because nothing could end an exit that blocks"""
    assert status_of_exit(milliseconds=2000, inside=NO_SHELL) == -signal.SIGKILL


@pytest.mark.case
@pytest.mark.usefixtures("own_namespaces")
@pytest.mark.parametrize("inside", [(), NO_SHELL], ids=["shell", "no_shell"])
def a_blocked_log_does_not_prevent_the_exit(inside):
    """although the message of the overrun cannot be written"""
    with stopped_terminal() as terminal:
        assert run_node("require('./exit.js').exit('overrun', 100)", inside, terminal).returncode == -signal.SIGKILL


MANY_MESSAGES = """
for (let number = 0; number < 10; number++) require("./lead.js").lead(`app${number}`, () => {}, { socket: "missing" });
"""


@pytest.mark.case
def a_blocked_log_does_not_stop_the_program():
    """libuv's pool still has free threads, and the program's own exit ends the process, and with it the hold"""
    script = MANY_MESSAGES + 'require("fs").stat(".", () => process.exit(3));'
    with stopped_terminal() as terminal:
        assert run_node(script, stderr=terminal).returncode == -signal.SIGKILL


@pytest.mark.case
def an_exit_loses_no_message():
    """although they are written in the background"""
    done = run_node(MANY_MESSAGES + "process.exit(3);")
    assert done.returncode == 3
    assert done.stderr.count("is waiting until this host leads and no other caller with that name works\n") == 10


@pytest.mark.case
def a_slow_exit_after_lead_is_not_killed():
    """the last message is still being written, but electd no longer counts on the program"""
    script = """
    const cancel = new AbortController();
    require("./lead.js").lead("app", () => {}, { socket: "missing", signal: cancel.signal }).then(() => {
      require("./log.js").log("last");
      process.on("exit", () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2000));
      process.exit(0);
    });
    cancel.abort();
    """
    assert run_node(script).returncode == 0


@pytest.mark.case
def a_missing_command_kills_nobody():
    """in the published clean-up: `kill` on a child that could not start would signal the whole process group"""
    work = example("Node", "spawn(").replace("try {", 'try { throw new Error("early");')
    script = work + "await work(1, new AbortController().signal).catch((error) => console.error(error.message));"
    command = ["node", "--input-type=module", "-e", script]
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE, start_new_session=True)
    assert (done.returncode, done.stderr) == (0, "early\n")
