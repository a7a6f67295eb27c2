# SPDX-License-Identifier: Apache-2.0
"""Applications under their own users keep running while electd is stopped and started.

Each application prints the leader's name or `working` after a start, and `unknown` or `stopped` after a stop.
`ROUNDS=100` is the long form. Run it on a busy machine, after `make deb old-release test-programs`.
"""

import os
import re
import shutil
import time

import pytest

from harness import releases, swift_program
from harness.clients import installing
from harness.paths import PROGRAMS, ROOT, TEST_PROGRAMS
from harness.systemd.fleet import everywhere, fleet
from harness.systemd.lab import Machine, command
from harness.waiting import eventually

ROUNDS = int(os.environ.get("ROUNDS", 2))
pytestmark = [pytest.mark.machines("installed"), pytest.mark.timeout(600 + 20 * ROUNDS)]

USERS = {"nobody": "User=nobody\nPrivateTmp=yes\n", "dynamic": "DynamicUser=yes\nProcSubset=pid\n"}
IN_GROUP = "SupplementaryGroups=electd\n"

UNTIL_STOPPED = "while [ -S /run/electd/electd.sock ]; do sleep .2; done"
WAIT = f"sh -c 'while electctl wait-leader; do {UNTIL_STOPPED}; echo unknown; done'"
RUN = """electctl run --forever -- sh -c 'trap "echo stopped; exit" TERM; echo working; sleep infinity & wait'"""
# On a busy host, the socket listens for a while before its unit changes the owner. This makes that certain.
SLOW_CHOWN = '#!/bin/sh\nsleep .2\ntouch /opt/apps/chown-was-slow\nexec /bin/chown "$@"\n'
OLD_TMPFILES = (ROOT / "Packaging/systemd/electd.tmpfiles").read_text().replace("2755", "0755")


@pytest.fixture
def machine():
    """A cluster of one host, which therefore leads after each start."""
    machine = fleet.machines[0]
    machine.run("electctl", "create", "apps", check=True)
    machine.file("/opt/apps").mkdir()
    machine.write("/usr/local/bin/chown", SLOW_CHOWN, mode=0o755)
    return machine


def for_each_user(readers, workers):
    """Returns the settings of a service by its name. Only the workers need the group."""
    services = {}
    for user, settings in USERS.items():
        for name, line in readers.items():
            services[f"{name}-{user}"] = f"{settings}ExecStart={line}"
        for name, line in (readers | workers).items():
            services[f"{name}-{user}-group"] = f"{settings}{IN_GROUP}ExecStart={line}"
    return services


def survive(machine, services):
    def lagging(pattern):
        logs = {name: machine.file(f"/opt/apps/{name}.log") for name in services}
        lines = {name: log.read_text().splitlines() if log.exists() else [] for name, log in logs.items()}
        return [name for name in services if not (lines[name] and re.match(pattern, lines[name][-1]))]

    def expect(situation, pattern):
        try:
            eventually(situation, lambda: not lagging(pattern))
        finally:
            for name in lagging(pattern):
                print(f"{name}:\n{machine.journal('-n', '8', '-u', f'app-{name}')}")

    for name, settings in services.items():
        output = f"StandardOutput=append:/opt/apps/{name}.log\nStandardError=journal"
        # Of the probes with the same program name, only one would work.
        suffix = f"Environment=PROBE_SUFFIX=-{name}"
        machine.write(f"/etc/systemd/system/app-{name}.service", f"[Service]\n{output}\n{suffix}\n{settings}\n")
    units = [f"app-{name}" for name in services]
    with_leader = rf"(\d+ )?{machine.name}|working"
    machine.run("systemctl", "start", *units, check=True)
    expect("the first answer", with_leader)
    for number in range(1, ROUNDS + 1):
        machine.run("systemctl", "stop", "electd", check=True)
        expect(f"stop {number}", r"(\d+ )?unknown|stopped")
        # systemd limits the number of starts, and also counts those by hand.
        everywhere("systemctl reset-failed; systemctl start electd", [machine])
        expect(f"start {number}", with_leader)
    assert machine.run("systemctl", "is-active", *units).stdout.split() == ["active"] * len(units)
    assert machine.file("/opt/apps/chown-was-slow").exists()
    assert socket_access(machine) == "electd:electd 660"
    print(f"{len(units)} applications have survived {ROUNDS} stops and starts")


def socket_access(machine):
    return machine.run("stat", "-c", "%U:%G %a", "/run/electd/electd.sock", check=True).stdout.strip()


