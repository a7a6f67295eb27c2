# SPDX-License-Identifier: Apache-2.0
"""Ends that are easy to misjudge: systemd hides them, electd-switch misses them, or they are no failure at all."""

import contextlib
import time

import pytest

from harness.lease_page import boottime
from harness.systemd import ticks
from harness.systemd.fleet import everywhere, fleet, page
from harness.systemd.jobs import WANTED
from harness.systemd.readiness import reconfigure
from harness.systemd.units import (
    INSTALL,
    REPORT,
    TICKS,
    assert_silent,
    doctor_says,
    findings,
    installed,
    instances,
    prints,
    transferred,
    wait_until_ticking,
)
from harness.waiting import eventually


@contextlib.contextmanager
def keeps_leading(leader):
    epoch = page(leader).epoch
    yield
    assert page(leader).epoch == epoch, "the job has moved"


@pytest.mark.case
def missed_stop_stays():
    """a stop that fails while electd-switch is away is reported and not undone, but a proven crash is restarted"""
    files = instances(stopped="KillSignal=SIGKILL", crashed="")
    files["electd-switch.service.d/slow.conf"] = "[Service]\nRestartSec=2s\n"
    with installed(files, switch="MoveAfter=3s") as leader, keeps_leading(leader):
        wait_until_ticking(leader, "stopped", "crashed")
        leader.run("sh", "-c", "systemctl kill -s KILL electd-switch db@crashed; systemctl stop db@stopped")
        wait_until_ticking(leader, "crashed")
        doctor_says(leader, "db@stopped.service ended while electd-switch was away")
        assert_silent(leader, "stopped", seconds=5)


@pytest.mark.case
def chained_tasks_run_once():
    """oneshots that require each other are done when they have succeeded, whichever numbers their jobs get"""
    task = f"[Service]\nType=oneshot\nExecStart=sh -c 'echo %N >>/run/tasks'\n{INSTALL}"
    files = {"t0.service": task}
    files |= {f"t{n + 1}.service": f"[Unit]\nRequires=t{n}.service\nAfter=t{n}.service\n{task}" for n in range(4)}
    with installed(files, switch="MoveAfter=2s") as first:
        leader = transferred(first)
        with keeps_leading(leader):
            time.sleep(5)
        ran = leader.run("cat", "/run/tasks").stdout.split()
        assert ran == ["t0", "t1", "t2", "t3", "t4"], f"these ran: {ran}"
        leader.run("electctl", "job", check=True)


@pytest.mark.case
def death_in_a_reload():
    """a service that dies of its reload is restarted, although systemd calls the reload a success"""
    lines = "ExecStart=sleep infinity\nExecReload=kill -HUP $MAINPID\nRestart=on-failure"
    with installed({"app.service": f"[Service]\n{lines}\n{INSTALL}"}) as leader:
        old = leader.run("systemctl", "show", "-P", "MainPID", "app").stdout
        leader.run("systemctl", "reload", "app")
        eventually(
            "a restart",
            lambda: leader.run("systemctl", "show", "-P", "MainPID", "app").stdout not in (old, "0\n"),
            within=15,
        )


@pytest.mark.case
def clean_exit_of_a_database_stays():
    """a database that was shut down with its own tool is not started elsewhere because its client then fails"""
    files = {
        "db.service": ticks.unit("db", WANTED),
        "db.service.d/restart.conf": "[Service]\nRestart=on-failure\n",
        "app.service": ticks.unit("app", WANTED, more="Requires=db.service\nAfter=db.service"),
        "app.service.d/restart.conf": "[Service]\nRestart=no\n",
    }
    with installed(files, switch="MoveAfter=2s") as leader, keeps_leading(leader):
        wait_until_ticking(leader, "db", "app")
        leader.run("sh", "-c", "systemctl kill db; sleep 1; systemctl kill -s KILL app")
        assert_silent(leader, "db", seconds=5)


@pytest.mark.case
def working_task_moves_nothing():
    """a skipped daemon is no failure while a long oneshot is at work"""
    files = {
        "task.service": f"[Service]\nType=oneshot\nExecStart={TICKS} task\n{INSTALL}",
        "job.service.d/skip.conf": "[Unit]\nConditionPathExists=!/run/skip\n",
    }
    with installed(files, switch="MoveAfter=2s", waits=False) as leader, keeps_leading(leader):
        wait_until_ticking(leader, "task")
        leader.run("sh", "-c", "touch /run/skip; systemctl restart job; sleep 5; rm /run/skip; systemctl start job")


