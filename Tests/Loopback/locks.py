# SPDX-License-Identifier: Apache-2.0
"""`electctl lock` and `unlock`. `make soak NAME=lock-turns` adds random faults."""

import concurrent.futures
import contextlib
import functools
import itertools
import json
import os
import pathlib
import shutil
import signal
import subprocess
import time
import uuid

import pytest

from harness import pages, turns
from harness.electctl import advised, alone, does, findings, hears, on_terminal, restart, result, started
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.socket_calls import call, status
from harness.waiting import PATIENCE, eventually

HELD = 3


@pytest.fixture
def hosts():
    """Three hosts, of which the first leads."""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        yield [leader, *cluster.others(leader)]


@pytest.fixture
def host():
    with alone(election=LONG_LEASE) as leader:
        yield leader


def holders(host):
    return [(claim["name"], claim["host"], claim["pid"]) for claim in status(host).get("locks", [])]


def wait_until_released(host):
    """After a stall, electctl leaves the release to electd."""
    eventually("the lock is released", lambda: not holders(host))


def records(host):
    return list((host.runtime / "locks").iterdir())


def is_connected(process):
    for descriptor in pathlib.Path(f"/proc/{process.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            if descriptor.readlink().name.startswith("socket:"):
                return True
    return False


def finish(host, *words, **options):
    with started(host, *words, **options) as process:
        code, output = result(process)
    return code, output.decode()


@contextlib.contextmanager
def holding(host, name="deploy"):
    """electctl with a command that has begun, and ends with its input."""
    with started(host, "lock", name, "--", "sh", "-c", "echo begun; exec cat") as process:
        eventually("the command begins", lambda: process.stdout.readline() == b"begun\n")
        yield process


@pytest.mark.case
@pytest.mark.slow
def callers_take_turns(hosts, tmp_path):
    """five callers on three hosts never overlap, get growing tokens, and leave no claim"""
    log = tmp_path / "turns"
    callers = [turns.start_caller(host.socket, log, 2) for host in hosts + hosts[:2]]
    assert [caller.wait(4 * PATIENCE) for caller in callers] == [0] * 5
    turns.judge(log, 10)
    eventually("no claim or record is left", lambda: not holders(hosts[0]) and not any(map(records, hosts)))


@pytest.mark.case
@pytest.mark.slow
def a_crowd_needs_few_decrees(hosts, tmp_path):
    """thirty callers on three hosts need at most 90 decrees"""
    log = tmp_path / "turns"
    before = status(hosts[0])["decree"]
    callers = [turns.start_caller(host.socket, log, 1) for host in hosts * 10]
    assert [caller.wait(8 * PATIENCE) for caller in callers] == [0] * 30
    turns.judge(log, 30)
    assert status(hosts[0])["decree"] - before <= 90


@pytest.mark.case
def a_nested_lock_fails_at_once(host) -> None:
    """a locked script that takes the same lock again fails instead of waiting for itself, but may take another"""

    def nested(name: str) -> tuple[int, str]:
        return finish(host, "lock", "deploy", "--", "sh", "-c", f"{PROGRAMS}/electctl lock {name} -- true; exit $?")

    code, said = nested("deploy")
    assert code == HELD and "already runs under the lock deploy" in said, said
    assert nested("migrate")[0] == 0
    wait_until_released(host)


@pytest.mark.case
def the_leader_refuses_a_rival(hosts):
    """a second claim is refused, unless a host repeats its own lock without a command"""
    leader, other, _ = hosts

    def claim(host, name, value):
        label = {f"electd.lock.{name}.{uuid.uuid4().hex[:12]}": f"since=1{value}"}
        return "error" not in call(host, "SetMember", name=host.name, labels=label, label_keys=list(label))

    assert claim(leader, "a", "") and claim(leader, "a.b", " pid=1")
    rivals = itertools.product((leader, other), ("a", "a.b"), ("", " pid=2"))
    assert [rival for rival in rivals if claim(*rival)] == [(leader, "a", "")]


@pytest.mark.case
@pytest.mark.slow
def one_of_simultaneous_callers_wins(hosts):
    """with --no-wait, callers that collide neither all win nor all give up"""
    with contextlib.ExitStack() as stack:
        callers = [stack.enter_context(started(host, "lock", "reboot", "--no-wait")) for host in hosts]
        assert sorted(result(caller)[0] for caller in callers) == [0, HELD, HELD]
    assert len(holders(hosts[0])) == 1


@pytest.mark.case
@pytest.mark.example("electctl.1", "electctl lock deploy ")
def the_example_holds_the_lock(host, tmp_path):
    """the command of the example runs under the lock"""
    (tmp_path / "systemctl").write_text('#!/bin/sh\necho "$@"; electctl status\n')
    (tmp_path / "systemctl").chmod(0o755)
    environment = {"PATH": f"{tmp_path}:{PROGRAMS}:{os.environ['PATH']}", "ELECTD_SOCKET": str(host.socket)}
    line = pages.example("electctl.1", "electctl lock deploy ")
    said = subprocess.check_output(["sh", "-c", line], env=environment, text=True)
    assert said.startswith("restart web\n") and "on n1 has held deploy for " in said, said
    wait_until_released(host)


@pytest.mark.case
def the_status_is_that_of_the_command(host):
    """the lock is released whatever becomes of the command"""
    for command, expected in (
        (["sh", "-c", "exit 7"], 7),
        (["sh", "-c", "kill -KILL $$"], 137),
        (["/nowhere"], 127),
        (["/etc/passwd"], 126),
    ):
        assert finish(host, "lock", "deploy", "--", *command)[0] == expected
        wait_until_released(host)
    assert finish(host, "lock", "deploy", "-q", "--", "echo", "--all", "--") == (0, "--all --\n")
    for words in (["-q", "deploy", "--timeout", "1h"], ["--timeout", "1h", "deploy", "-q"]):
        assert finish(host, "lock", *words, "echo", "-h", "--version", "--") == (0, "-h --version --\n")


@pytest.mark.case
@pytest.mark.slow
def the_command_keeps_the_callers_selection(host, tmp_path):
    """an option selects the cluster of the lock, but does not narrow the checks that the command makes"""
    (tmp_path / "electd@web").symlink_to(host.socket.parent)
    socket = tmp_path / "electd@web" / host.socket.name
    command = [f"{PROGRAMS}/electctl", "lock", "patch", "--socket", socket, "--", "/usr/bin/env"]
    for environment in ({}, {"ELECTD_SOCKET": "other.sock"}):
        lines = subprocess.check_output(command, env=environment, text=True, timeout=PATIENCE).splitlines()
        variables = dict(line.split("=", 1) for line in lines)
        del variables["ELECTD_LOCK_TOKEN"], variables["LVM_SUPPRESS_FD_WARNINGS"]
        assert variables == environment
        wait_until_released(host)


@pytest.mark.case
def mistakes_take_no_lock(host):
    """an invalid name, an unknown option or an empty command is a usage error"""
    for words in (["a b"], ["x" * 39], [""], ["a..b"], ["a", "-c", "true"], ["a", "--"], ["--", "true"]):
        assert finish(host, "lock", *words)[0] == 2, words
    does(host, "lock", "a", "--no-wait", "--timeout", "1s", status=2)
    assert holders(host) == []
    longest = "db_1.a-b".ljust(38, "x")
    does(host, "lock", longest)
    assert holders(host) == [(longest, "n1", None)]


@pytest.mark.case
@pytest.mark.slow
def signals_reach_the_command(host):
    """the command gets a signal, and keeps the lock until it has ended; a signal ends a waiter"""
    script = "trap 'echo got; read _; exit 9' TERM; echo begun; while :; do sleep 0.05; done"
    with started(host, "lock", "deploy", "--", "sh", "-c", script) as holder:
        hears(holder, b"begun")
        holder.terminate()
        hears(holder, b"got")
        with started(host, "lock", "deploy", "--", "echo", "ran") as waiter:
            hears(waiter, f"waiting for the lock deploy: process {holder.pid} on n1 has held".encode())
            waiter.terminate()
            assert result(waiter) == (-signal.SIGTERM, b"")
        said = does(host, "lock", "deploy", "--timeout", "4s", status=124)
        assert advised(said) == ["unlock deploy --force"] and "waiting for" in said.splitlines()[0], said
        assert holders(host) == [("deploy", "n1", holder.pid)]
        assert result(holder)[0] == 9
    with holding(host) as holder:
        os.killpg(holder.pid, signal.SIGINT)
        assert result(holder)[0] == -signal.SIGINT
    wait_until_released(host)


@pytest.mark.case
@pytest.mark.slow
def a_signal_during_the_claim_ends_the_caller(hosts):
    """a caller that is interrupted while it waits for the leader's answer takes no lock and runs nothing"""
    leader, host, _ = hosts
    for command in ([], ["--", "echo", "ran"]):
        leader.send(signal.SIGSTOP)
        with started(host, "lock", "deploy", *command) as caller:
            eventually("electctl calls electd", functools.partial(is_connected, caller))
            caller.terminate()
            leader.send(signal.SIGCONT)
            code, said = result(caller)
        assert code == -signal.SIGTERM and b"ran\n" not in said, said
        wait_until_released(host)


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "action", "code"),
    [("TERM", "-", 128 + signal.SIGTERM), ("TERM", "'exit 1'", 1)]
    + [(name, "'exit 0'", 0) for name in ("TERM", "USR1", "WINCH")],
)
def the_child_of_a_killed_script_keeps_the_lock(host, name, action, code):
    """a signal ends only the shell, so its child keeps the lock and gets the next signal; a daemon keeps no lock"""
    # Each action must end the shell, because the signal may arrive before the `wait` that it would interrupt.
    script = f"trap {action} {name}; exec 3<&0; sh -c 'echo begun; exec cat' <&3 & wait; true"
    with started(host, "lock", "deploy", "--", "sh", "-c", script) as holder:
        hears(holder, b"begun")
        holder.send_signal(signal.Signals[f"SIG{name}"])
        hears(holder, b"keeping the lock until process")
        assert holders(host) == [("deploy", "n1", holder.pid)]
        holder.terminate()
        assert holder.wait(PATIENCE) == code
    wait_until_released(host)
    with started(host, "lock", "deploy", "--", "sh", "-c", "exec 3<&0; cat <&3 &") as holder:
        assert holder.wait(PATIENCE) == 0


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize("name", ["WINCH", "CONT"])
def a_resize_or_a_resume_keeps_no_lock(host, name):
    """the command has its own process group, as under timeout(1), and leaves a daemon that reads the terminal"""
    script = f"trap 'exit 0' {name}; exec 3<&0; setsid sh -c 'echo begun; exec cat' <&3 & wait"
    command = [f"{PROGRAMS}/electctl", "lock", "--socket", host.socket, "deploy", "setsid", "sh", "-c", script]
    keyboard, terminal = os.openpty()
    holder = subprocess.Popen(["setsid", "--ctty", *command], stdin=terminal, stdout=subprocess.PIPE, bufsize=0)
    with holder, open(keyboard), open(terminal):
        hears(holder, b"begun")
        if name == "WINCH":
            subprocess.run(["stty", "rows", "30"], stdin=terminal, check=True)
        else:
            holder.send_signal(signal.SIGCONT)
        assert holder.wait(PATIENCE) == 0
        wait_until_released(host)


