# SPDX-License-Identifier: Apache-2.0
"""The daemon as a service: its users, its journal, and its ends and restarts."""

import contextlib
import itertools
import json
import re
import select
import socket
import time

import pytest

from harness.systemd.fleet import fleet, page, says_unreachable, status
from harness.waiting import eventually


def starts_of(machine):
    return int(machine.show("electd.service", "NRestarts")["NRestarts"])


@pytest.mark.case
@pytest.mark.ci
def elects_and_runs_the_job():
    """three configured hosts agree on a leader, and only the leader runs the job"""
    leader = fleet.ready()
    for machine in fleet.machines:
        shown = machine.show("electd.service", "StatusText", "ActiveState", "User")
        role = "leader" if machine is leader else "follower"
        line = f"leader={leader.name} epoch={page(leader).epoch} role={role} voters=3/3 quorum=ok"
        eventually(
            f"{machine.name} shows {line}",
            lambda: machine.show("electd.service", "StatusText")["StatusText"] == line,
        )
        assert shown["User"] == "electd", f"the daemon runs as {shown['User']}"
        state = machine.run("systemctl", "is-system-running").stdout.strip()
        assert state == "running", f"{machine.name} is {state}"


@pytest.mark.case
@pytest.mark.ci
def who_may_ask():
    """members of the group electd may use the socket but not change; other users are told which group they need"""
    machine = fleet.ready()

    def as_nobody(*words, group=None):
        who = [f"--groups={group}"] if group else ["--clear-groups"]
        return machine.run("setpriv", "--reuid=nobody", "--regid=nogroup", *who, "--", *words)

    done = as_nobody("electctl", "history")
    assert done.returncode == 5 and "group" in done.stderr, f"a user in no group: {done}"
    done = as_nobody("electctl", "history", group="electd")
    assert done.returncode == 0, f"a member of electd: {done}"
    done = as_nobody("electctl", "transfer", group="electd")
    assert done.returncode == 5, f"a member of electd may change things: {done}"
    done = as_nobody("electctl", "transfer", group="electd,electd-admin")
    assert done.returncode == 0, f"a member of electd-admin may not: {done}"


@pytest.mark.case
def security():
    """`systemd-analyze security` rates electd and electd-switch at 1.5 or less"""
    machine = fleet.ready()
    for unit in ("electd.service", "electd-switch.service"):
        text = machine.run("systemd-analyze", "security", "--no-pager", unit).stdout
        line = text.strip().splitlines()[-1]
        score = float(re.search(r"service: ([0-9.]+)", line)[1])
        assert score <= 1.5, f"{unit}: {line}"


@pytest.mark.case
def journal_has_fields():
    """an event in the journal has a message ID, an epoch and a cluster, and the catalog explains it"""
    leader = fleet.ready()
    text = leader.run(
        "journalctl", "-u", "electd", "-o", "json", "ELECTD_CLUSTER=lab", "--no-pager"
    ).stdout
    entries = [json.loads(line) for line in text.splitlines()]
    beginning = f"leader elected: {leader.name} (this host)"
    leads = [e for e in entries if e["MESSAGE"].startswith(beginning)]
    assert leads, f"no entry says that {leader.name} leads: {[e['MESSAGE'] for e in entries]}"
    last = leads[-1]
    assert last["ELECTD_EPOCH"] == str(page(leader).epoch), f"{last}"
    assert last["_SYSTEMD_UNIT"] == "electd.service" and last["PRIORITY"] == "5", f"{last}"
    text = leader.run("journalctl", "-x", f"MESSAGE_ID={last['MESSAGE_ID']}", "--no-pager").stdout
    assert "fencing token" in text, f"the catalog does not explain the event: {text[-500:]}"


@pytest.mark.case
def varlinkctl_speaks_with_it():
    """varlinkctl shows the interface, calls a method, and follows the stream of changes"""
    leader = fleet.ready()
    if leader.run("sh", "-c", "command -v varlinkctl").returncode != 0:
        pytest.skip(f"{fleet.suite} has no varlinkctl")
    socket = "/run/electd/electd.sock"
    text = leader.run("varlinkctl", "introspect", socket, "io.electd", check=True).stdout
    assert "interface io.electd" in text and "method Watch" in text, f"varlinkctl shows {text}"
    text = leader.run("varlinkctl", "-j", "call", socket, "io.electd.GetLeader", "{}", check=True)
    assert json.loads(text.stdout)["leader"] == leader.name, f"the reply is {text.stdout}"
    stream = leader.start("varlinkctl", "-j", "call", "--more", socket, "io.electd.Watch", "{}")
    try:
        assert json.loads(stream.stdout.readline().lstrip("\x1e"))["kind"] == "snapshot", (
            "the stream does not begin with a snapshot"
        )
        heir = fleet.others(leader)[0]
        epoch = page(leader).epoch
        fleet.transfer(heir)
        line = ""
        while '"decided"' not in line:
            line = stream.stdout.readline()
            assert line, "the stream ends"
        assert json.loads(line.lstrip("\x1e"))["status"]["epoch"] == epoch + 1, f"the event is {line}"
    finally:
        stream.kill()
        stream.wait()


