# SPDX-License-Identifier: Apache-2.0
"""A dead job is restarted, then moved, a stopped one is not, and a hand-over survives a restart of electd-switch."""

import itertools
import time

import pytest

from harness.lease_page import boottime
from harness.systemd import ticks
from harness.systemd.fleet import everywhere, fleet, page
from harness.systemd.jobs import WANTED, job, permitted, runs_on, set_hold_limit
from harness.systemd.units import (
    INSTALL,
    ONESHOT,
    REPORT,
    TICKS,
    assert_silent,
    doctor_says,
    installed,
    instances,
    prints,
    transferred,
    wait_until_ticking,
)
from harness.waiting import eventually

GREETER = {
    "greet.socket": f"[Socket]\nListenStream=127.0.0.1:7001\nAccept=yes\n{INSTALL}",
    "greet@.service": "[Service]\nExecStart=/bin/echo hello\nStandardOutput=socket\n",
}


def script(start, stop=":"):
    """systemd offers a reload if the usage names it."""
    return f"#!/bin/sh\nusage='{{start|stop|reload}}'\ncase $1 in\nstart) {start}\n;;\nstop) {stop}\n;;\nesac\n"


def crash(machine, *units):
    machine.run("systemctl", "kill", "-s", "KILL", *units, check=True)


def change_port(machine, name, port):
    machine.run("sed", "-i", f"s/:[0-9]*$/:{port}/", f"/etc/systemd/system/{name}.socket", check=True)
    machine.run("systemctl", "daemon-reload", check=True)


@pytest.mark.case
def instances_restart():
    """an instance that crashes is started again, unless its Restart= or RestartPreventExitStatus= forbids that"""
    files = instances(plain="", never="Restart=no", prevented="RestartPreventExitStatus=SIGKILL")
    with installed(files) as leader:
        wait_until_ticking(leader, "plain", "never", "prevented")
        crash(leader, "db@plain", "db@never", "db@prevented")
        prints(leader, REPORT, "missing db@never.service failed signal")
        wait_until_ticking(leader, "plain")
        assert_silent(leader, "never", "prevented")
        prints(leader, REPORT, "failing db@")


@pytest.mark.case
def stop_stays():
    """`systemctl stop` moves and restarts nothing, even if the unit fails in it and is older than its gate"""
    with installed(instances(clean="", rough="ExecStop=/bin/false"), switch="MoveAfter=1s") as leader:
        wait_until_ticking(leader, "clean", "rough")
        epoch = page(leader).epoch
        leader.run("rm", "/run/electd-switch/permitted", check=True)
        eventually("the gate is open again", lambda: permitted(leader), within=15)
        prints(leader, "echo $(grep -c $(cut -d' ' -f2 /run/electd-switch/permitted) /run/electd-switch/notes)", "5")
        leader.run("systemctl", "stop", "db@clean", "db@rough", check=True)
        for name in ("clean", "rough"):
            prints(leader, REPORT, f"missing db@{name}.service inactive stopped")
        leader.run("systemctl", "restart", "electd-switch", check=True)
        assert_silent(leader, "clean", "rough")
        assert page(leader).epoch == epoch, "the job has moved"
        doctor_says(leader, "db@rough.service")


@pytest.mark.case
def stop_outlasts_a_call_off():
    """a hand-over that is called off starts the units that ran, but no member or instance that was stopped"""
    files = instances(cold="", warm="") | {
        "slow.service": ticks.unit("slow", WANTED, stop=4),
        "member.service": ticks.unit("member", WANTED),
    }
    set_hold_limit("1s")
    with installed(files) as leader:
        wait_until_ticking(leader, "cold", "warm", "slow", "member")
        leader.run("systemctl", "stop", "db@cold", "member", check=True)
        prints(leader, REPORT, "missing member.service inactive stopped")
        since = boottime()
        assert leader.run("electctl", "transfer").returncode == 5, "the transfer was not called off"
        prints(leader, REPORT, "running slow.service")
        wait_until_ticking(leader, "warm", "slow")
        prints(leader, "echo $(systemctl is-active db electd-leader.target)", "active active")
        for unit in ("db@cold", "member"):
            prints(leader, REPORT, f"missing {unit}.service inactive stopped")
        ticked = {run.name for run in ticks.runs([leader], since)}
        assert ticked == {"warm", "slow"}, f"{ticked} ran: {leader.journal('-n', '40')}"


