# SPDX-License-Identifier: Apache-2.0
"""electd does no harm to a job that worked without it, and its gate holds without a command in the job."""

import os
import re
import signal
import time

import pytest

from harness.systemd import ticks
from harness.systemd.addresses import there_alone
from harness.systemd.fleet import everywhere, fleet, page, status
from harness.systemd.jobs import WANTED, runs_on
from harness.systemd.units import (
    INSTALL,
    ONESHOT,
    TICKS,
    UNITS,
    cut_off,
    doctor_says,
    installed,
    prints,
    transferred,
    wait_until_ticking,
)
from harness.waiting import eventually

MOUNT = f"[Mount]\nWhat=tmpfs\nWhere=/srv/data\nType=tmpfs\n{INSTALL}"


def kill_switch(machine):
    """Kills electd-switch, which stays away until it is started by hand."""
    machine.write(f"{UNITS}/electd-switch.service.d/away.conf", "[Service]\nRestart=no\n")
    machine.run("sh", "-ec", "systemctl daemon-reload; systemctl kill -s KILL electd-switch", check=True)
    eventually("electd-switch is gone", lambda: not machine.is_active("electd-switch"), within=15)


@pytest.mark.case
@pytest.mark.ci
def no_way_to_root():
    """only the job's own commands run with an environment that its user can write, and none as root"""
    own = "User=daemon\nEnvironmentFile=/etc/app.env\nStandardOutput=append:/run/loaded\n"
    files = {
        # The dynamic loader then prints the user of each program.
        "/etc/app.env": "LD_SHOW_AUXV=1\n",
        "app.service": f"{ONESHOT}{own}ExecStart=/bin/true\nExecStop=/bin/true\n{INSTALL}",
    }
    with installed(files) as leader:
        runs_on(leader, "app.service")
        runs_on(transferred(leader), "app.service")
        users = re.findall(r"AT_EUID: +(\d+)", leader.run("cat", "/run/loaded").stdout)
        assert users == ["1", "1"], f"programs ran as the users {users}"


@pytest.mark.case
@pytest.mark.ci
def socket_owner_is_not_set_by_systemd():
    """the socket gets its owner without systemd, which would follow a link of the user electd as root"""
    leader = fleet.ready()
    assert not any(leader.show("electd.socket", "SocketUser", "SocketGroup").values()), "systemd sets the owner"
    prints(leader, "stat -c %U:%G:%a /run/electd/electd.sock", "electd:electd:660")


@pytest.mark.case
def failed_start_is_repeated():
    """a job whose directory is missing on the new leader is reported as failing, and starts when it appears"""
    everywhere("mkdir -p /srv/late")
    with installed({"late.service": ticks.unit("late", WANTED, service="WorkingDirectory=/srv/late\n")}) as leader:
        fleet.others(leader)[0].run("rmdir", "/srv/late", check=True)
        heir = transferred(leader)
        doctor_says(heir, "unit-not-running: late.service is restarting")
        heir.run("mkdir", "/srv/late", check=True)
        wait_until_ticking(heir, "late")


@pytest.mark.case
@pytest.mark.ci
def restart_behind_the_gate():
    """systemd restarts no service behind a closed gate, and the service starts when the gate opens again"""
    unit = ticks.unit("again", WANTED, service="Restart=always\nRestartSec=1ms\n")
    with installed({"again.service": unit}) as leader:
        wait_until_ticking(leader, "again")
        prints(leader, "cat /run/electd-switch/units", "again")
        # A leader with a closed gate hands over if electd-switch is away for four seconds.
        leader.run("electctl", "pause", "--for", "5min", check=True)
        kill_switch(leader)
        script = "rm /run/electd-switch/permitted; systemctl kill -s KILL again"
        leader.run("sh", "-ec", script, check=True)
        prints(leader, "systemctl show -p NRestarts again", "=1")
        time.sleep(0.5)
        assert leader.show("again", "MainPID") == {"MainPID": "0"}, "the service has started again"
        leader.run("systemctl", "start", "electd-switch", check=True)
        wait_until_ticking(leader, "again")


@pytest.mark.case
def guard_waits_for_systemd():
    """the guard stops the units when systemd answers again, although it hung at the end of the lease"""
    files = {
        "talk.socket": f"[Socket]\nListenStream=127.0.0.1:7001\nAccept=yes\n{INSTALL}",
        "talk@.service": ticks.unit("talk"),
        # A new guard would ask again anyway.
        "electd-guard.service.d/patient.conf": "[Service]\nWatchdogSec=0\n",
    }
    with installed(files) as leader:
        leader.run("systemctl", "restart", "electd-guard", check=True)
        prints(leader, "cat /run/electd-switch/units", "talk.socket")
        kill_switch(leader)
        os.kill(leader.pid(), signal.SIGSTOP)
        runs_on(cut_off(leader), "talk.socket", fleet.others(leader))
        os.kill(leader.pid(), signal.SIGCONT)
        eventually("the socket is closed", lambda: not leader.is_active("talk.socket"), within=15)