# The daemon ends and starts.


def socket_inode(machine):
    return machine.run("stat", "-c", "%i", "/run/electd/electd.sock", check=True).stdout


@pytest.mark.case
@pytest.mark.ci
def watchdog():
    """systemd kills and restarts a daemon that hangs, and in the meantime another host becomes the leader"""
    leader = fleet.ready()
    epoch = page(leader).epoch
    before = starts_of(leader)
    leader.run("systemctl", "kill", "-s", "STOP", "electd.service", check=True)
    heir = fleet.agreed(fleet.others(leader), above=epoch)
    fleet.job_runs_on(heir)
    eventually("a restart by systemd", lambda: starts_of(leader) == before + 1, within=30)
    assert fleet.agreed() is heir, "the return of the old leader has changed the leader"
    assert "watchdog" in leader.journal("-u", "electd").lower(), "the journal has no line about the watchdog"


@pytest.mark.case
def killed():
    """a leader whose daemon is killed is back within its lease and still leads, and the job keeps running"""
    leader = fleet.ready()
    # The job would be stopped a third of the lease before its end, and a start takes a third of a second.
    leader.run("electctl", "set", "lease=3s", check=True)
    fleet.agreed()
    epoch = page(leader).epoch
    lines = fleet.job_lines(leader)
    inode = socket_inode(leader)
    leader.run("systemctl", "kill", "-s", "KILL", "electd.service", check=True)
    eventually("the daemon runs again", lambda: leader.is_active("electd.service"))
    assert fleet.agreed() is leader and page(leader).epoch == epoch, "the leader has changed"
    fleet.job_runs_on(leader)
    fleet.job_went_on(leader, lines)
    assert socket_inode(leader) == inode, "the socket was created again"
    eventually("an answer of the daemon", lambda: status(leader).get("epoch") == epoch)
    leader.run("electctl", "set", f"lease={fleet.lease}", check=True)


@contextlib.contextmanager
def disk_that_fails_soon(machine):
    """Lets each run of the daemon write to its disk only for a moment."""
    drop_in = "/etc/systemd/system/electd.service.d/disk.conf"
    machine.write(
        drop_in,
        """[Service]
ExecStart=
ExecStart=/bin/sh -c 'trap "" XFSZ; exec /usr/sbin/electd'
SystemCallFilter=
ExecStartPost=/usr/bin/prlimit --fsize=1: --pid $MAINPID
""",
    )
    machine.run("systemctl", "daemon-reload", check=True)
    try:
        yield
    finally:
        machine.run("rm", drop_in)
        machine.run("systemctl", "daemon-reload", check=True)
        machine.run("systemctl", "restart", "electd.service", check=True)


@pytest.mark.case
def fails_soon_after_each_start():
    """systemd keeps restarting a daemon whose disk fails soon after each start"""
    leader = fleet.ready()
    machine = fleet.others(leader)[0]
    with disk_that_fails_soon(machine):
        done = machine.run("systemctl", "restart", "electd.service")
        assert done.returncode == 0, machine.journal("-u", "electd", "-n", "12")
        fleet.agreed()
        before, began = starts_of(machine), time.monotonic()
        voters = itertools.cycle((5, 7))

        def is_back():
            # If the daemon runs, it cannot write this decree.
            leader.run("electctl", "set", f"max-voters={next(voters)}", check=True)
            return starts_of(machine) >= before + 3

        # Without a delay, the daemon would soon reach the limit of twenty starts per minute.
        eventually("three restarts", is_back, within=60)
        span = time.monotonic() - began
        assert span > 2 * 3.5, f"three restarts in {span:.1f} s"
        shown = machine.show("electd.service", "Result", "ActiveState")
        assert shown["Result"] in ("success", "exit-code"), f"the service is {shown}"
    assert fleet.agreed() is leader, "the leader has changed"
    leader.run("electctl", "set", "max-voters=7", check=True)