@pytest.mark.case
@pytest.mark.parametrize("other", ["helper.service", "electd-leader.target"])
def crash_returns_as_a_stop(other):
    """a crash is repaired although it stops a bound unit, whose stop cancels the restart; a real stop stays"""
    files = {
        "app.service": ticks.unit("app", WANTED, more="Requires=helper.service\nAfter=helper.service"),
        "app.service.d/slow.conf": "[Service]\nRestart=always\nRestartSec=5s\nExecStopPost=sleep 0.5\n",
        "helper.service": ticks.unit("helper", WANTED),
        f"{other}.d/bound.conf": "[Unit]\nBindsTo=app.service\n",
    }
    with installed(files) as leader:
        wait_until_ticking(leader, "app", "helper")
        crash = "kill -KILL $(systemctl show -P MainPID app); sleep 2"
        leader.run("sh", "-ec", crash, check=True)
        for stop in (f"systemctl stop {other}", f"{crash}; systemctl stop app", f"{crash}; systemctl stop {other}"):
            wait_until_ticking(leader, "app", "helper")
            leader.run("sh", "-ec", f"{stop}; sleep 2", check=True)
            assert_silent(leader, "app", seconds=6)
            leader.run("systemctl", "start", "app", other, check=True)


@pytest.mark.case
def withheld_events():
    """a crash is noticed although systemd holds its events back, because one of its clients does not read"""
    other = "[Unit]\nStartLimitIntervalSec=0\n[Service]\nType=oneshot\nExecStart=true\n"
    files = instances(main="") | {"other.service": other, "slow.service": other.replace("true", "sleep 3")}
    with installed(files) as leader:
        wait_until_ticking(leader, "main")
        stall = "systemd-run -u stalled systemctl start slow; sleep 1; systemctl kill -s STOP stalled"
        leader.run("sh", "-ec", f"{stall}; for i in $(seq 700); do systemctl start other; done", check=True)
        leader.run("sh", "-ec", "kill -KILL $(systemctl show -P MainPID db@main)", check=True)
        wait_until_ticking(leader, "main")


@pytest.mark.case
def slow_start_moves_nothing():
    """one crash of a slow database, and one of the service that waits for it, move nothing"""
    start = f"ExecStart=sh -c 'sleep 8; systemd-notify --ready; exec {TICKS} db'"
    files = {
        "db.service": f"[Service]\nType=notify\nNotifyAccess=all\n{start}\n{INSTALL}",
        "app.service": ticks.unit("app", WANTED, more="After=db.service"),
    }
    with installed(files, switch="MoveAfter=5s") as leader, keeps_leading(leader):
        wait_until_ticking(leader, "db", "app")
        leader.run("sh", "-c", "systemctl kill -s KILL db; sleep 0.5; systemctl kill -s KILL app")
        wait_until_ticking(leader, "db", "app")
        time.sleep(2)


@pytest.mark.case
def slow_reload_moves_nothing():
    """a Unit= check does not fail merely because systemd is busy with a daemon-reload"""
    generator = "/run/systemd/system-generators/slow"
    leader = reconfigure("[Ready]\nUnit=systemd-journald\n")
    with keeps_leading(leader):
        leader.run("install", "-D", "/dev/stdin", generator, given="#!/bin/sh\nsleep 3\n", check=True)
        leader.run("sh", "-c", f"systemctl daemon-reload; rm {generator}", check=True)
        time.sleep(3)


@pytest.mark.case
def routine_exits_move_nothing():
    """a worker that exits with 0 after each batch, under its own Restart=, is healthy"""
    worker = f"[Service]\nExecStart=timeout --preserve-status 10.5 {TICKS} %N\nRestart=always\n"
    files = {"quick.service": f"{worker}RestartSec=0\n{INSTALL}", "lazy.service": f"{worker}RestartSec=5s\n{INSTALL}"}
    with installed(files, switch="MoveAfter=2s") as leader, keeps_leading(leader):
        since = boottime()
        prints(leader, "systemctl show -P SubState lazy", "auto-restart")
        leader.run("systemctl", "restart", "electd-switch", check=True)
        eventually("three runs of each", lambda: len(ticks.runs([leader], since)) >= 6, within=45)