@pytest.mark.case
@pytest.mark.slow
def elections_and_restarts_disturb_nothing(hosts):
    """the lock survives a change of leader and a crash of electd, which releases it once it is back"""
    leader, second, third = hosts
    with holding(second) as holder, started(third, "lock", "deploy", "--", "echo", "ran") as waiter:
        eventually("the leader moves", lambda: leader.electctl("transfer", "--to", third.name)[0] == 0)
        restart(second)
        does(leader, "lock", "deploy", "--no-wait", status=HELD)
        second.kill()
        assert holder.poll() is None
        holder.stdin.close()
        hears(holder, b"electd will release the lock deploy")
        assert holder.wait(PATIENCE) == 0
        assert waiter.poll() is None
        second.start()
        code, said = result(waiter)
        assert code == 0 and said.endswith(b"ran\n"), said


@pytest.mark.case
@pytest.mark.slow
def a_host_holds_its_lock_until_unlock(hosts):
    """locking again succeeds and keeps the age; only the holder or --force unlocks; a waiter learns why it waits"""
    leader, holder, other = hosts
    claim = {"electd.lock.reboot.0123456789ab": f"since={int(time.time()) - 7200}"}
    call(holder, "SetMember", name=holder.name, labels=claim, label_keys=list(claim))
    does(holder, "lock", "reboot", "--no-wait")
    assert holders(holder) == [("reboot", holder.name, None)]
    assert finish(holder, "lock", "reboot", "--no-wait", "--", "true")[0] == HELD
    assert "does not hold" in does(other, "unlock", "reboot")
    does(other, "lock", "reboot", "--timeout", "200ms", status=124)
    assert finish(other, "lock", "another", "--no-wait", "--", "true")[0] == 0
    assert f"Lock     {holder.name} has held reboot for 2h" in does(other, "status")
    assert f'electd_lock_held_seconds{{lock="reboot",holder="{holder.name}"}} 7' in does(other, "metrics")
    does(holder, "unlock", "reboot")
    assert "not held" in does(holder, "unlock", "reboot")

    does(holder, "lock", "reboot", "--no-wait")
    holder.send(signal.SIGTERM)
    holder.ended()
    eventually("the holder is down", lambda: not all(member["up"] for member in status(leader)["members"]))
    said = does(other, "lock", "reboot", "--no-wait", status=HELD)
    assert f"{holder.name} is down" in said and advised(said) == ["unlock reboot", "unlock reboot --force"]
    assert finish(other, "unlock", "reboot", "--force")[0] == 2
    does(other, "unlock", "reboot", "--force", "--yes")
    does(other, "lock", "reboot", "--no-wait")


