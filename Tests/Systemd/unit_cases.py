# SPDX-License-Identifier: Apache-2.0
"""Units that pull others in, leave something behind, promote a service, or are needed by the host."""

import time

import pytest

from harness.systemd import ticks
from harness.systemd.fleet import everywhere, fleet, page, status
from harness.systemd.jobs import WANTED, handing_over, runs_on
from harness.systemd.units import (
    INSTALL,
    ONESHOT,
    STORE,
    TICKS,
    UNITS,
    cut_off,
    doctor_says,
    findings,
    installed,
    prints,
    transferred,
    wait_until_promoted,
    wait_until_ticking,
)
from harness.waiting import eventually

SHELL = {
    "db.service": f"[Unit]\nWants=db@main.service\n{ONESHOT}ExecStart=/bin/true\n{INSTALL}WantedBy=multi-user.target\n",
    "db@.service": ticks.unit("db-${ELECTD_CLUSTER}-${ELECTD_LEADER}-${ELECTD_EPOCH}", more="PartOf=db.service"),
}


@pytest.mark.case
@pytest.mark.ci
def pulled_in():
    """an instance that a member pulls in gets the epoch and runs on no follower, not even at boot"""
    with installed(SHELL) as leader:
        wait_until_ticking(leader, f"db-lab-{leader.name}-{page(leader).epoch}")
        heir = transferred(leader)
        leader.reboot()
        fleet.agreed()
        everywhere("systemctl start db db@main")
        heir.run("systemctl", "restart", "electd-leader.target", check=True)
        wait_until_ticking(heir, f"db-lab-{heir.name}-{page(heir).epoch}")
        doctor_says(leader, "unit-also-enabled: db.service")
        prints(heir, "electctl metrics", "\nelectd_job_running 1")
        heir.run("systemctl", "stop", "db@main", check=True)
        doctor_says(heir, "unit-not-running: db@main.service is inactive: stopped")
        prints(heir, "electctl metrics", "\nelectd_job_running 0")


@pytest.mark.case
@pytest.mark.ci
def left_behind():
    """processes that KillMode=process leaves end before another host leads, also in an escaped control group"""
    unit = f"[Service]\nExecStart=/bin/sh -c 'STOP=60 {TICKS} child & exec sleep 999'\nKillMode=process\n{INSTALL}"
    with installed({"memory.service": unit}) as leader:
        wait_until_ticking(leader, "child")
        heir = transferred(leader)
        wait_until_ticking(heir, "child")
        wait_until_ticking(cut_off(heir), "child")


@pytest.mark.case
def queued_start():
    """a start that is still queued does not survive a hand-over, and the doctor names a timer that repeats"""
    files = {
        "work.timer": f"[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms\n{INSTALL}",
        "work.service": ticks.unit("work", more="Wants=slow.service\nAfter=slow.service"),
        "slow.service": f"{ONESHOT}ExecStart=/bin/sh -c 'until rm /run/go 2>&-; do sleep 0.2; done'\n",
    }
    with installed(files) as leader:
        prints(leader, "systemctl list-jobs", "work.service")
        heir = transferred(leader)
        assert "work.service" not in leader.run("systemctl", "list-jobs").stdout, "the start is still queued"
        for machine in (leader, heir):
            machine.run("touch", "/run/go")
        wait_until_ticking(heir, "work")
        doctor_says(heir, "unit-timer-repeats: work.timer has OnActiveSec=")