@pytest.mark.case
@pytest.mark.ci
def restarted_leader():
    """`systemctl restart` of the leader changes neither leader, epoch, job nor socket; watchers see one gap"""
    leader = fleet.ready()
    epoch = page(leader).epoch
    lines = fleet.job_lines(leader)
    inode = socket_inode(leader)
    watcher = leader.start("electctl", "watch", "--json")
    first = json.loads(watcher.stdout.readline())
    assert first["kind"] == "snapshot", f"the first line is {first}"
    leader.run("systemctl", "restart", "electd.service", check=True)
    kinds = []
    while kinds.count("snapshot") == 0:
        kinds.append(json.loads(watcher.stdout.readline())["kind"])
    watcher.kill()
    watcher.wait()
    assert kinds.count("gap") == 1, f"electctl watch says {kinds}"
    assert fleet.agreed() is leader and page(leader).epoch == epoch, "the leader has changed"
    fleet.job_runs_on(leader)
    fleet.job_went_on(leader, lines)
    assert socket_inode(leader) == inode, "the socket was created again"


def connect(machine):
    """A connection from this computer to the socket of the machine's daemon."""
    client = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    client.settimeout(10)
    client.connect(f"/proc/{machine.pid()}/root/run/electd/electd.sock")
    return client


def ask(client):
    """The answer to GetLeader, or None if the connection ends before that."""
    answer = b""
    with contextlib.suppress(BrokenPipeError, ConnectionResetError):
        client.sendall(b'{"method":"io.electd.GetLeader"}\0')
        while not answer.endswith(b"\0"):
            some = client.recv(4096)
            if not some:
                return None
            answer += some
        return json.loads(answer[:-1])["parameters"]


@pytest.mark.case
def raw_client():
    """a restart ends the existing connections, and each new connection is accepted"""
    leader = fleet.ready()
    epoch = page(leader).epoch
    held = connect(leader)
    assert ask(held)["leader"] == leader.name, "the daemon does not answer"
    leader.run("systemctl", "--no-block", "restart", "electd.service", check=True)
    asked = answered = 0
    has_ended = False
    while not has_ended or not answer:
        has_ended = bool(select.select([held], [], [], 0)[0])
        with connect(leader) as client:
            asked += 1
            answer = ask(client)
            # A connection that the old daemon accepts at its end gets no answer, so the client tries again.
            if answer:
                answered += 1
                assert answer["epoch"] == epoch, f"the answer is {answer}"
    assert held.recv(1) == b"", "the old connection is still open"
    held.close()
    print(f"  {answered} of {asked} connections were answered")


@pytest.mark.case
def restarted_follower():
    """`systemctl restart` of a follower does not start the job there"""
    leader = fleet.ready()
    epoch = page(leader).epoch
    for machine in fleet.others(leader):
        lines = fleet.job_lines(machine)
        machine.run("systemctl", "restart", "electd.service", check=True)
        machine.run("systemctl", "restart", "electd-switch.service", check=True)
        assert fleet.agreed() is leader and page(leader).epoch == epoch, "the leader has changed"
        assert not machine.is_active("electd-leader.target"), f"{machine.name} runs electd-leader.target"
        assert fleet.job_lines(machine) == lines, f"the job was started on {machine.name}"


@contextlib.contextmanager
def started_late(machine, seconds):
    """Makes each start of the daemon take that many seconds longer."""
    late = "/etc/systemd/system/electd.service.d/late.conf"
    machine.write(late, f"[Service]\nExecStartPre=/bin/sleep {seconds}\n")
    machine.run("systemctl", "daemon-reload", check=True)
    try:
        yield
    finally:
        machine.run("rm", late)
        machine.run("systemctl", "daemon-reload", check=True)


@pytest.mark.case
def restarted_slowly():
    """a leader that restarts for longer than its lease keeps its epoch, and the job keeps running"""
    leader = fleet.ready()
    epoch = page(leader).epoch
    lines = fleet.job_lines(leader)
    # The lease is 1 s, but 3 s for a restart. The job would be stopped a third of the lease before its end.
    with started_late(leader, 1.1):
        leader.run("systemctl", "restart", "electd.service", check=True)
    assert fleet.agreed() is leader and page(leader).epoch == epoch, "the leader has changed"
    fleet.job_runs_on(leader)
    fleet.job_went_on(leader, lines)