@pytest.mark.case
def a_commands_lock_is_a_rival_of_its_host(host):
    """`lock` and `unlock` leave a command's lock alone, and a late release does not free the next holder's"""
    with holding(host) as holder:
        does(host, "lock", "deploy", "--no-wait", status=HELD)
        does(host, "unlock", "deploy")
        assert holders(host) == [("deploy", "n1", holder.pid)]
        does(host, "unlock", "deploy", "--force", "--yes")
        does(host, "lock", "deploy", "--no-wait")
        assert result(holder)[0] == 0
    assert holders(host) == [("deploy", "n1", None)]


@pytest.mark.case
@pytest.mark.slow
def only_a_reboot_frees_the_lock_of_a_killed_electctl(hosts):
    """a reboot frees the locks of this identity's commands, but not the host's own, nor those of a former identity"""
    _, host, _ = hosts
    with holding(host) as holder:
        holder.kill()
    does(host, "lock", "reboot")
    inherited = {"electd.lock.former.0123456789ab": f"since=1 pid=1 boot={uuid.uuid4()} identity=0123456789ab"}
    call(host, "SetMember", name=host.name, labels=inherited, label_keys=list(inherited))
    restart(host)
    does(host, "lock", "deploy", "--timeout", "500ms", status=124)
    host.kill()
    shutil.rmtree(host.runtime)
    host.inside = ["env", f"ELECTD_BOOT_ID={uuid.uuid4()}"]
    host.start()
    kept = [("former", host.name, 1), ("reboot", host.name, None)]
    eventually("the command's lock is released", lambda: holders(hosts[0]) == kept)
    assert "releasing the lock deploy" in host.journal