@pytest.mark.case
def scripts_restart():
    """a SysV script is restarted when its daemon dies and then moved, but one without a daemon is left alone"""
    scripts = {
        "daemon": script(f"[ -e /run/broken ] || {TICKS} daemon &", "pkill -f '[t]icks daemon'; :"),
        "rules": script("echo start >>/run/rules"),
    }
    files = {
        "electd-leader.target.d/scripts.conf": "[Unit]\nWants=daemon.service rules.service\n",
        "other.service": ticks.unit("other", WANTED),
    }
    for machine, name in itertools.product(fleet.machines, scripts):
        machine.write(f"/etc/init.d/{name}", scripts[name], mode=0o755)
    with installed(files, switch="MoveAfter=5s") as leader:
        wait_until_ticking(leader, "daemon")
        leader.run("sh", "-ec", "systemctl reload rules; sleep 1; systemctl daemon-reload", check=True)
        crash(leader, "daemon")
        wait_until_ticking(leader, "daemon")
        epoch = page(leader).epoch
        leader.run("touch", "/run/broken", check=True)
        crash(leader, "daemon")
        prints(leader, REPORT, "missing daemon.service active no-process")
        wait_until_ticking(fleet.agreed(above=epoch), "daemon")
        assert leader.run("cat", "/run/rules").stdout == "start\n", "the script without a daemon was restarted"


@pytest.mark.case
def socket_changes_its_port():
    """a socket unit answers on its new port after a reload, in which systemd only closes the old one"""
    with installed(GREETER) as leader:
        runs_on(leader, "greet.socket")
        prints(leader, "bash -c 'cat </dev/tcp/127.0.0.1/7001'", "hello")
        prints(leader, REPORT, "running greet.socket")
        change_port(leader, "greet", 7002)
        prints(leader, "bash -c 'cat </dev/tcp/127.0.0.1/7002'", "hello")
        prints(leader, REPORT, "running greet.socket")


@pytest.mark.case
def socket_changes_to_a_typo():
    """a socket unit whose only address has become invalid is reported, and answers again after the correction"""
    with installed(GREETER) as leader:
        prints(leader, REPORT, "running greet.socket")
        change_port(leader, "greet", 99999)
        prints(leader, "electctl job", "bad-setting")
        change_port(leader, "greet", 7001)
        prints(leader, "bash -c 'cat </dev/tcp/127.0.0.1/7001'", "hello")


@pytest.mark.case
def socket_is_masked():
    """a socket unit that is masked while it listens is reported, and answers again once it is unmasked"""
    files = {f"/usr/lib/systemd/system/{name}": text.replace(INSTALL, "") for name, text in GREETER.items()}
    files["electd-leader.target.d/greet.conf"] = "[Unit]\nWants=greet.socket\n"
    with installed(files | {"other.service": ticks.unit("other", WANTED)}) as leader:
        prints(leader, REPORT, "running greet.socket")
        leader.run("systemctl", "mask", "greet.socket", check=True)
        prints(leader, "electctl job", "masked")
        leader.run("systemctl", "unmask", "greet.socket", check=True)
        prints(leader, "bash -c 'cat </dev/tcp/127.0.0.1/7001'", "hello")


@pytest.mark.case
def socket_changes_under_its_service():
    """a service that is restarted without its socket's new port is reported, and the advice cures it"""
    files = {
        "busy.socket": f"[Socket]\nListenStream=127.0.0.1:7001\n{INSTALL}",
        "busy.service": "[Service]\nExecStart=/bin/sleep infinity\n",
    }
    with installed(files) as leader:
        prints(leader, REPORT, "running busy.socket")
        leader.run("systemctl", "start", "busy", check=True)
        change_port(leader, "busy", 7002)
        leader.run("systemctl", "restart", "busy", check=True)
        prints(leader, "electctl job", "(not-listening); the socket's address has changed")
        leader.run("sh", "-ec", "systemctl stop busy; systemctl restart busy.socket; systemctl start busy", check=True)
        leader.run("bash", "-c", ": >/dev/tcp/127.0.0.1/7002", check=True)
        prints(leader, "electctl job", "the job runs")


@pytest.mark.case
def script_without_its_daemon():
    """status names a script that has never left a process, and RemainAfterExit=no makes that a failure"""
    files = {
        "electd-leader.target.d/scripts.conf": "[Unit]\nWants=daemon.service\n",
        "daemon.service.d/own.conf": "",
        "other.service": ticks.unit("other", WANTED),
    }
    leader = fleet.ready()
    for machine in fleet.machines:
        start = ":" if machine is leader else f"{TICKS} daemon &"
        machine.write("/etc/init.d/daemon", script(start, "pkill -f '[t]icks daemon'; :"), mode=0o755)
    with installed(files, switch="MoveAfter=2s") as leader:
        prints(fleet.others(leader)[0], "electctl status", "(daemon.service has left no process)")
        epoch = page(leader).epoch
        lines = "[Service]\nRemainAfterExit=no\nRestart=always\n"
        for machine in fleet.machines:
            machine.write("/etc/systemd/system/daemon.service.d/own.conf", lines)
        everywhere("systemctl daemon-reload; systemctl try-restart daemon")
        wait_until_ticking(fleet.agreed(above=epoch), "daemon")