@pytest.mark.case
@pytest.mark.ci
def commands_survive_starts(machine):
    """wait-leader and run --forever work as nobody, and with DynamicUser=yes and ProcSubset=pid"""
    survive(machine, for_each_user({"wait": WAIT}, {"run": RUN}))


@pytest.mark.case
@pytest.mark.parametrize(
    ("path", "text", "expected"),
    [
        ("/etc/tmpfiles.d/electd.conf", OLD_TMPFILES, "electd:electd 660"),
        ("/etc/systemd/system/electd.socket.d/group.conf", "[Socket]\nSocketGroup=daemon\n", "root:daemon 660"),
    ],
    ids=["tmpfiles", "SocketGroup"],
)
def socket_owner_with_local_settings(machine, path, text, expected):
    """the socket also gets its owner with an old copy of the tmpfiles file, and keeps an operator's SocketGroup="""
    machine.write(path, text)
    machine.run("systemctl", "daemon-reload", check=True)
    everywhere("systemctl stop electd electd.socket; systemctl start electd", [machine])
    assert socket_access(machine) == expected


def install(machine, program, clients, label):
    """Installs a test program with the libraries of the directory `clients`. Returns its command in each language."""
    path = f"/opt/apps/{label}-{program}"
    directory = shutil.copytree(TEST_PROGRAMS / program, machine.file(path))
    shutil.copytree(clients / "Python/electd", directory / "electd")
    shutil.copytree(clients / "Node", directory / "node_modules/electd")
    installing.go_program(directory / "go", directory / "main.go", package=clients / "Go")
    lines = {"python": f"python3 {path}/main.py threads", "node": f"node {path}/main.mjs", "go": f"{path}/go/app"}
    return {f"{label}-{program}-{language}": line for language, line in lines.items()}


def install_swift(machine, program):
    source = (TEST_PROGRAMS / program / "main.swift").read_text()
    built = swift_program.build(source, machine.file(f"/opt/apps/{program}"), PROGRAMS)
    for library in re.findall(r"=> (\S*/swift/\S*)", command("ldd", built).stdout):
        shutil.copy(library, built.parent)
    return {f"{program}-swift": f"env LD_LIBRARY_PATH=/opt/apps /opt/apps/{program}"}


@pytest.mark.case
@pytest.mark.services(lab="clients")
def libraries_survive_starts(machine, tmp_path):
    """so do follow and lead in all languages, and inside the group also the clients of the previous release"""
    command(ROOT / "Packaging/need.sh", "git", "golang-github-robfig-cron-dev", "golang-go")
    # The released electctl contains the released Swift library.
    releases.unpack(machine.file("/opt/apps"))
    installing.run(f"git -C '{ROOT}' archive {releases.PREVIOUS}:Clients | tar -x", tmp_path)
    released = {"old-run": f"/opt/apps/{RUN}"}
    current = {"follower": {"wait": WAIT}, "probe": {"run": RUN}}
    for program, lines in current.items():
        lines |= install(machine, program, ROOT / "Clients", "new") | install_swift(machine, program)
        released |= install(machine, program, tmp_path, "old")
    services = {name: f"DynamicUser=yes\n{IN_GROUP}ExecStart={line}" for name, line in released.items()}
    survive(machine, services | for_each_user(current["follower"], current["probe"]))


# Prints until when its work may run, and exits without a word.
HOLDER = r"""
import json, os, socket, sys, time
def send(method, oneway=False, **parameters):
    call = {"method": f"io.electd.{method}", "parameters": parameters, "oneway": oneway}
    hold.sendall(json.dumps(call).encode() + b"\0")
file = os.stat(sys.argv[1])
hold = socket.socket(socket.AF_UNIX)
hold.connect("/run/electd/electd.sock")
send("SetReady", oneway=True, name="Hold=socket", ready=True, reason=f"{file.st_dev}:{file.st_ino}")
sent = time.monotonic()
send("KeepHold")
print(sent + json.loads(hold.recv(4096)[:-1])["parameters"]["end_within_ms"] / 1000)
"""


@pytest.mark.case
@pytest.mark.services(lab="clients")
@pytest.mark.parametrize("is_direct", [True, False], ids=["direct", "relayed"])
def electd_recognises_the_socket_from_systemd(machine: Machine, is_direct: bool) -> None:
    """so its stop waits only for a closed hold that has named another file"""
    machine.run("electctl", "set", "lease=10s", check=True)
    time.sleep(2)  # the next renewal has the new length
    path = "/run/electd/electd.sock" if is_direct else "/dev/null"
    promised_until = float(machine.run("python3", "-c", HOLDER, path, check=True).stdout)
    machine.run("systemctl", "stop", "electd", check=True)
    assert (time.monotonic() < promised_until) == is_direct