@pytest.mark.case
@pytest.mark.slow
def a_restarted_container_frees_no_lock_outside(hosts):
    """a daemon that gets a new boot ID with each start does not take that for the end of a command"""
    _, host, _ = hosts

    def restart_container():
        host.kill()
        shutil.rmtree(host.runtime)
        host.inside = ["env", f"ELECTD_BOOT_ID={uuid.uuid4()}"]
        host.start()
        eventually("the host has the newest decree", lambda: host.electctl("unlock", "another")[0] == 0)

    restart_container()
    with holding(host) as holder:
        restart_container()
        does(host, "lock", "deploy", "--timeout", "500ms", status=124)
        assert result(holder)[0] == 0


@pytest.mark.case
@pytest.mark.slow
def claims_are_not_labels(host):
    """no query shows a claim as a label, and no change of labels removes one"""
    does(host, "set", "n1", "label=zone=a")
    does(host, "lock", "reboot")
    assert "n1 claims the lock reboot" in does(host, "history")
    for words in (["members"], ["members", "--json"], ["leader", "--json"], ["history"]):
        assert "electd.lock" not in does(host, *words)
    assert "electd.lock" not in host.journal and "n1 claims the lock reboot" in host.journal
    assert "LOCK" not in (host.runtime / "status.env").read_text()
    key = json.loads(does(host, "status", "--json"))["locks"][0]["key"]
    does(host, "set", "n1", f"label={key}=", status=2)
    for labels in ({"rack": "7"}, {}, {}):
        call(host, "SetMember", name="n1", labels=labels)
        assert status(host)["members"][0]["labels"] == labels
    does(host, "set", "n1", "label=")
    assert holders(host) == [("reboot", "n1", None)]
    does(host, "set", "n1", *(f"label=l{number}=x" for number in range(15)))
    assert "at most 16 locks" in does(host, "lock", "another", status=5)