@pytest.mark.case
def restarted_promotion_is_killed():
    """the guard does not take a promotion for a demotion if it has started again without electd-switch"""
    start = f"ExecStart=/bin/sh -c '[ ! -e /run/slow ] || STOP=60 exec {TICKS} promoting'"
    with installed({"promote.service": f"{ONESHOT}{start}\nExecStop=/bin/true\n{INSTALL}"}) as leader:
        prints(leader, "cat /run/electd-switch/undo/*", "finished")
        kill_switch(leader)
        leader.run("sh", "-ec", "touch /run/slow; systemctl --no-block restart promote", check=True)
        wait_until_ticking(leader, "promoting")
        leader.run("rm", "/run/slow")
        cut_off(leader)
        assert leader.run("pgrep", "-f", "[t]icks.promoting").returncode == 1, "the promotion outlasts the lease"


@pytest.mark.case
def hidden_subgroup():
    """a job that has moved into a control group which only its user can list ends with the lease"""
    group = "/sys/fs/cgroup$(sed -n s/^0:://p /proc/self/cgroup)/main"
    files = {
        "/usr/local/bin/hide": f"set -e; mkdir {group}; echo 0 >{group}/cgroup.procs; trap '' TERM; exec sleep 7777",
        "hide.service": "[Service]\nUser=daemon\nDelegate=yes\nUMask=0077\nTimeoutStopSec=4\n"
        f"ExecStart=/bin/sh /usr/local/bin/hide\n{INSTALL}",
    }
    with installed(files) as leader:
        prints(leader, "pgrep -fxa 'sleep 7777'; cat /run/electd-switch/units", "7777\nelectd-leader.target\nhide")
        cut_off(leader)
        assert leader.run("pgrep", "-fx", "sleep 7777").returncode == 1, "the job outlasts the lease"


@pytest.mark.case
def upheld_unit_follows_the_leader():
    """a unit that the target upholds follows the leader"""
    files = {
        "electd-leader.target.d/more.conf": "[Unit]\nUpholds=upheld.service\n",
        "upheld.service": ticks.unit("upheld"),
        "work.service": ticks.unit("work", WANTED),
    }
    with installed(files) as leader:
        wait_until_ticking(leader, "upheld", "work")
        wait_until_ticking(transferred(leader), "upheld", "work")


@pytest.mark.case
def doctor_names_risky_units():
    """the doctor names a bound unit, a socket and an idle fence, none of which keeps the job from moving"""
    files = {
        "bound.service": "[Service]\nExecStart=sleep 999\n",
        "work.service": ticks.unit("work", WANTED, more="BindsTo=bound.service\nAfter=bound.service"),
        "work.socket": "[Socket]\nListenStream=127.0.0.1:7001\n[Install]\nWantedBy=sockets.target\n",
        "db.service": "[Service]\nExecStart=sleep 999\n",
    }
    # systemd refuses to start a socket whose service runs.
    files["work.socket"] = f"[Unit]\nConditionPathExists=/absent\n{files['work.socket']}"
    with installed(files, switch="Fence=db.service") as leader:
        wait_until_ticking(leader, "work")
        doctor_says(leader, "unit-outside: work.service needs bound.service")
        doctor_says(leader, "unit-trigger: work.socket")
        doctor_says(leader, "unit-bad-fence: Fence= never kills db.service")
        wait_until_ticking(transferred(leader), "work")


@pytest.mark.case
def instances_share_a_gate():
    """instances that use a mount of the leader cost one file and no further reload, and start on no follower"""
    files = {
        "srv-data.mount": MOUNT,
        "task@.service": "[Service]\nType=oneshot\nWorkingDirectory=/srv/data\nExecStart=sleep 0.3\n",
    }

    def reloads():
        return len(re.findall(r"(?m)^Reloading\.", leader.journal("_PID=1")))

    with installed(files) as leader:
        runs_on(leader, "srv-data.mount")
        leader.run("systemctl", "start", "task@0", check=True)
        prints(leader, "systemctl show -P DropInPaths task@1", "task@.service.d/zz-electd.conf")
        before = reloads()
        for number in range(5):
            leader.run("systemctl", "start", f"task@{number}", check=True)
        leader.run("sh", "-ec", "systemctl daemon-reload; systemctl restart electd-switch; sleep 1", check=True)
        gates = [gate.parent.name for gate in (leader.root / UNITS[1:]).glob("*/zz-electd.conf")]
        assert gates == ["task@.service.d"] and reloads() == before + 1, f"{gates}, {reloads() - before} reloads"
        transferred(leader)
        leader.run("systemctl", "start", "task@9", check=True)
        assert "Finished task@9" not in leader.journal("-u", "task@9"), "an instance has run on a follower"
    everywhere(f"""
        systemctl disable --now srv-data.mount
        rm {UNITS}/srv-data.mount {UNITS}/task@.service
        systemctl daemon-reload""")
    eventually("the gate is gone", lambda: not list((leader.root / UNITS[1:]).glob("*/zz-electd.conf")), within=15)


