# SPDX-License-Identifier: Apache-2.0
"""Takes one cluster through its life with the examples of electctl(1), and checks the effect of each.

The cases depend on their order. The examples that show output are in examples.py.
"""

import contextlib
import json
import shlex
import shutil
import subprocess

import pytest

from harness import pages, world
from harness.electctl import on_terminal
from harness.machine import command
from harness.paths import PROGRAMS
from harness.waiting import PATIENCE, eventually

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module", autouse=True)
def shared_world(own_namespaces):
    global world_, db1, db2, db3, db4
    with world.World(PROGRAMS) as world_:
        db1, db2, db3, db4 = (world_.host(number, f"[Node]\nName=db{number}\n") for number in (1, 2, 3, 4))
        # The examples must not restart or reboot anything, so this only reports the call and the locks of that moment.
        world_.program("systemctl", 'echo "systemctl $*" $(electctl status --json | jq -r ".locks[]?.name")')
        assert shutil.which("systemctl") == str(world_.bin / "systemctl")
        yield world_


def example(beginning):
    """The example as a script. All hosts share its working directory, as if the reader had copied the files."""
    return f"set -e; cd {world_.directory}\n{pages.example('electctl.1', beginning)}"


def status(host):
    return json.loads(host.run("electctl status --json")[1])


def members():
    return {member["name"]: member for member in status(db1)["members"]}


def start(host):
    host.start()
    host.does("electctl wait-leader")