@pytest.mark.case
@pytest.mark.slow
def simultaneous_replacements_of_labels_do_not_mix(hosts):
    """of two callers that replace all labels of a holder, the later one wins, and the lock stays"""
    leader, *followers = hosts
    does(leader, "lock", "reboot")

    def replace_labels(host, labels):
        call(host, "SetMember", name=leader.name, labels=labels)

    for turn in range(5):
        wishes = [{f"{host.name}-{turn}": "x"} for host in followers]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(replace_labels, followers, wishes))
        assert next(member["labels"] for member in status(leader)["members"] if member["name"] == leader.name) in wishes
    assert holders(leader) == [("reboot", leader.name, None)]


@pytest.mark.case
@pytest.mark.slow
def ephemeral_members_hold_no_lock(host):
    """an ephemeral member cannot take a lock, and a holder cannot become ephemeral"""
    does(host, "lock", "reboot")
    assert "holds the lock reboot" in does(host, "set", "n1", "label=electd.forget-after=1h", status=5)
    does(host, "unlock", "reboot")
    does(host, "set", "n1", "label=electd.forget-after=1h")
    assert "ephemeral" in does(host, "lock", "reboot", status=5)


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize("command", ["remove", "leave"])
def removing_a_holder_needs_force(hosts, command):
    """the removal of a member frees its lock only with --force, which names the lock, and its command can still end"""
    leader, member, _ = hosts
    # The removal of an observer needs no --force for the sake of the quorum.
    does(leader, "set", "auto-promote=no")
    eventually("an observer", lambda: leader.electctl("set", member.name, "role=observer", "--force", "--yes")[0] == 0)
    target = [member.name, "--socket", leader.socket] if command == "remove" else ["--config", member.configuration]
    words = [command, *map(str, target)]
    with holding(member) as holder:
        assert f"{member.name} holds the lock deploy" in does(member, *words, ask=False, status=5)
        line = " ".join([f"{PROGRAMS}/electctl", *words, "--force"])
        asked = subprocess.run(on_terminal(line), input="no\n", capture_output=True, text=True).stdout
        assert "holds the lock deploy, which becomes free" in asked
        does(leader, "lock", "deploy", "--no-wait", status=HELD)
        does(member, *words, "--force", "--yes", ask=False)
        if command == "remove":
            member.ended()
            assert result(holder)[0] == 0
    does(leader, "lock", "deploy", "--no-wait")


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize("command", ["transfer", "drain"])
def hand_over_of_a_job_with_a_lock(hosts: list, command: str) -> None:
    """a job can release its lock while a hand-over waits for it"""
    leader = hosts[0]
    with started(leader, "run", "--no-wait", "--", f"{PROGRAMS}/electctl", "lock", "report", "--", "sleep", "600"):
        eventually("the job has the lock", lambda: holders(leader))
        does(leader, command)
        eventually("the lock is free", lambda: not holders(leader))
        assert status(leader)["leader"] != leader.name


# This work closes the inherited descriptor, survives SIGTERM, and ends with its input.
STUBBORN = ["bash", "-c", "trap '' TERM; exec 100<&-; echo $PPID; exec cat"]