@pytest.mark.case
@pytest.mark.parametrize(
    "line",
    ["[Unit]\nConditionPathExists=!/run/skip", "[Service]\nExecCondition=test ! -e /run/skip"],
    ids=["Condition", "ExecCondition"],
)
def skipped_service(line):
    """a skipped service is reported beside another service, and has failed when it is the only one"""
    files = {"job.service.d/skip.conf": f"{line}\n", "app.service": ticks.unit("app", WANTED)}
    with installed(files, switch="MoveAfter=2s") as leader:
        skipper = fleet.others(leader)[0]
        skipper.run("touch", "/run/skip", check=True)
        fleet.transfer(skipper)
        epoch = page(skipper).epoch
        with keeps_leading(skipper):
            prints(skipper, REPORT, "idle job.service skipped")
            time.sleep(4)
        everywhere("systemctl disable --now app")
        fleet.job_runs_on(fleet.agreed(above=epoch))


# The daemon leaves a child, as for a client that stays connected. A reload kills it, and starts another.
# The PID file of `nameless` belongs to another user, and so must not count.
FORKING_SCRIPT = f"""#!/bin/sh
usage='{{start|stop|reload}}'
name=${{0##*/}}
[ $1 = start ] || pkill -KILL -f "[t]icks $name"
[ $1 = stop ] || rm /run/fatal && exit 0
(sleep 999 & exec {TICKS} $name) &
echo $! >/run/$name.new
[ $name = server ] || chown nobody /run/$name.new
mv /run/$name.new /run/$name.pid
"""


@pytest.mark.case
@pytest.mark.parametrize(
    "guess, death",
    [
        ("no", "kill -KILL $(cat /run/server.pid)"),
        ("yes", "kill -KILL $(cat /run/server.pid)"),
        ("yes", "kill $(cat /run/server.pid)"),
        ("no", "touch /run/fatal; systemctl reload server"),
    ],
    ids=["killed", "guessed-killed", "guessed-exited", "in-reload"],
)
def script_loses_its_daemon(guess, death):
    """the death of a script's daemon is noticed beside its children, a reload is harmless, and doctor warns"""
    files = {
        "electd-leader.target.d/scripts.conf": "[Unit]\nWants=server.service nameless.service\n",
        "server.service.d/guess.conf": f"[Service]\nGuessMainPID={guess}\n",
        "other.service": ticks.unit("other", WANTED),
    }
    for machine in fleet.machines:
        for name in ("server", "nameless"):
            machine.write(f"/etc/init.d/{name}", FORKING_SCRIPT, mode=0o755)
    with installed(files) as leader:
        wait_until_ticking(leader, "server", "nameless")
        doctor_says(leader, "unit-no-main-process: the main process of nameless.service")
        eventually("the other daemon is known", lambda: "server.service" not in findings(leader), within=15)
        # systemd's own guess does not survive this reload.
        if guess == "no":
            leader.run("systemctl", "reload", "server", check=True)
        since = boottime()
        time.sleep(6)
        assert [run.name for run in ticks.runs([leader], since)].count("server") == 1, "the reload has ended it"
        leader.run("sh", "-ec", f"{death}; sleep 1", check=True)
        wait_until_ticking(leader, "server")
        processes = leader.run("systemd-cgls", "--unit", "server.service").stdout
        assert processes.count("sleep 999") == 1, f"an orphan is left: {processes}"


# Each script leaves evidence of an escape, of the size $1, and then creates the file $2.
ESCAPES = {
    "scope": 'systemd-run --scope -u crowd$1 sh -c "for n in \\$(seq $1); do sleep 999 & done; touch $2; sleep 999"\n',
    "line": 'ln -s /bin/sh /run/crowd/docker\n/run/crowd/docker -c "touch $2; sleep 999; :" run $(seq $1)\n',
}
ESCAPES["container"] = ESCAPES["scope"].replace("-u crowd", "-u libpod-crowd")


@pytest.mark.case
def search_for_escapes_is_bounded():
    """electd-switch skips a huge scope and a huge command line, but not their small twins or the job's container"""
    sizes = {"small-scope": 3, "huge-scope": 300, "small-line": 3, "huge-line": 5000, "huge-container": 300}
    files = {f"/usr/local/bin/{kind}": script for kind, script in ESCAPES.items()}
    for name, size in sizes.items():
        start = f"sh /usr/local/bin/{name.split('-')[1]} {size} /run/crowd/{name}"
        files[f"{name}.service"] = f"[Service]\nRuntimeDirectory=crowd\nExecStart={start}\n{INSTALL}"
    with installed(files) as leader:
        for name in sizes:
            prints(leader, "ls /run/crowd", name)
        # A scope is examined only once, and the running process may have seen it while it was small.
        leader.run("systemctl", "restart", "electd-switch", check=True)

        def reported():
            found = findings(leader)
            return {name for name in sizes if f"processes of {name}.service leave" in found}

        eventually(
            "three are reported", lambda: reported() == {"small-scope", "small-line", "huge-container"}, within=15
        )
