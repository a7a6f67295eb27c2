# SPDX-License-Identifier: Apache-2.0
"""Runs examples of the manual, of the guides, of README.md and of ElectClient's first page.

Other suites run the examples that need them; Tests/Lint/examples.py checks that each example has its case.
"""

import json
import pathlib
import re
import shlex
import sqlite3
import subprocess
import time

import pytest

from harness import pages, swift_program, world
from harness.electctl import on_terminal
from harness.pages import example as text
from harness.paths import PROGRAMS, ROOT
from harness.waiting import eventually


@pytest.fixture(scope="module", autouse=True)
def shared_world(own_namespaces):
    global world_, hosts
    with world.World(PROGRAMS) as world_:
        small = "[Cluster]\nName=prod-db\n\n[Node]\nName=db{}\n"
        hosts = [world_.host(number, small.format(number)) for number in (1, 2, 3)]
        yield world_


def expect_fit(example, output):
    assert pages.fits(example, output), f"the page shows\n{example}\nbut the output is\n{output}"


# A cluster, from the beginning.


@pytest.mark.case
@pytest.mark.example("electctl.1", "electctl init ")
def founds_a_cluster():
    """the same command on three hosts founds a cluster, after the key is copied; a second time it does nothing"""
    script = text("electctl.1", "electctl init ")
    for host in hosts:
        assert "created " in host.does(script), f"init on {host.name} creates nothing"
        for other in hosts:
            key = other.directory / "etc/cluster.key"
            if not key.exists():
                key.write_bytes((host.directory / "etc/cluster.key").read_bytes())
                key.chmod(0o600)
    assert "nothing was changed" in hosts[0].does(script), "a second init creates something"
    for host in hosts:
        host.start()
    hosts[0].does("electctl wait-leader --timeout 20s")
    hosts[0].leads()


@pytest.mark.case
@pytest.mark.example("electd.conf.5", "[Cluster]")
def configuration_files():
    """each configuration in electd.conf(5) passes --check-config"""
    host = hosts[0]
    found = pages.take(pages.named("electd.conf.5", "[Cluster]"))
    assert len(found) == 2, f"electd.conf(5) has {len(found)} examples"
    for example in found:
        (host.directory / "etc/example.conf").write_text(example)
        host.does("electd --check-config --config /etc/electd/example.conf")


@pytest.mark.case
@pytest.mark.example("electctl.1", "electctl run --forever -- the")
def begins_a_job():
    """a job starts on the leader and on no other host"""
    world_.program("the-one-job", "echo it runs")
    script = text("electctl.1", "electctl run --forever -- the")
    assert "it runs" in hosts[0].does(script).splitlines(), "the job does not run"
    status, said = hosts[1].run('timeout 1 sh -c "$1"', script)
    assert status == 124 and "it runs" not in said, f"on a follower it ends with {status}: {said}"


@pytest.mark.case
@pytest.mark.slow
def demo_shows_a_failover():
    """the demo, which checks its own results, reaches its last step and fits on about one screen"""
    lines = hosts[0].does(f"ELECTD_BIN='{PROGRAMS}' '{ROOT}/Demo/demo.sh'").splitlines()
    assert {"the job starts on db2", "the job starts on db3"} <= set(lines) and len(lines) <= 50, lines


@pytest.mark.case
@pytest.mark.example("README.md", "electctl wait-leader ")
def asks_in_a_script():
    """README's commands print the leader's address and the members on each host, and tell the leader from a follower"""
    wait, is_leader, members = text("README.md", "electctl wait-leader ").splitlines()
    for host, status in ((hosts[0], 0), (hosts[1], 3)):
        assert host.does(wait) == "10.0.0.1\n"
        assert host.run(is_leader) == (status, "")
        eventually("all hosts are up", lambda: host.run(members) == (0, "db1\ndb2\ndb3\n"))


@pytest.mark.case
@pytest.mark.example("README.md", "import electd")
def asks_in_python():
    """README's program prints the leader's address on a follower, and an unknown leader without a daemon"""
    command = shlex.join(["env", f"PYTHONPATH={ROOT}/Clients/Python", "python3", "-Bc", text("README.md", "import ")])
    eventually("it names the leader", lambda: hosts[1].run(command) == (0, "10.0.0.1\n"))
    assert hosts[1].run(f"ELECTD_SOCKET=/none/electd.sock {command}") == (0, "unknown\n")