@pytest.mark.case
def restarted_without_its_lease():
    """a leader that returns after the end of its lease does not lead and does not start the job"""
    leader = fleet.ready()
    epoch = page(leader).epoch
    lines = fleet.job_lines(leader)
    with started_late(leader, 6):
        leader.run("systemctl", "--no-block", "restart", "electd.service", check=True)
        heir = fleet.agreed(fleet.others(leader), above=epoch)
        fleet.job_runs_on(heir)
        eventually("the daemon runs again", lambda: leader.is_active("electd.service"), within=20)
    assert fleet.agreed() is heir, "the return of the old leader has changed the leader"
    fleet.job_runs_on(heir)
    assert fleet.job_lines(leader) == [*lines, "stop"], f"the job was started on {leader.name}"


@pytest.mark.case
def stopped_by_a_wrong_configuration():
    """a daemon with a wrong configuration exits with 78 and is not restarted, and electctl exits with 69"""
    leader = fleet.ready()
    machine = fleet.others(leader)[0]
    good = machine.file("/etc/electd/electd.conf").read_text()
    machine.write("/etc/electd/electd.conf", good + "Leese=1s\n")
    before = starts_of(machine)
    machine.run("systemctl", "restart", "electd.service")
    eventually("the daemon has ended", lambda: not machine.is_active("electd.service"))
    shown = machine.show("electd.service", "ActiveState", "ExecMainStatus")
    assert shown == {"ActiveState": "failed", "ExecMainStatus": "78"}, f"the service is {shown}"
    for _ in range(5):
        says_unreachable(machine)
    assert starts_of(machine) == before, "systemd has restarted the daemon"
    machine.write("/etc/electd/electd.conf", good)
    fleet.ready()


def claims_to_lead(machine):
    """The claims to lead in both status files, for a reader that checks no expiry."""
    script = "grep -ho -e '\"role\":\"leader\"' -e 'ROLE=leader' /run/electd/status.json /run/electd/status.env"
    return machine.run("sh", "-c", script).stdout.split()


def restart_with_a_typo(machine):
    machine.run("sh", "-c", "echo Leese=1s >>/etc/electd/electd.conf; systemctl restart electd.service")


def restart_without_the_file(machine) -> None:
    machine.run("sh", "-c", "mv /etc/electd/electd.conf /etc/electd/electd.cnof; systemctl restart electd.service")


def crash_until_the_start_limit(machine):
    machine.write("/etc/systemd/system/electd.service.d/limit.conf", "[Unit]\nStartLimitBurst=3\n")
    kill = "systemctl kill -s KILL electd.service"
    script = f"systemctl daemon-reload; until systemctl is-failed -q electd.service; do {kill}; sleep 0.01; done"
    machine.run("sh", "-c", script)


@pytest.mark.case
@pytest.mark.parametrize(
    "fail",
    [pytest.param(restart_with_a_typo, marks=pytest.mark.ci), restart_without_the_file, crash_until_the_start_limit],
)
def failed_daemon_leaves_no_answer(fail):
    """once the leader's daemon is down for good, its status files are gone, and only its successor's say leader"""
    leader = fleet.ready()
    epoch = page(leader).epoch
    assert len(claims_to_lead(leader)) == 2
    fail(leader)
    successor = fleet.agreed(fleet.others(leader), above=epoch)
    assert claims_to_lead(leader) == []
    eventually("the successor's files say leader", lambda: len(claims_to_lead(successor)) == 2)
    assert page(leader).epoch == epoch, "the lease page was touched"
    assert leader.run("runuser", "-u", "nobody", "--", "electctl", "is-leader").stdout.strip() == "unsure"