@pytest.mark.case
@pytest.mark.parametrize(
    "more", [{}, {"electd-leader.target.d/bound.conf": "[Unit]\nBindsTo=db@base.service\n"}], ids=["units", "target"]
)
def bound_units_return(more):
    """units that BindsTo= has stopped return with their dependency, also if the target has that line"""
    files = {
        **instances(base=""),
        "middle.service": ticks.unit("middle", WANTED, more="BindsTo=db@base.service\nAfter=db@base.service"),
        "top.service": ticks.unit("top", WANTED, more="Requires=middle.service\nAfter=middle.service", stop=3),
    }
    with installed(files | more) as leader:
        wait_until_ticking(leader, "base", "middle", "top")
        crash(leader, "db@base")
        time.sleep(4)
        wait_until_ticking(leader, "base", "middle", "top")
        leader.run("sh", "-ec", "systemctl stop top db@base; sleep 1; systemctl start db@base", check=True)
        wait_until_ticking(leader, "middle")
        assert_silent(leader, "top")


@pytest.mark.case
def advice_starts_the_stopped_unit() -> None:
    """the command that status recommends works in a shell, even if the unit's name has a backslash"""
    unit = r"backup-my\x2ddata.service"
    leader = fleet.ready()
    leader.write(f"/etc/systemd/system/{unit}", f"[Service]\nExecStart=/bin/sleep infinity\n{INSTALL}")
    leader.run("systemctl", "enable", "--now", unit, check=True)
    prints(leader, REPORT, f"running {unit}")
    leader.run("systemctl", "stop", unit, check=True)
    prints(leader, "electctl status", "stays stopped until")
    advice = leader.run("electctl", "status").stdout.split("stays stopped until '")[1].split("'")[0]
    leader.run("sh", "-c", advice, check=True)
    assert leader.is_active(unit), advice


@pytest.mark.case
@pytest.mark.parametrize("stopped", ["db", "app db", "db electd-leader.target"])
def stop_begins_without_the_switch(stopped):
    """a unit returns with a dependency whose stop began while electd-switch was away, unless it was stopped too"""
    waits = "ExecStop=/bin/sh -c 'while [ -e /run/slow ]; do sleep 0.1; done'\n"
    files = {
        "db.service": "[Service]\nExecStart=/bin/sleep infinity\n",
        "app.service": ticks.unit("app", WANTED, more="Requires=db.service\nAfter=db.service", service=waits),
    }
    with installed(files) as leader:
        prints(leader, REPORT, "running app.service")
        epoch = page(leader).epoch
        steps = f"""
            touch /run/slow
            systemctl kill -s STOP electd-switch
            for unit in {stopped}; do systemctl stop --no-block $unit; done
            rm /run/electd-switch/report
            systemctl kill -s KILL electd-switch
        """
        leader.run("sh", "-ec", steps, check=True)
        prints(leader, REPORT, "member app.service")
        leader.run("rm", "/run/slow", check=True)
        prints(leader, "systemctl is-active db", "inactive")
        leader.run("systemctl", "start", "db", check=True)
        (wait_until_ticking if stopped == "db" else assert_silent)(leader, "app")
        leader.run("systemctl", "start", "electd-leader.target", check=True)
        assert page(leader).epoch == epoch, "the job has moved"


@pytest.mark.case
def systemd_keeps_reexecuting():
    """electd-switch connects again, even if systemd closes a connection that has only just begun"""
    with installed({"app.service": ticks.unit("app", WANTED)}) as leader:
        prints(leader, REPORT, "running app.service")
        for _ in range(3):
            leader.run("sh", "-ec", "for round in $(seq 8); do systemctl daemon-reexec; done", check=True)
            leader.run("systemctl", "stop", "app", check=True)
            prints(leader, REPORT, "missing app.service")
            leader.run("systemctl", "start", "app", check=True)
            prints(leader, REPORT, "running app.service")


@pytest.mark.case
def refused_starts_fail():
    """a start that an assertion refuses is a failure, and so is a restart that a condition skips"""
    files = instances(asserted="[Unit]\nAssertPathExists=/absent", skipped="[Unit]\nConditionPathExists=!/run/broken")
    with installed(files) as leader:
        wait_until_ticking(leader, "skipped")
        prints(leader, REPORT, "running db@skipped.service")
        prints(leader, REPORT, "missing db@asserted.service inactive assertion")
        leader.run("touch", "/run/broken", check=True)
        crash(leader, "db@skipped")
        prints(leader, REPORT, "missing db@skipped.service failed condition")
        leader.run("rm", "/run/broken", check=True)
        wait_until_ticking(leader, "skipped")