@contextlib.contextmanager
def running(host, script):
    process = world.begin(host.words("sh", "-c", script), stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    try:
        yield process
    finally:
        world.end(process)


@pytest.mark.case
@pytest.mark.example("electctl.1", "electctl create ", "electctl token ", "electctl join ", "electctl wait-ready --")
def creates_and_joins():
    """create, token and join make three voters, and only root can read the token"""
    db1.does(example("electctl create "))
    start(db1)
    db1.does(example("electctl token "))
    assert (world_.directory / "token.txt").stat().st_mode & 0o777 == 0o600
    for host in (db2, db3):
        host.does(example("electctl join "))
        host.start()
        host.does(example("electctl wait-ready --"))
        assert members()[host.name]["up"]
    eventually("three hosts vote", lambda: status(db1)["quorum"]["voters"] == 3)


@pytest.mark.case
@pytest.mark.example("electd-status.5", "import json")
def outlives_a_crashed_leader():
    """--after waits for the successor of a crashed leader, whose status file has then expired by /proc/uptime"""
    reader = shlex.join(["python3", "-c", pages.example("electd-status.5", "import json") + "print(leader())"])
    assert db4.does(reader) == "None\n", "without a file"
    db1.leads()
    eventually("the file names the leader", lambda: db1.does(reader) == "db1\n")
    with running(db2, f"set -x; electctl wait-leader --after {status(db1)['epoch']}") as waiter:
        assert any("--after" in line for line in waiter.stderr)
        db1.stop()
        assert waiter.communicate(timeout=PATIENCE)[0] in ("db2\n", "db3\n")
    assert json.loads((db1.directory / "run/status.json").read_text())["leader"] == "db1"
    assert db1.does(reader) == "None\n"
    start(db1)
    db1.leads()


@pytest.mark.case
@pytest.mark.example("electd-status.5", "import json")
def the_file_reader_needs_a_clock(tmp_path):
    """it names no leader if /proc/uptime is hidden, empty, zero or far behind"""
    source = pages.example("electd-status.5", "import json")
    reader = {}
    exec(source.replace('"/proc/', f'"{tmp_path}/').replace('"/run/electd/', f'"{tmp_path}/'), reader)
    for uptime, expiry, leader in (None, 9, None), ("", 9, None), ("0", 9, None), ("8", 900, None), ("8", 9, "db1"):
        (tmp_path / "status.json").write_text(json.dumps({"leader": "db1", "valid_until_boottime_ns": expiry * 10**9}))
        if uptime is not None:
            (tmp_path / "uptime").write_text(uptime)
        assert reader["leader"]() == leader, uptime


@pytest.mark.case
@pytest.mark.example("electctl.1", "electctl set ", "electctl transfer ", "electctl history ")
def sets_and_transfers():
    """set changes a member and the lease, and history shows a transfer"""
    db1.does(example("electctl set "))
    assert (members()["db1"]["priority"], status(db1)["settings"]["lease_ms"]) == (200, 10_000)
    eventually("db2 is up to date", lambda: db1.run(example("electctl transfer "))[0] == 0)
    db2.does("electctl is-leader")
    last = db2.does(example("electctl history ")).splitlines()[-1]
    assert "db2" in last and "transfer" in last, last

    def transfer_back():
        exit_status, said = db1.run("electctl transfer --wait --to db1")
        return exit_status == 0 and said

    assert eventually("db1 is up to date", transfer_back).startswith("db1 leads now, under epoch ")
    db1.does("electctl is-leader")


@pytest.mark.case
@pytest.mark.example("electctl.1", "electctl drain ", "electctl undrain ", "electctl pause ", "electctl resume")
def drains_and_pauses():
    """undrain undoes drain, and resume undoes pause"""
    db1.does(example("electctl drain "))
    assert members()["db2"]["drained"]
    db1.does(example("electctl undrain "))
    assert not members()["db2"]["drained"]
    db1.does(example("electctl pause "))
    assert status(db1)["paused_until_boottime_ns"] > 0
    db1.does(example("electctl resume"))
    assert status(db1)["paused_until_boottime_ns"] == 0


@pytest.mark.case
@pytest.mark.example("electctl.1", "electctl lock deploy -- systemctl ")
@pytest.mark.example("locks", "electctl lock reboot ")
@pytest.mark.example("electctl.1", "electctl lock upgrade ", "electctl wait-ready &&")
def restarts_and_reboots_in_turn():
    """a command's lock ends with the command, whereas a host's lock outlasts its daemon until unlock"""
    assert "systemctl restart web deploy\n" in db3.does(example("electctl lock deploy -- systemctl "))
    assert "systemctl reboot upgrade\n" in db3.does(example("electctl lock upgrade "))
    db3.does("electctl wait-ready && electctl unlock upgrade")
    assert "systemctl reboot reboot\n" in db3.does(pages.example("locks", "electctl lock reboot "))
    db3.stop()
    assert db2.run("electctl lock --no-wait reboot true")[0] == 3
    db3.start()
    db3.does(example("electctl wait-ready &&"))
    db1.does("electctl lock --no-wait reboot true")


@pytest.mark.case
@pytest.mark.example("electctl.1", "electctl run --forever -- electctl hold-address ", "electctl job ")
def holds_an_address():
    """hold-address under run is a job, whose address goes away with the leadership"""
    command("ip", "link", "add", "lan", "up", "type", "veth", "peer", "name", "lan-peer")
    try:
        command("ip", "link", "set", "lan-peer", "up")
        command("ip", "address", "add", "10.0.0.99/24", "dev", "lan")
        with running(db1, example("electctl run --forever -- electctl hold-address ")):
            assert "db1" in db2.does(example("electctl job "))
            eventually("the address is there", lambda: "10.0.0.100/" in db1.does("ip address show lan"))
            db2.leads()
            assert "10.0.0.100/" not in db1.does("ip address show lan")
    finally:
        command("ip", "link", "delete", "lan")
    db1.leads()


@pytest.mark.case
@pytest.mark.example("electctl.1", "electctl add ", "electctl remove ", "electctl leave")
def adds_and_removes():
    """remove cancels add; a host that was added joins as an observer, and leave takes it out"""
    db1.does(example("electctl add "))
    assert "db4" in db1.does("electctl members").split()
    db1.does(example("electctl remove "))
    assert "db4" not in db1.does("electctl members").split()
    db1.does(example("electctl add "))
    db4.does(example("electctl join "))
    start(db4)
    assert members()["db4"]["role"] == "observer"
    db4.does(example("electctl leave"))
    assert "db4" not in members()


@pytest.mark.case
@pytest.mark.example("electctl.1", "electctl key generate ", "electctl key rotate")
def makes_keys():
    """key generate writes a private file, and key rotate begins a rotation"""
    db1.does(example("electctl key generate "))
    assert (world_.directory / "cluster.key").stat().st_mode & 0o077 == 0
    db1.does(example("electctl key rotate"))
    assert status(db1)["without_new_key"] == ["db2", "db3"]


@pytest.mark.case
@pytest.mark.example("electctl.1", "electctl check ", "source ")
def checks_and_completes():
    """check --once names a check that fails, and bash loads the completion"""
    (db3.directory / "etc/electd.conf.d/ready.conf").write_text("[Ready]\nLink=missing0\n")
    code, said = db3.run(example("electctl check "))
    assert code == 3 and "missing0" in said, said
    code, said = db3.run(example("source ") + "complete -p electctl", shell="bash")
    assert code == 0 and said.startswith("complete "), said


@pytest.mark.case
@pytest.mark.example("electctl.1", "electctl recover inspect ", "electctl recover --keep ")
def recovers_alone():
    """inspect shows both directories, and recover makes this host the only voter of the same members"""
    for host in (db1, db2, db3):
        host.stop()
    shutil.copytree(db2.directory / "lib", world_.directory / "copy-of-db2")
    said = db1.does(example("electctl recover inspect "))
    assert "/var/lib/electd" in said and "copy-of-db2" in said, said
    db1.does("echo yes | " + shlex.join(on_terminal(example("electctl recover --keep "))))
    db1.start()
    eventually("db1 answers", lambda: db1.run("electctl settings")[0] == 0)
    assert (status(db1)["quorum"]["voters"], list(members())) == (1, ["db1", "db2", "db3"])