@pytest.mark.case
def removed():
    """the daemon of a removed host exits with 77 and is not restarted, and electctl exits with 69"""
    leader = fleet.ready()
    machine = fleet.others(leader)[0]
    good = machine.file("/etc/electd/electd.conf").read_text()
    before = starts_of(machine)

    def refused():
        return leader.run("electctl", "remove", machine.name, "--force", "--yes").returncode

    # The command is refused while too few members are heard, as right after a start.
    eventually(f"the removal of {machine.name}", lambda: refused() == 0)
    ended = {"ActiveState": "failed", "ExecMainStatus": "77"}
    eventually("the daemon has ended", lambda: machine.show("electd.service", *ended) == ended)
    for _ in range(5):
        says_unreachable(machine)
    assert starts_of(machine) == before, "systemd has restarted the daemon"
    found = findings(machine, expected=69)
    assert "removed" in found, f"the doctor finds {found}"
    # After a manual start, the daemon finds the file about the removal, and ends with the same status.
    machine.run("systemctl", "reset-failed", "electd.service")
    machine.run("systemctl", "start", "electd.service")
    eventually("the daemon has ended again", lambda: machine.show("electd.service", *ended) == ended)
    assert starts_of(machine) == before, "systemd has restarted the daemon"
    says_unreachable(machine)
    assert '"cause":"removed"' in machine.run("cat", "/run/electd/status.json").stdout, "the last status is gone"
    said = machine.journal("-u", "electd", "-n", "20")
    assert f"{machine.name} was removed from the cluster lab" in said, f"the journal says {said}"

    # The host joins again as a new one, as the message tells the user to do.
    machine.run("mv", "/var/lib/electd", "/root/removed", check=True)
    machine.write("/etc/electd/electd.conf", f"{good}\n[Cluster]\nJoin={leader.address}:7377\n")
    fleet.ready()
    eventually(
        f"{machine.name} votes again",
        lambda: "voters=3/3" in leader.show("electd.service", "StatusText")["StatusText"],
        within=20,
    )
    machine.write("/etc/electd/electd.conf", good)
    machine.run("systemctl", "reload", "electd.service", check=True)


def findings(machine, expected):
    """The findings of `electctl doctor`: the sentence for each word."""
    done = machine.run("electctl", "doctor", "--json")
    assert done.returncode == expected, f"the doctor exits with {done.returncode}: {done.stdout}"
    parts = json.loads(done.stdout)["examinations"]
    return {one["word"]: one["sentence"] for part in parts for one in part["findings"]}


@pytest.mark.case
def doctor():
    """`electctl doctor` finds nothing on a healthy host, and names a host that does not answer"""
    leader = fleet.ready()
    # These findings depend on the load and the limits of the test machine.
    noise = {"slow-disk", "late-loop", "way-long", "memory-not-locked"}
    for machine in fleet.machines:
        done = machine.run("electctl", "doctor")
        assert "6 network paths" in done.stdout, f"{machine.name}: {done.stdout}"
        text = machine.run("electctl", "doctor", "--json").stdout
        parts = json.loads(text)["examinations"]
        words = {one["word"] for part in parts for one in part["findings"]} - noise
        words -= {"clock-stoppable"}
        assert not words, f"the doctor finds on {machine.name}: {text}"
        groups = [part["group"] for part in parts]
        assert "process" in groups and "units" in groups, f"the doctor has examined only {groups}"
    away = fleet.others(leader)[0]
    away.pull_out()
    try:
        found = findings(leader, expected=1)
        said = f"{away.name} does not answer this host"
        assert found.get("way-silent") == said, f"the doctor finds {found}"
    finally:
        away.plug_in()


@pytest.mark.case
@pytest.mark.ci
def reloaded():
    """a reload refuses a wrong configuration, reports that in the status, and keeps the old one"""
    leader = fleet.ready()
    epoch = page(leader).epoch
    good = leader.file("/etc/electd/electd.conf").read_text()

    def line():
        return leader.show("electd.service", "StatusText")["StatusText"]

    leader.write("/etc/electd/electd.conf", good + "Leese=1s\n")
    assert leader.run("systemctl", "reload", "electd.service").returncode == 1, "the reload does not fail"
    eventually("the refusal in the status", lambda: line().endswith("configuration=refused"))
    assert leader.is_active("electd.service"), "the daemon has ended"
    leader.write("/etc/electd/electd.conf", good)
    leader.run("systemctl", "reload", "electd.service", check=True)
    eventually("the status without the refusal", lambda: line().endswith("quorum=ok"))
    assert fleet.agreed() is leader and page(leader).epoch == epoch, "the leader has changed"


@pytest.mark.case
@pytest.mark.ci
def reloaded_in_a_stall():
    """a reload of a wrong configuration fails even if the daemon stands still for three seconds"""
    machine = fleet.others(fleet.ready())[0]
    good = machine.file("/etc/electd/electd.conf").read_text()
    pid = machine.show("electd.service", "MainPID")["MainPID"]
    try:
        machine.write("/etc/electd/electd.conf", good + "Leese=1s\n")
        done = machine.run("sh", "-c", f"kill -STOP {pid}; (sleep 3; kill -CONT {pid}) & systemctl reload electd")
        assert done.returncode == 1, "the reload does not fail"
    finally:
        machine.write("/etc/electd/electd.conf", good)
        machine.run("systemctl", "reload-or-restart", "electd.service", check=True)