@pytest.mark.case
def special_instance_is_free():
    """an instance whose drop-in takes it off the mount of the leader runs on every host"""
    files = {
        "srv-data.mount": MOUNT,
        "task@.service": "[Service]\nWorkingDirectory=/srv/data\nExecStart=sleep 999\n",
        "task@local.service.d/own.conf": "[Service]\nWorkingDirectory=/\n",
    }
    with installed(files) as leader:
        everywhere("systemctl start task@local")
        runs_on(leader, "srv-data.mount")
        leader.run("systemctl", "start", "task@0", check=True)
        prints(leader, "systemctl show -P DropInPaths task@0", "zz-electd.conf")
        transferred(leader)
        everywhere("systemctl restart task@local; systemctl is-active task@local")


@pytest.mark.case
@pytest.mark.ci
def isolated():
    """`init 3` stops no unit of the leader or of a follower, and a leader in rescue mode hands over"""
    address = "electd-address@10.88.0.100-24"
    files = {
        "work.service": ticks.unit("work", WANTED, more="Requires=helper.service network-online.target"),
        "helper.service": "[Service]\nExecStart=sleep 999\n",
        "follow.service": "[Service]\nExecStart=sleep 999\n[Install]\nWantedBy=electd-follower.target\n",
        "electd-leader.target.d/address.conf": f"[Unit]\nWants={address}.service\n",
        # The machines have no console for the shell.
        "rescue.service.d/lab.conf": "[Service]\nExecStart=\nExecStart=sleep 999\nStandardInput=null\n",
    }

    def processes():
        return [m.run("systemctl", "show", "-P", "MainPID", "work", "follow", address).stdout for m in fleet.machines]

    with installed(files) as leader:
        wait_until_ticking(leader, "work")
        there_alone(leader)
        for machine in fleet.others(leader):
            prints(machine, "systemctl show -p SubState follow", "running")
        before = processes()
        everywhere("systemctl isolate multi-user.target")
        time.sleep(1)
        assert processes() == before, f"{before} became {processes()}"
        # On systemd 252, the fault depended on the order of a hash table.
        for _ in range(3):
            epoch = page(leader).epoch
            leader.run("systemctl", "isolate", "rescue.target", check=True)
            heir = fleet.agreed(fleet.others(leader), above=epoch)
            wait_until_ticking(heir, "work")
            eventually("the helper has stopped", lambda old=leader: not old.is_active("helper"), within=15)
            assert not leader.is_active("network-online.target"), "later units would not wait for the network"
            leader.run("systemctl", "isolate", "multi-user.target", check=True)
            leader = fleet.agreed()


@pytest.mark.case
def reboot_without_switch():
    """the guard outlasts any job at a shutdown, and kills it before the next leader starts its own"""
    files = {"slow.service": ticks.unit("slow", WANTED, more="DefaultDependencies=no", stop=15)}
    with installed(files) as leader:
        # Even a guard that is stopped would wait for the end of a short lease.
        leader.run("electctl", "set", "lease=6s", check=True)
        wait_until_ticking(leader, "slow")
        # A shutdown stops each unit that requires a mount.
        leader.run("systemd-mount", "-t", "tmpfs", "tmpfs", "/var/tmp", check=True)
        script = "systemctl mask --runtime electd electd-switch; systemctl kill -s KILL electd-switch electd"
        leader.run("sh", "-c", script)
        leader.reboot()
        wait_until_ticking(fleet.agreed(), "slow")


@pytest.mark.case
def interface_in_a_drop_in():
    """an address outside the host's networks moves if a drop-in names its interface"""
    unit = "electd-address@10.98.0.100-24.service"
    files = {
        "electd-address@.service.d/link.conf": "[Service]\nEnvironment=INTERFACE=eth0\n",
        "electd-leader.target.d/address.conf": f"[Unit]\nWants={unit}\n",
        "work.service": ticks.unit("work", WANTED),
    }
    with installed(files) as leader:
        there_alone(leader, address="10.98.0.100")
        assert leader.show(unit, "Slice") == {"Slice": "system.slice"}, "its slice has no weight"
        heir = transferred(leader)
        there_alone(heir, address="10.98.0.100")
        assert not status(heir).get("unready"), f"{status(heir)}"


@pytest.mark.case
def guard_of_a_second_cluster():
    """after a mistake in its configuration, a guard watches its own lease or none, but never that of another cluster"""
    leader = fleet.ready()
    leader.write("/root/web.conf", "[Cluster]\nNmae=web\n[Paths]\nRuntime=/run/web\n")
    leader.run("sh", "-ec", "mkdir -p /run/web-switch; cd /run/web-switch; touch units permitted", check=True)
    guard = ["timeout", "2", "electd-switch", "--guard", "--config"]
    leader.run(*guard, "/root/web.conf")
    assert leader.run("test", "-e", "/run/web-switch/permitted").returncode == 1, "its gate is open without a lease"
    leader.run("rm", "-r", "/run/web-switch", "/root/web.conf")
    assert leader.run(*guard, "/root/web.conf").returncode == 78, "it runs without knowing its cluster"