@pytest.mark.case
@pytest.mark.example("README.md", "db1# electctl transfer ")
def changes_the_leader():
    """README's transfer prints its line, and the next leader has the next epoch"""
    command, shown = text("README.md", "db1# electctl transfer ").removeprefix("db1# ").split("\n", 1)
    epoch = int(hosts[0].does("electctl leader --print epoch"))
    try:
        assert hosts[0].does(command) == shown.replace("epoch 2", f"epoch {epoch + 1}")
    finally:
        hosts[0].leads()


@pytest.mark.case
def one_example_in_python():
    """the module has the same example of lead as electd-socket(7), which Tests/Interop/Clients runs"""
    example = text("electd-socket.7", "import electd\n\ndef work")
    assert example in (ROOT / "Clients/Python/README.md").read_text(), "the module has another example"


@pytest.mark.case
@pytest.mark.example("README.md", "$ ", "db1# printf ")
@pytest.mark.example("electctl.1", "$ ", "# electctl ")
@pytest.mark.example("electd.8", "$ ")
def asks_electd():
    """each command after a prompt prints the lines below it"""
    sessions = pages.named("README.md", ("$ ", "db1# printf ")) + pages.named("electctl.1", ("$ ", "# electctl "))
    sessions += pages.named("electd.8", "$ ")
    for step in re.split(r"(?m)^(?:db1)?[$#] ", "".join(pages.take(sessions)))[1:]:
        command, shown = step.split("\n", 1)
        eventually(f"'{command}' prints its lines", lambda: pages.fits(shown, hosts[0].run(command)[1]))
        hosts[0].does(command)


@pytest.mark.case
@pytest.mark.example("electd-status.5", "{")
def sample_of_the_status_file():
    """the excerpt of status.json has the values of a real leader's file, except for the numbers"""
    real = json.loads(hosts[0].does("cat /run/electd/status.json"))
    sample = json.loads(text("electd-status.5", "{"))
    expect_fit(json.dumps(sample), json.dumps({key: real[key] for key in sample}))


def keeps_its_epoch(*command):
    """Gives a batch job one order, lets the leadership leave and return, and gives it another one."""
    hosts[0].leads()
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    job = world.begin(hosts[0].words("timeout", "60", *command), **pipes)
    try:
        print("first", file=job.stdin, flush=True)
        said = job.stdout.readline()
        assert said == f"first, epoch {hosts[0].does('electctl leader --json | jq .epoch')}", f"it says {said}"
        hosts[1].leads()
        hosts[0].leads()
        said = job.communicate("second\n")[0]
        assert said == "the leadership has ended\n", f"after another leader it says {said}"
    finally:
        world.end(job)


@pytest.mark.case
@pytest.mark.example("electd-recipes.7", "* * * * *")
def runs_by_cron():
    """the line of a crontab runs its command on the leader, is silent on a follower, and complains without a daemon"""
    line = text("electd-recipes.7", "* * * * *").split(maxsplit=5)[5]
    world_.program(line.split()[-1], "echo $ELECTD_LEADER")
    assert hosts[0].run(line) == (0, "db1\n"), f"on the leader: {line}"
    assert hosts[1].run(line) == (3, ""), f"on a follower: {line}"
    status, said = hosts[1].run(f"ELECTD_SOCKET=/none {line}")
    assert status == 69 and said, "without a daemon, cron has nothing to mail"


@pytest.mark.case
@pytest.mark.example("electd-recipes.7", "#!/bin/sh\n# One report", "electctl run --no-wait -- flock ")
def repeated_and_lost_ticks():
    """the daily job makes up for a failed run and ignores a repeated one, and flock keeps two runs apart"""
    reports = pathlib.Path("/srv/reports")
    reports.mkdir()
    world_.program("daily", text("electd-recipes.7", "#!/bin/sh\n# One report"))
    for script in ("echo half; exit 1", "echo first", "echo second"):
        world_.program("make-the-report", script)
        hosts[0].run("electctl run --no-wait -- daily")
    assert min(reports.iterdir()).read_text() == "first\n", "the report is not that of the first good run"
    line = text("electd-recipes.7", "electctl run --no-wait -- flock ").strip()
    world_.program("make-the-report", f'[ "$INNER" ] || INNER=1 {line} || echo locked')
    assert hosts[0].does(line) == "locked\n", "a second run starts beside the first"


@pytest.mark.case
@pytest.mark.example("electctl.1", "electctl is-leader ")
def three_answers():
    """is-leader has three different answers"""
    script = text("electctl.1", "electctl is-leader ")
    assert hosts[0].does(script) == "this host leads\n", "on the leader"
    assert hosts[1].does(script) == "another host leads\n", "on a follower"
    assert "unknown" in hosts[1].does(f"ELECTD_SOCKET=/none; export ELECTD_SOCKET; {script}"), "without"