@pytest.mark.case
def reloaded_with_another_file():
    """a reload succeeds or fails by the configuration and the key that a drop-in names"""
    machine = fleet.others(fleet.ready())[0]
    usual, other = "/etc/electd/electd.conf", "/etc/electd/other.conf"
    drop_in = "/etc/systemd/system/electd.service.d/other.conf"
    good = (machine.root / usual[1:]).read_text()
    machine.write(other, good)
    lines = f"ExecStart=\nExecStart=/usr/sbin/electd --config {other}\nLoadCredential=cluster.key:/root/cluster.key"
    machine.write(drop_in, f"[Service]\n{lines}\n")
    restart = "systemctl daemon-reload; systemctl restart electd"
    try:
        machine.run("sh", "-ec", f"mv /etc/electd/cluster.key /root; {restart}", check=True)
        machine.write(usual, "")
        machine.run("systemctl", "reload", "electd", check=True)
        machine.write(usual, good)
        machine.write(other, good + "Leese=1s\n")
        assert machine.run("systemctl", "reload", "electd").returncode == 1, "the reload does not fail"
    finally:
        machine.write(usual, good)
        machine.run("sh", "-c", f"rm {drop_in} {other}; mv /root/cluster.key /etc/electd; {restart}", check=True)


@pytest.fixture(autouse=True)
def catalog_fits_the_journal(restored):
    """After each case, `journalctl -x` finds a value for each field that the catalog uses for its events."""
    yield
    for machine in fleet.machines:
        text = machine.run("journalctl", "-x", "-u", "electd", "--no-pager", check=True).stdout
        assert "Subject: " in text, f"{machine.name} shows no text of the catalog"
        # If an entry lacks a field, journalctl shows the name of the field instead.
        lacking = [line for line in text.splitlines() if "ELECTD_" in line]
        assert not lacking, f"{machine.name} has no value for {lacking}"


@pytest.mark.case
@pytest.mark.parametrize("calls", ["@memlock", "munlock"])
def run_under_a_filter(calls):
    """`electctl run` starts its command in a unit that kills the caller of mlockall or munlock"""
    unit = ["systemd-run", "--quiet", "--pipe", "--collect", "-p", f"SystemCallFilter=~{calls}"]
    done = fleet.ready().run(*unit, "electctl", "run", "--", "echo", "on")
    assert (done.returncode, done.stdout) == (0, "on\n"), f"{done}"


@pytest.mark.case
def real_time():
    """with the drop-in for short leases the daemon runs under SCHED_RR with its memory locked"""
    machine = fleet.others(fleet.ready())[0]
    if machine.run("chrt", "--rr", "10", "true").returncode != 0:
        pytest.skip("SCHED_RR is not allowed here: the cgroup of this test has no cpu.rt_runtime_us")
    directory = "/etc/systemd/system/electd.service.d"
    example = "/usr/share/doc/electd/examples/realtime.conf"
    machine.run("sh", "-c", f"mkdir -p {directory}; cp {example} {directory}/", check=True)
    try:
        machine.run("systemctl", "daemon-reload", check=True)
        machine.run("systemctl", "restart", "electd.service", check=True)
        fleet.agreed()
        pid = machine.show("electd.service", "MainPID")["MainPID"]
        stat = machine.run("cat", f"/proc/{pid}/stat", check=True).stdout.rsplit(")", 1)[1].split()
        # See proc(5): fields 40 and 41 are rt_priority and policy, and SCHED_RR is 2.
        assert (stat[37], stat[38]) == ("10", "2"), f"priority and policy are {stat[37:39]}"
        limits = machine.run("cat", f"/proc/{pid}/limits", check=True).stdout
        if not re.search(r"Max locked memory +unlimited", limits):
            pytest.skip("SCHED_RR works, but LimitMEMLOCK= cannot be raised here")
        status_text = machine.run("cat", f"/proc/{pid}/status").stdout
        locked = int(re.search(r"VmLck:\s*(\d+)", status_text)[1])
        assert locked > 4096, f"only {locked} kB of the memory are locked"
    finally:
        machine.run("rm", "-r", directory)
        machine.run("systemctl", "daemon-reload", check=True)
        machine.run("systemctl", "restart", "electd.service", check=True)
