# SPDX-License-Identifier: Apache-2.0
"""A cluster with a database, a virtual IP and two programs. Each case continues where the previous one has ended."""

import contextlib
import shutil
import time

import pytest

from harness import pages
from harness.paths import ROOT
from harness.releases import previous_package
from harness.systemd.ansible import Controller
from harness.systemd.fleet import package
from harness.systemd.site_lab import LEASE, Site, broken, install_job, roles, shell, status
from harness.waiting import eventually

pytestmark = pytest.mark.timeout(1200)
PROGRAMS = {"relay": "electctl run --forever --as relay -- sleep infinity", "app": "python3 /opt/app.py"}
DATABASE = """[Service]
ExecStartPre=sleep 2
ExecStart=sleep infinity
ExecStop=sleep 1
[Install]
WantedBy=electd-leader.target
"""
# It notes each problem that the status of this host has.
WATCHER = """[Service]
ExecStart=sh -c 'while sleep 0.2; do grep -so "code.:.[a-z-]*" /run/electd/status.json >>/var/problems; done'
[Install]
WantedBy=multi-user.target
"""
# What the status says while a job moves, and while a host restarts.
ROUTINE = {"job-starting", "job-stopping"}
RESTARTING = {"no-leader", "no-quorum", "members-not-ready", "voter-down", "cluster-no-failover", "job-unknown"}


def install(machine, file):
    shutil.copy(file, machine.root / "root/electd.deb")
    shell(machine, "dpkg --install /root/electd.deb")


def wait_ready(machine):
    shell(machine, "electctl wait-ready --timeout 2min")


def start_programs(machine):
    unit = pages.example("electd-socket.7", "# /etc/systemd/system/app.service")
    shutil.copytree(ROOT / "Clients/Python/electd", machine.root / "opt/electd")
    machine.write("/opt/app.py", pages.example("electd-socket.7", "import electd\n\ndef work"))
    for name, line in PROGRAMS.items():
        machine.write(f"/etc/systemd/system/{name}.service", unit.replace("/usr/local/bin/app", line))
    shell(machine, f"useradd app && systemctl enable --now {' '.join(PROGRAMS)}")


@pytest.fixture(scope="module")
def site():
    """It begins with the previous release, and db1 leads."""
    with Site(3) as site:
        db1 = site.machines[0]
        for machine in site.machines:
            install(machine, previous_package())
            if machine is db1:
                shell(db1, f"electctl create prod-db && electctl set lease={LEASE}s")
            else:
                shell(machine, "electctl join", given=shell(db1, "electctl token"))
            install_job(machine)
            machine.write("/etc/systemd/system/db.service", DATABASE)
            machine.write("/etc/systemd/system/watcher.service", WATCHER)
            shell(machine, "touch /var/problems && systemctl enable db && systemctl enable --now watcher")
            start_programs(machine)
        eventually("all hosts vote", lambda: set(roles(db1).values()) == {"voter"}, within=120)
        eventually("a healthy cluster", lambda: not status(db1)["diagnosis"]["problems"], within=120)
        assert site.server() is db1
        yield site


@pytest.fixture(scope="module")
def ansible(site, tmp_path_factory):
    return Controller(site, tmp_path_factory.mktemp("controller"))


@contextlib.contextmanager
def healthy_day(site, title, moves, problems):
    """The leader changes only this often, even after MoveAfter= and a standby's minute have passed."""
    epoch = status(site.server())["epoch"]
    for machine in site.machines:
        shell(machine, ": >/var/problems")
    with site.watched(title, starts=moves, limit=LEASE):
        yield
        time.sleep(65)
    seen = {line.split('"')[-1] for machine in site.machines for line in shell(machine, "cat /var/problems").split()}
    print("with the problems", sorted(seen), end=" ")
    assert seen <= problems
    for machine in site.machines:
        assert (status(machine)["epoch"], status(machine)["diagnosis"]["problems"]) == (epoch + moves, [])


@pytest.mark.case
def upgrade_moves_nothing(site):
    with healthy_day(site, "upgrade", moves=0, problems=RESTARTING):
        for machine in reversed(site.machines):
            shell(machine, "electctl ok-to-stop --wait --timeout 1min")
            install(machine, package("electd"))
            wait_ready(machine)


@pytest.mark.case
def deployments_move_the_job_only_when_asked(site):
    """once as the manual says, and once in place"""
    leader = site.server()
    with healthy_day(site, "deploy", moves=1, problems=ROUTINE):
        for transfers in True, False:
            for machine in sorted(site.machines, key=lambda machine: machine is leader):
                if transfers and machine is leader:
                    shell(leader, "electctl transfer")
                shell(machine, f"systemctl restart {' '.join(PROGRAMS)}")
                wait_ready(machine)


@pytest.mark.case
def reboots_move_the_job_once(site, ansible):
    with healthy_day(site, "reboot all", moves=1, problems=ROUTINE | RESTARTING):
        ansible.run("reboot.yml")
    assert len(ansible.reboots) == 3


@pytest.mark.case
def reboots_stop_at_a_dead_program(site, ansible):
    """the boot is slow, so that the host already lacks the job when the playbook reads its status"""
    leader = site.server()
    first = next(machine for machine in site.machines if machine is not leader)
    slow = "[Service]\nExecStartPre=sleep 70\n"
    first.write("/etc/systemd/system/ssh.service.d/slow.conf", slow)
    ansible.reboots.clear()
    with broken(first, "app", "exit 1"):
        ansible.run("reboot.yml", fails_with=f"the job does not work on {first.name}")
        assert ansible.reboots == [first]
        assert f'without_job\\":[\\"{first.name}\\"]' in ansible.log
    assert site.server() is not first