@pytest.mark.case
@pytest.mark.slow
def a_killed_electctl_is_reported(host):
    """a free file lock does not release the lock, but `status` and `doctor` say how to do that"""
    with started(host, "lock", "deploy", *STUBBORN) as holder:
        hears(holder, str(holder.pid).encode())
        assert "gone" not in does(host, "status")
        holder.kill()
        eventually("electd notices", lambda: status(host)["locks"][0]["holder_gone"])
        said = does(host, "status")
        assert "that process is gone" in said and "unlock deploy --force" in advised(said)
        assert "the lock deploy is still held although its holder is gone" in said.splitlines()[0]
        assert "holder is gone\nRepair   if its work has ended, run 'electctl unlock deploy --force'\n" in said
        assert "electd_locks_abandoned 1\n" in does(host, "metrics")
        assert "lock-holder-gone" in findings(host)
        codes = [problem["code"] for problem in status(host)["diagnosis"]["problems"]]
        assert codes == ["cluster-no-failover", "lock-holder-gone"]
        # Neither a damaged record nor a path outside the control groups is a proof.
        for text in ("\n", f"{pathlib.Path('/proc/self/ns/cgroup').readlink()} 1 /../../../../nowhere\n"):
            (host.runtime / "new").write_text(text)
            (host.runtime / "new").replace(records(host)[0])
            does(host, "lock", "deploy", "--timeout=2s", status=124)
    does(host, "unlock", "deploy", "--force", "--yes")
    eventually("the record is deleted", lambda: not records(host))


@pytest.mark.case
@pytest.mark.parametrize("victim", ["lock", *(pytest.param(one, marks=pytest.mark.slow) for one in ("run", "guard"))])
def run_confirms_the_end(host, victim):
    """either process of `run` frees a killed electctl's lock once the work has ended, and no other `run` does"""
    with started(host, "run", "--grace=1min", f"{PROGRAMS}/electctl", "lock", "deploy", *STUBBORN) as run:
        lock = int(run.stdout.readline())
        guard = int(pathlib.Path(f"/proc/{lock}/stat").read_text().split()[3])
        assert finish(host, "run", "--no-wait", "true")[0] == 0
        assert records(host)[0].read_text()
        for process in {lock, {"lock": lock, "run": run.pid, "guard": guard}[victim]}:
            os.kill(process, signal.SIGKILL)
        eventually("electd finds no proof yet", lambda: status(host)["locks"][0]["holder_gone"])
        run.stdin.close()
        eventually("the lock is released", lambda: not holders(host) and not records(host))


@pytest.mark.case
@pytest.mark.slow
def without_a_record_the_release_waits(host):
    """a caller that cannot keep a record outlasts an absent daemon, because nobody else could release its lock"""
    with started(host, "lock", "deploy", *STUBBORN, inside=["prlimit", "--nofile=64"]) as holder:
        hears(holder, str(holder.pid).encode())
        assert not records(host)
        host.kill()
        holder.stdin.close()
        hears(holder, b"waiting to release the lock deploy")
        host.start()
        assert holder.wait(PATIENCE) == 0
    assert holders(host) == []