@pytest.mark.case
def failing_everywhere():
    """a job that fails on every host visits each, and then rests for longer after each round"""
    with installed({"broken.service": f"[Service]\nExecStart=/bin/false\n{INSTALL}"}, switch="MoveAfter=1s") as leader:
        epoch, times = page(leader).epoch, []
        while len(times) < 8:
            eventually("the job moves", lambda last=epoch: page(leader).epoch > last, within=90)
            epoch = page(leader).epoch
            times.append(time.monotonic())
        stays = [later - earlier for earlier, later in itertools.pairwise(times)]
        assert times[7] - times[4] > times[4] - times[1] + 5, f"it has stayed for {stays} s"


@pytest.mark.case
def failed_stop_is_repeated():
    """an unready leader whose stop command fails hands over within seconds"""
    files = {
        "route.service": f"{ONESHOT}ExecStart=/bin/mkdir /run/route\nExecStop=/bin/rmdir /run/route\n{INSTALL}",
        "work.service": ticks.unit("work", WANTED, service="ExecStartPre=/bin/test ! -e /run/broken\n"),
    }
    with installed(files, switch="MoveAfter=1s") as leader:
        prints(leader, "cat /run/electd-switch/undo/*", "finished")
        epoch = page(leader).epoch
        leader.run("sh", "-ec", "rmdir /run/route; touch /run/broken", check=True)
        crash(leader, "work")
        wait_until_ticking(fleet.agreed(above=epoch), "work")
        assert "the stop command of route.service failed" in leader.journal("-u", "electd"), "no stop has failed"


@pytest.mark.case
def default_limits():
    """with all defaults, systemd kills a unit that ignores SIGTERM before the transfer is called off"""
    with job(stop=999) as leader:
        asked = leader.start("electctl", "transfer")
        assert asked.wait() == 0, "the transfer was refused"
        runs_on(fleet.agreed())


@pytest.mark.case
@pytest.mark.parametrize(("limit", "stop"), [("20s", 0), ("0", 99)])
def transfer_after_a_restart(limit, stop):
    """a transfer reaches an electd-switch that starts after it began; with HoldLimit=0 that one kills the job"""
    set_hold_limit(limit)
    with job(stop=stop) as leader:
        # Until the watchdog restarts it.
        leader.run("systemctl", "kill", "-s", "STOP", "electd-switch", check=True)
        heir = fleet.others(leader)[0]
        asked = leader.start("electctl", "transfer", "--to", heir.name)
        prints(leader, "ls /run/electd", "handover")
        crash(leader, "electd-switch")
        assert asked.wait() == 0, leader.journal("-n", "30")
        runs_on(heir)


@pytest.mark.case
def stop_without_switch():
    """if electd-switch dies as electd stops, promotion and demotion finish before another host promotes"""
    files = {
        "promote.service": f"{ONESHOT}ExecStart=/bin/sh -c 'systemd-run -u primary {TICKS} primary; sleep 3'\n"
        f"ExecStop=/bin/sh -c 'sleep 1; systemctl stop primary'\n{INSTALL}",
        "electd-switch.service.d/slow.conf": "[Service]\nRestartSec=2s\n",
    }
    with installed(files) as leader:
        for state in ("active", "activating"):
            leader = transferred(fleet.ready())
            prints(leader, "systemctl show -p ActiveState promote", f"={state}\n")
            epoch = page(leader).epoch
            leader.run("sh", "-ec", "systemctl kill -s KILL electd-switch; systemctl stop electd", check=True)
            # This succeeds only if the demotion has not stopped it.
            was_left = leader.run("systemctl", "stop", "primary").returncode == 0
            assert not was_left, leader.journal("-n", "30")
            heir = fleet.agreed(fleet.others(leader), above=epoch)
            wait_until_ticking(heir, "primary")
        prints(heir, "systemctl show -p ActiveState promote", "=active\n")


@pytest.mark.case
def bound_unit_outlasts_a_crash_loop():
    """a probe that restarts with each crash of its service runs again when that service has recovered"""
    leader = fleet.ready()
    probe = "[Unit]\nBindsTo=job.service\nAfter=job.service\n[Service]\nExecStart=sleep 9999\n"
    leader.write("/etc/systemd/system/probe.service", probe + "[Install]\nWantedBy=job.service\n")
    leader.run("sh", "-ec", "systemctl enable --now probe", check=True)
    for _ in range(8):
        before = leader.show("probe", "InvocationID")
        leader.run("sh", "-ec", "systemctl kill -s KILL job", check=True)
        eventually(
            "the probe runs again",
            lambda before=before: leader.show("probe", "InvocationID") != before and leader.is_active("probe"),
            within=5,
        )