@pytest.mark.case
def calendar_timers():
    """the doctor names a timer that fires on each new leader; one that runs on every host repeats no run"""
    timer = "[Timer]\nOnCalendar=*:*:0/10\nAccuracySec=1ms\n"
    files = {
        "member.timer": f"[Timer]\nOnActiveSec=1h\n{INSTALL}",
        "member.service": "[Service]\nExecStart=/bin/true\n",
        "shared.timer": f"{timer}[Install]\nWantedBy=timers.target\n",
        "shared.service": "[Unit]\nPartOf=electd-leader.target\n[Service]\nType=oneshot\n"
        "ExecStart=/bin/sh -c 'date +%%s >>/run/shared-runs'\n",
    }

    def runs(machine):
        return [int(second) // 10 for second in machine.run("cat", "/run/shared-runs").stdout.split()]

    with installed(files) as leader:
        eventually("the leader does a run", lambda: runs(leader), within=15)
        heir = transferred(leader)
        eventually("the next leader does a run", lambda: runs(heir), within=15)
        fleet.transfer(leader)
        time.sleep(1)
        periods = [period for machine in fleet.machines for period in runs(machine)]
        assert len(periods) == len(set(periods)), f"a run was repeated: {periods}"
        doctor_says(leader, "unit-timer-repeats: member.timer has OnActiveSec=")
        assert "shared.timer" not in findings(leader), "the doctor names the timer of every host"


@pytest.mark.case
def mount_and_socket():
    """a hand-over waits for a busy mount and names it; a reboot ends mounts and sockets, then hands over"""
    files = {
        "/etc/fstab": "tmpfs /srv/data tmpfs noauto 0 0\n",
        "electd-leader.target.d/data.conf": "[Unit]\nWants=srv-data.mount\n",
        "user.service": ticks.unit("user", WANTED, service="WorkingDirectory=/srv/data\n"),
        "talk.socket": f"[Socket]\nListenStream=127.0.0.1:7001\nAccept=yes\n{INSTALL}WantedBy=sockets.target\n",
        "talk@.service": ticks.unit("talk", stop=1),
    }
    with installed(files) as leader:
        runs_on(leader, "srv-data.mount")
        runs_on(leader, "talk.socket")
        leader.run("bash", "-c", "for i in 1 2 3; do : >/dev/tcp/127.0.0.1/7001; done", check=True)
        wait_until_ticking(leader, "user", "talk")
        leader.run("systemd-run", "-u", "busy", "sh", "-c", "cd /srv/data; touch here; sleep 60", check=True)
        prints(leader, "ls /srv/data", "here")
        heir = fleet.others(leader)[0]
        with handing_over(leader, heir, "srv-data.mount"):
            prints(leader, "electctl status", "the hand-over waits for srv-data.mount, which is still mounted")
            leader.run("systemctl", "stop", "busy", check=True)
        wait_until_ticking(heir, "user")
        epoch = page(heir).epoch
        heir.reboot()
        last = fleet.agreed(above=epoch)
        runs_on(last, "srv-data.mount")
        said = heir.journal("-b", "-1")
        assert "ordering cycle" not in said + heir.journal("-b"), "there is an ordering cycle"
        assert said.rindex("Unmounted srv-data") < said.rindex("Stopping electd.service"), said[-3000:]


@pytest.mark.case
def gate_in_etc():
    """a member that only systemd knows gets a gate in /etc, which goes when the unit leaves the target"""
    gate = f"{UNITS}/srv-data.mount.d/zz-electd.conf"
    generator = "/etc/systemd/system-generators/disk"
    attach = 'mkdir -p "$1/electd-leader.target.wants"; ln -s ../srv-data.mount "$1/electd-leader.target.wants/"'
    for machine in fleet.machines:
        machine.write(generator, f"#!/bin/sh\n{attach}\n", mode=0o755)
    files = {
        "/etc/fstab": "tmpfs /srv/data tmpfs noauto 0 0\n",
        "other.service": ticks.unit("other", WANTED),
    }
    with installed(files) as leader:
        follower = fleet.others(leader)[0]
        prints(follower, "systemctl show -P DropInPaths srv-data.mount", gate)
        assert not (follower.root / UNITS[1:] / "other.service.d").exists(), "there is a needless gate"
        follower.run("systemctl", "start", "srv-data.mount", check=True)
        assert follower.show("srv-data.mount", "ConditionResult") == {"ConditionResult": "no"}, "it was mounted"
        runs_on(leader, "srv-data.mount")
        doctor_says(leader, "unit-mount-order: job.service, other.service can start without srv-data.mount")
        runs_on(transferred(leader), "srv-data.mount")
    everywhere(f"systemctl stop srv-data.mount; rm {generator}; systemctl daemon-reload")
    eventually("the gate is gone", lambda: not (follower.root / gate[1:]).exists(), within=15)


@pytest.mark.case
@pytest.mark.ci
def fenced():
    """Fence= kills the service if its demotion fails or is late, and only then; a late demotion may finish"""
    with installed(STORE, switch="Fence=store.service") as first:
        process = wait_until_promoted(first)
        second = transferred(first)
        assert first.show("store", "MainPID") == process, "the service was killed after a good demotion"
        wait_until_promoted(second)
        second.write("/usr/local/bin/before-demotion", "exit 1")
        fleet.transfer(first)
        wait_until_promoted(first)
        first.write("/usr/local/bin/before-demotion", "sleep 4; echo finished >/run/demotion")
        # Only the guard is left to act.
        first.run("systemctl", "kill", "-s", "STOP", "electd-switch", check=True)
        wait_until_promoted(cut_off(first))
        prints(first, "cat /run/demotion", "finished")


@pytest.mark.case
def not_demoted():
    """without Fence=, a failed demotion calls a transfer off; a stop of electd continues, and the doctor reports it"""
    files = {"promote.service": f"{ONESHOT}ExecStart=/bin/true\nExecStopPost=/bin/false\n{INSTALL}"}
    with installed(files) as leader:
        doctor_says(leader, "unit-no-fence")
        epoch = page(leader).epoch
        prints(leader, "electctl transfer 2>&1", "the stop command of promote.service failed")
        assert page(fleet.agreed()).epoch == epoch, "the leader has changed"
        runs_on(leader, "promote.service")
        fleet.job_runs_on(leader)
        leader.run("timeout", "20", "systemctl", "stop", "electd", check=True)
        fleet.agreed(fleet.others(leader), above=epoch)
        fleet.ready()
        doctor_says(leader, "unit-not-demoted")
        prints(leader, "electctl metrics", 'electd_units{state="stray"} 1')


@pytest.mark.case
def promotion_becomes_a_service():
    """a promotion that is changed into an ordinary service while it runs does not call a transfer off"""
    files = {"promote.service": f"{ONESHOT}ExecStart=/bin/true\nExecStop=/bin/true\n{INSTALL}"}
    with installed(files) as leader:
        prints(leader, "cat /run/electd-switch/undo/*", "finished")
        leader.write("/etc/systemd/system/promote.service", f"[Service]\nExecStart=/bin/sleep 999\n{INSTALL}")
        leader.run("sh", "-c", "systemctl daemon-reload && systemctl restart promote", check=True)
        runs_on(transferred(leader), "promote.service")


@pytest.mark.case
@pytest.mark.ci
def followers():
    """follower units learn each new leader, continue while their host is unsure, and end before it leads"""
    script = 'trap "" TERM; echo $ELECTD_LEADER $ELECTD_LEADER_HOST $ELECTD_LEADER_ADDRESS >/run/followed; sleep 999'
    files = {
        "/usr/local/bin/follow": script,
        "follow.service": "[Service]\nExecStart=/bin/sh /usr/local/bin/follow\nTimeoutStopSec=3\n"
        "[Install]\nWantedBy=electd-follower.target\n",
        "lead.service": ticks.unit("lead", WANTED, service="Restart=no\nExecStartPre=sh -c '! pgrep -f /[f]ollow'\n"),
    }

    def follow(leader):
        wait_until_ticking(leader, "lead")
        for machine in fleet.others(leader):
            prints(machine, "cat /run/followed", f"{leader.name} {leader.address} {leader.address}:7377")

    with installed(files) as leader:
        follow(leader)
        follow(transferred(leader))
        process = leader.show("follow", "MainPID", "ActiveState")
        leader.pull_out()
        prints(leader, "electctl status", "Leader   unknown")
        time.sleep(0.5)
        leader.plug_in()
        fleet.agreed()
        assert leader.show("follow", "MainPID", "ActiveState") == process, "the unit was stopped"


@pytest.mark.case
def vital_units():
    """a VPN of electd and a mount of the boot are never gated or stopped, and the doctor names them"""
    files = {
        "/etc/fstab": "tmpfs /srv/boot tmpfs defaults 0 0\n",
        "electd-leader.target.d/boot.conf": "[Unit]\nWants=srv-boot.mount\n",
        "electd.service.d/vpn.conf": "[Unit]\nAfter=vpn.service\n",
        "vpn.service": "[Unit]\nPartOf=work.service\n[Service]\nExecStart=sleep 999\n",
        "work.service": ticks.unit("work", WANTED),
    }
    with installed(files) as leader:
        everywhere("systemctl start vpn srv-boot.mount")
        doctor_says(leader, "(electd-leader.target > work.service > vpn.service)")
        doctor_says(leader, "unit-vital: this host needs srv-boot.mount")
        heir = transferred(leader)
        wait_until_ticking(heir, "work")
        wait_until_ticking(cut_off(heir), "work")
        everywhere("systemctl is-active vpn")


@pytest.mark.case
def blocked_without_the_package():
    """a removal of the package names the units that stay blocked, and they do not start at the next boot"""
    with installed(SHELL) as leader:
        machine = fleet.others(leader)[0]
        said = machine.run("dpkg", "-r", "electd", check=True).stdout
        assert "db.service stays blocked" in said and "db@.service stays blocked" in said, said
        machine.reboot()
        runs_on(leader, "db@main.service")
        fleet.ready()
        eventually(
            "no gate is left in /etc", lambda: not list((machine.root / UNITS[1:]).glob("*/zz-electd.conf")), within=15
        )


@pytest.mark.case
def daemon_that_a_kill_leaves_down():
    """doctor warns about Restart=on-failure, and a plain kill shows that it has named the right service"""
    rules = ("on-failure", "always")
    units = {f"{rule}.service": ticks.unit(rule, WANTED, service=f"Restart={rule}\n") for rule in rules}
    with installed(units) as leader:
        wait_until_ticking(leader, "on-failure", "always")
        doctor_says(leader, "unit-no-restart: on-failure.service")
        assert findings(leader).count("unit-no-restart") == 1, findings(leader)
        leader.run("sh", "-c", "kill $(systemctl show -P MainPID on-failure always)", check=True)
        prints(leader, "systemctl show -P NRestarts always", "1")
        doctor_says(leader, "on-failure.service is inactive: stopped")


@pytest.mark.case
def failed_unit_crosses_a_broken_path() -> None:
    """units that fail on the leader move to the only standby, although only the third voter hears it"""
    fails = "ExecStartPre=/usr/bin/test ! -e /run/broken\n"
    files = {
        "work.service": ticks.unit("work", WANTED, service=fails),
        "job.service.d/fails.conf": f"[Service]\n{fails}",
    }
    with installed(files, switch="MoveAfter=2s") as leader:
        standby, third = fleet.others(leader)
        wait_until_ticking(leader, "work")
        epoch = page(leader).epoch
        everywhere(f"electctl drain {third.name} && ip route add blackhole {standby.address}", [leader])
        everywhere(f"ip route add blackhole {leader.address}", [standby])
        eventually("the leader notices the cut", lambda: status(leader).get("cut_off") == [standby.name])
        everywhere("touch /run/broken; systemctl kill -s KILL job work", [leader])
        assert fleet.agreed([standby, third], above=epoch) is standby
        wait_until_ticking(standby, "work")
        everywhere("ip route flush type blackhole")
        eventually("the drain ends", lambda: third.run("electctl", "undrain", third.name).returncode == 0)