@pytest.mark.case
@pytest.mark.slow
def a_hung_daemon_releases_later(host):
    """electctl exits quietly with the command's status, and a daemon that the command has left keeps no lock"""
    script = "exec 3<&0; echo begun; read _; cat <&3 >/dev/null 2>&1 & exit 141"
    with started(host, "lock", "-q", "deploy", "sh", "-c", script) as holder:
        hears(holder, b"begun")
        host.send(signal.SIGSTOP)
        holder.stdin.write(b"\n")
        assert holder.wait(PATIENCE) == 141 and holder.stdout.read() == b""
        host.send(signal.SIGCONT)
        wait_until_released(host)


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize("end", ["kill -PIPE $$", "exit 137"])
def a_signal_from_elsewhere_counts(host, end):
    """the children are awaited if the command dies of SIGPIPE, or reports that a signal has killed its child"""
    with started(host, "lock", "deploy", "sh", "-c", f"exec 3<&0; cat <&3 & {end}") as holder:
        hears(holder, b"keeping the lock until process")


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.example("locks", "electctl lock deploy -- timeout")
def a_time_limit_frees_no_lock_early(host, tmp_path):
    """timeout(1) ends the script, whose step keeps the lock until it has ended too"""
    script = tmp_path / "deploy"
    script.write_text("#!/bin/sh\n(trap '' TERM; echo $PPID; exec cat)\necho next step\n")
    script.chmod(0o755)
    line = pages.example("locks", "electctl lock deploy -- timeout").replace("./deploy", str(script))
    with started(host, *line.split()[1:]) as holder:
        timeout = int(holder.stdout.readline())
        eventually("timeout waits", lambda: "(sleeping)" in pathlib.Path(f"/proc/{timeout}/status").read_text())
        # This is the signal of timeout's own timer, so the limit expires now.
        os.kill(timeout, signal.SIGALRM)
        does(host, "lock", "deploy", "--timeout=2s", status=124)
        hears(holder, b"(cat) has ended too")
        assert result(holder) == (124, b"")
    wait_until_released(host)


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize(("failure", "code"), [("exit 255", 124), ("kill $$", 125)])
def work_that_xargs_abandons_keeps_the_lock(host, tmp_path, failure, code):
    """the other step keeps the lock and gets the next signal, whereas a daemon does neither"""
    steps = tmp_path / "steps"
    steps.write_text(f"exec sleep 600\nsetsid -f cat; {failure}\n")
    with started(host, "lock", "deploy", "xargs", "-a", str(steps), "-d", "\n", "-n1", "-P2", "sh", "-c") as holder:
        hears(holder, b"xargs: ")
        does(host, "lock", "deploy", "--timeout=2s", status=124)
        hears(holder, b"(sleep) has ended too")
        holder.terminate()
        assert holder.wait(PATIENCE) == code
        wait_until_released(host)
        holder.stdin.write(b"the daemon lives\n")
        hears(holder, b"the daemon lives")


@pytest.mark.case
@pytest.mark.slow
def other_failures_wait_for_nothing(host):
    """a server that a failing script has left in the background keeps no lock"""
    for code in (1, 123, 126, 255):
        with started(host, "lock", "deploy", "sh", "-c", f"exec 3<&0; cat <&3 & exit {code}") as holder:
            assert holder.wait(PATIENCE) == code
            wait_until_released(host)


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize("end", ["kill", "timeout"])
def a_late_claim_runs_nothing(hosts, end):
    """a claim that takes effect after its caller's death or timeout is removed, and the command does not start"""
    leader, *followers = hosts
    for follower in followers:
        follower.send(signal.SIGSTOP)
    with started(leader, "lock", "deploy", "--timeout=3s", "echo", "ran") as caller:
        eventually("the claim is made", lambda: records(leader) or caller.poll() is not None)
        time.sleep(3)
        if end == "kill":
            caller.kill()
        for follower in followers:
            follower.send(signal.SIGCONT)
        code, said = result(caller)
    assert code in (124, -signal.SIGKILL) and b"ran\n" not in said, said
    assert finish(leader, "lock", "deploy", "true")[0] == 0


@pytest.mark.case
@pytest.mark.slow
def unlock_waits_for_a_quorum(hosts):
    """a host that boots before the others releases its lock when they come, unless its timeout ends first"""
    does(hosts[1], "lock", "reboot")
    for host in hosts:
        host.kill()
    hosts[1].start()
    eventually("electd answers", lambda: hosts[1].electctl("status")[0] == 4)
    does(hosts[1], "unlock", "reboot", "--timeout=2s", status=4)
    with started(hosts[1], "unlock", "reboot") as caller:
        hears(caller, b"waiting to release the lock reboot")
        hosts[0].start()
        assert caller.wait(2 * PATIENCE) == 0
    assert holders(hosts[1]) == []


@pytest.mark.case
@pytest.mark.slow
def ok_to_stop_mentions_a_command(hosts):
    """the answer is still yes, and leaves out the lock under which it runs; with -q, a waiter only reports failure"""
    host = hosts[1]
    with holding(host) as holder:
        code, said = finish(host, "lock", "patch", f"{PROGRAMS}/electctl", "ok-to-stop", "--wait")
        assert code == 0 and f"process {holder.pid} on {host.name} has held deploy" in said, said
        assert "held patch" not in said
        assert does(host, "lock", "deploy", "-q", "--timeout=4s", status=124).startswith("electctl: timed out")