@pytest.mark.case
@pytest.mark.example("electd.7", "electctl leader --watch")
def each_change_of_leader():
    """a loop over leader --watch prints each change of the leader once"""
    script = text("electd.7", "electctl leader --watch")
    process = world.begin(hosts[2].words("timeout", "60", "sh", "-c", script), stdout=subprocess.PIPE)
    try:
        known = (line for line in process.stdout if "no known" not in line)
        first = next(known)
        hosts[1].leads()
        second = next(known)
        hosts[0].leads()
        third = next(known)
    finally:
        world.end(process)
    assert [first, second, third] == [f"the leader is at 10.0.0.{number}\n" for number in (1, 2, 1)]


@pytest.mark.case
@pytest.mark.example("electd.7", "electctl wait-leader --quiet")
def each_change_of_members():
    """a loop over members --watch prints the list at once, and again when a member changes"""
    script = text("electd.7", "electctl wait-leader --quiet")
    process = world.begin(hosts[2].words("timeout", "60", "sh", "-c", script), stdout=subprocess.PIPE)
    try:
        assert any(line.endswith("these are up: db1 db2 db3\n") for line in process.stdout)
        hosts[0].does("electctl set db2 label=port=80")
        assert any(re.match("after (update db2|current),", line) for line in process.stdout)
    finally:
        world.end(process)
    hosts[0].does("electctl set db2 label=")


@pytest.mark.case
@pytest.mark.example("electctl.1", "until up=")
def waits_for_three_members():
    """the loop of electctl(1) waits while one of three members is down, and ends when that member is back"""
    script = text("electctl.1", "until up=")
    hosts[2].process.terminate()
    hosts[2].process.wait()
    eventually("db3 is down", lambda: hosts[0].run("electctl members --up") == (0, "db1\ndb2\n"))
    status, said = hosts[0].run('timeout 0.5 sh -c "$1"', script)
    hosts[2].start()
    assert (status, said) == (124, "")
    hosts[0].does(script)
    assert hosts[0].does("electctl members --up") == "db1\ndb2\ndb3\n"


# The status file and the lease page.


@pytest.mark.case
def no_example_trusts_the_daemons_files():
    """no example or unit runs, copies or takes its environment from a file that the user electd can replace"""
    units = [(file.name, file.read_text()) for file in ROOT.glob("Packaging/systemd/*.*")]
    command = r"(?:^|[\s;'])(?:\.|source|sh|cp|cat|jq\s.*)\s+"
    use = rf"(?m)(?:{command}|EnvironmentFile=-?|^\w+=(?=\S+ \w+=))(?:/run|/var/lib)/electd/.*"
    found = [(page, line) for page, example in pages.examples() + units for line in re.findall(use, example)]
    assert not found, f"{found}"


@pytest.mark.case
def lease_page_in_c():
    """the example at the top of lease.h writes with the epoch in which this host leads, and only there"""
    source = world_.directory / "lease.c"
    example = "\n".join(re.findall(r"(?m)^ \* {5}(.*)", (ROOT / "Packaging/dev/lease.h").read_text().split("*/")[0]))
    write = 'static void write_as_leader(uint64_t epoch) { printf("%llu\\n", (unsigned long long)epoch); }'
    source.write_text(f"#include <electd/lease.h>\n{write}\nint main(void) {{\n{example}\n}}\n")
    program = str(world_.directory / "lease")
    (world_.directory / "c").mkdir()
    (world_.directory / "c/electd").symlink_to(ROOT / "Packaging/dev")
    compiles("cc", "-std=c99", "-Wall", "-Werror", "-O1", "-I", str(world_.directory / "c"), "-o", program, str(source))
    assert hosts[0].does(program) == hosts[0].does("electctl leader --print epoch"), "on the leader"
    assert hosts[1].does(program) == "", "on a follower"


# The client libraries.


@pytest.mark.case
@pytest.mark.example("electd-socket.7", "from electd import follow")
def follows_the_members_in_python():
    """the loop of electd-socket(7) prints who has come and who has gone"""
    script = text("electd-socket.7", "from electd import follow")
    words = ("timeout", "60", "env", f"PYTHONPATH={ROOT}/Clients/Python", "python3", "-Buc", script)
    process = world.begin(hosts[0].words(*words), stdout=subprocess.PIPE)
    try:
        assert "came: ['db1', 'db2', 'db3'] went: []\n" in process.stdout
        hosts[2].process.terminate()
        hosts[2].process.wait()
        assert "came: [] went: ['db3']\n" in process.stdout
        hosts[2].start()
        assert "came: ['db3'] went: []\n" in process.stdout
    finally:
        world.end(process)


@pytest.mark.case
@pytest.mark.example("Clients/Python", "import sys, electd")
def batch_job_in_python():
    """the batch job in Python writes nothing more after another host has led, although its own host leads again"""
    script = text("Clients/Python", "import sys, electd")
    keeps_its_epoch("env", f"PYTHONPATH={ROOT}/Clients/Python", "python3", "-Buc", script)


@pytest.mark.case
@pytest.mark.example("ElectClient.md", "import ElectClient\n\nlet epoch")
def batch_job_in_swift():
    """the batch job on ElectClient's first page writes nothing more after another host has led"""
    source = text("ElectClient.md", "import ElectClient\n\nlet epoch")
    keeps_its_epoch("stdbuf", "-oL", str(swift_program.build(source, world_.directory / "batch", PROGRAMS)))


@pytest.mark.case
@pytest.mark.example("ElectClient.md", "import ElectClient\n\nprint(")
def follows_the_leader_in_swift():
    """the loop on ElectClient's first page prints the host of each leader"""
    source = text("ElectClient.md", "import ElectClient\n\nprint(")
    program = str(swift_program.build(source, world_.directory / "follow", PROGRAMS))
    process = world.begin(hosts[2].words("timeout", "60", "stdbuf", "-oL", program), stdout=subprocess.PIPE)
    try:
        assert process.stdout.readline() == "3 members\n"
        for host in (hosts[1], hosts[0]):
            host.leads()
            address = host.does("electctl leader --print host").strip()
            assert f'{address} ["db1", "db2", "db3"]\n' in process.stdout
    finally:
        world.end(process)


@pytest.mark.case
@pytest.mark.slow
def links_are_whole():
    """the documentation of ElectClient builds without a warning"""
    compiles(str(ROOT / "Packaging/docs.sh"), str(world_.directory / "docs"))


def compiles(*words):
    built = subprocess.run(words, capture_output=True, text=True)
    assert built.returncode == 0, built.stderr


# Fencing.


@pytest.mark.case
@pytest.mark.example("electd-recipes.7", "CREATE TABLE fence", "BEGIN;")
def fence_in_a_database():
    """the database accepts newer epochs and rejects older ones; Interop/fencing.py has the servers and the failures"""
    database = sqlite3.connect(":memory:")
    database.executescript(text("electd-recipes.7", "CREATE TABLE fence"))
    update = text("electd-recipes.7", "BEGIN;").split(";")[1].strip()
    rows = [database.execute(update, {"epoch": epoch}).rowcount for epoch in (7, 8, 7, 8)]
    assert rows == [1, 1, 0, 1], f"epochs 7, 8, 7, 8 change {rows} rows"


@pytest.mark.case
@pytest.mark.example("electd-recipes.7", "#!/bin/sh\n# Usage: fenced", "epoch=")
def fence_in_a_shell():
    """a job writes with the epoch in which it began, and a job with an older epoch writes nothing"""
    world_.program("fenced", text("electd-recipes.7", "#!/bin/sh\n# Usage: fenced"))
    world_.program("write-the-result", "echo written")
    shared = pathlib.Path("/srv/shared")
    shared.mkdir()
    (shared / "fence").write_text("0\n")
    said = hosts[0].does(text("electd-recipes.7", "epoch="))
    assert said == "written\n", f"it says {said}"
    epoch = int((shared / "fence").read_text())
    assert epoch > 0, "the fence has no epoch"
    assert hosts[0].run(f"fenced {epoch - 1} write-the-result")[0] == 5, "an old epoch writes"


# The output of commands.


@pytest.mark.case
@pytest.mark.example("electctl.1", "2026-11-21T02:14:51Z ")
def watched_events():
    """watch prints the events of a transfer as on the page"""
    example = text("electctl.1", "2026-11-21T02:14:51Z ")
    process = world.begin(hosts[0].words("timeout", "60", *on_terminal("electctl watch")), stdout=subprocess.PIPE)
    lines = [process.stdout.readline()]
    hosts[1].leads()
    while lines[-1] and " follows " not in lines[-1]:
        lines.append(process.stdout.readline())
    world.end(process)
    expect_fit(example, "".join(lines))
    hosts[0].leads()


@pytest.mark.case
@pytest.mark.example("electctl.1", "Settings ", "  MEMBER ", "db3 is down ", "fault: ")
def members_and_status():
    """members, status, timing and doctor print the lines of the pages, with other numbers"""
    db1, db2, db3 = hosts
    expect_fit(text("electctl.1", "Settings "), db1.does("electctl timing"))
    db1.does("electctl set down-after=7s")
    db1.does("electctl drain db2 && electctl add db4 --role observer")
    db3.stop()
    status, said = db1.run("electctl doctor --json")
    assert status == 1 and '"word":"way-silent","fault":true,' in said, said
    assert '"sentence":"db3 does not answer this host"' in said, said
    eventually("db3 is down", lambda: "down" in db1.run("electctl members")[1])
    expect_fit(text("electctl.1", "  MEMBER "), db1.does("electctl members"))
    db1.does("electctl undrain db2 && electctl remove db4")
    # On the page, the newest decree is the one that says that db3 is down.
    db3.start()
    eventually("db3 is up", lambda: "down" not in db1.run("electctl members")[1])
    db3.stop()
    eventually("db3 is down", lambda: "down" in db1.run("electctl members")[1])
    expect_fit(text("electctl.1", "db3 is down "), db1.does(shlex.join(on_terminal("electctl status"))))
    clock = pathlib.Path("/sys/devices/system/clocksource/clocksource0/current_clocksource").read_text()
    example = text("electctl.1", "fault: ").replace("tsc", clock.strip())
    expect_fit(example, db1.run("electctl doctor")[1])


@pytest.mark.case
@pytest.mark.example("monitoring", "electctl metrics ")
def metrics_in_a_file():
    """the file for node_exporter has all metrics, and no other file is left"""
    script = text("monitoring", "electctl metrics ")
    said = hosts[0].does(f'cd "$(mktemp -d)"\n{script}\nls\ncat electd.prom')
    assert said.startswith("electd.prom\n# HELP "), f"it leaves {said[:100]}"
    assert "\nelectd_clock_seconds " in said, "some are missing"


@pytest.mark.case
@pytest.mark.example("electctl.1", "electctl replace ")
def replaces_a_lost_host():
    """a new host joins with Join= and the key, and replaces a lost one"""
    new = world_.host(6, "[Cluster]\nName=prod-db\nJoin=10.0.0.1\n[Node]\nName=db6\n")
    key = new.directory / "etc/cluster.key"
    key.write_bytes((hosts[0].directory / "etc/cluster.key").read_bytes())
    key.chmod(0o600)
    new.start()
    eventually("db6 has joined", lambda: "db6" in hosts[0].run("electctl members")[1].split())
    script = text("electctl.1", "electctl replace ")
    eventually("db6 is up to date", lambda: hosts[0].run(script)[0] == 0)
    assert "db3" not in hosts[0].does("electctl members").split(), "db3 is a member"


# The simulator.


@pytest.mark.case
@pytest.mark.example("electsim.1", "electsim scenario paused-leader ")
def simulator():
    """electsim runs seed after seed, and draws a paused leader"""
    script = "first=$(date +%s)000; electsim run --seeds $first..$((first + 100000)) --keep-going"
    process = world.begin(["sh", "-c", script], stdout=subprocess.DEVNULL, cwd=world_.directory)
    time.sleep(2)
    assert process.poll() is None, "it ends at once"
    world.end(process)
    script = text("electsim.1", "electsim scenario paused-leader ")
    subprocess.run(["sh", "-c", script], check=True, capture_output=True, cwd=world_.directory)
    assert (world_.directory / "paused.svg").read_text().count("<svg") == 1, "there is no drawing"


@pytest.mark.case
@pytest.mark.example("electsim.1", "electsim scenario duel")
def draws_a_duel():
    """electsim draws the duel, and lists the scenarios without a name"""
    command = text("electsim.1", "electsim scenario duel")
    expect_fit((ROOT / "Tests/Unit/ScenariosTests/testdata/duel.txt").read_text(), hosts[0].does(command))
    assert "paused-leader" in hosts[0].does(command.replace(" duel", ""))


# Examples that are copies of what a Swift test runs.


@pytest.mark.case
@pytest.mark.example("wire-format", "01 08 ")
def golden_heartbeat():
    """the bytes in the description of the wire format are those that the encoder must produce"""
    golden = re.sub("#.*", "", (ROOT / "Tests/Unit/WireTests/testdata/1/heartbeat.hex").read_text())
    assert bytes.fromhex(text("wire-format", "01 08 ")) == bytes.fromhex(golden)
