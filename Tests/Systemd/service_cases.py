# SPDX-License-Identifier: Apache-2.0
"""What all services have in common: one program file, readiness, and a watchdog that does no harm."""

import contextlib
import time
from subprocess import DEVNULL, PIPE, Popen

import pytest

from harness.machine import Disk
from harness.systemd.addresses import UNIT as ADDRESS
from harness.systemd.addresses import address, there_alone
from harness.systemd.fleet import everywhere, fleet, package, page
from harness.systemd.readiness import all_ready, reconfigure
from harness.waiting import eventually

NAMES = {
    "electd": "electd",
    "electd-switch": "electd-switch",
    "electd-guard": "electd-switch",
    "electd-check": "electctl",
    ADDRESS: "electctl",
}
CHECK = "[Ready]\nUnit=systemd-journald\n"
# Commands that an operator's drop-in may have. The shell does not use exec.
RELEASED = {
    "electd-check.service": "/bin/sh -c 'flock /run/check.lock /usr/bin/electctl check; exit'",
    "electd-address@.service": "/usr/bin/electctl hold-address --interface ${INTERFACE} %I",
}
SLOW_UMOUNT = "#!/usr/bin/perl\nsleep 4; exec '/usr/bin/umount.real', @ARGV;\n"
# Stands in front of the socket of systemd, and delays its answers.
SLOW_SOCKET = r"""
use IO::Socket::UNIX;
rename '/run/systemd/private', '/run/systemd/fast';
my $listener = IO::Socket::UNIX->new(Local => '/run/systemd/private', Listen => 9);
while (my $client = $listener->accept) {
    next if fork;
    my $manager = IO::Socket::UNIX->new('/run/systemd/fast');
    my ($from, $to, $delay) = fork() ? ($client, $manager, 0) : ($manager, $client, 0.3);
    while (sysread $from, my $bytes, 1 << 20) { select undef, undef, undef, $delay; syswrite $to, $bytes }
    shutdown $to, 2;
    exit;
}
"""


def main_process(machine, unit):
    return machine.show(unit, "MainPID")["MainPID"]


@contextlib.contextmanager
def all_services(lease):
    """Yields the leader with all five services, and the holders of the address."""
    fleet.ready().run("electctl", "set", f"lease={lease}", check=True)
    reconfigure(CHECK)
    with address() as found:
        yield found


def assert_watchdog_restarts(machine, unit):
    """Stops the processes of a service, and waits until its watchdog has had it restarted."""
    before = main_process(machine, unit)
    machine.run("systemctl", "kill", "-s", "STOP", unit, check=True)

    def look():
        return main_process(machine, unit) not in (before, "0") and machine.is_active(unit)

    eventually(f"{unit} is restarted", look)
    assert "Watchdog timeout" in machine.journal("-u", unit, "-n", "20"), f"{unit} has ended in another way"


@pytest.mark.case
def one_program_file():
    """all services run from one file, under their released names, and a check of a unit starts no process"""
    with all_services(fleet.lease) as (leader, _):
        files = set()
        for unit, name in NAMES.items():
            process = f"/proc/{main_process(leader, unit)}"
            assert leader.run("cat", f"{process}/comm").stdout.strip() == name, f"{unit} is not named {name}"
            files.add(leader.run("stat", "-Lc", "%i", f"{process}/exe", check=True).stdout)
        assert len(files) == 1, f"the services run from the files {files}"
        assert leader.run("pidof", "electd").stdout.split() == [main_process(leader, "electd")], "pidof finds more"
        # The page faults of all children that have ended.
        stat = leader.run("cat", f"/proc/{main_process(leader, 'electd-check')}/stat").stdout
        assert stat.split()[10] == "0", f"the checker has started a process: {stat}"


@pytest.mark.case
@pytest.mark.ci
def stopped_services_restart():
    """systemd restarts each service that hangs, and the address returns"""
    with all_services(fleet.lease) as (leader, _):
        lines = fleet.job_lines(leader)
        for unit in ("electd-check", "electd-guard", "electd-switch", ADDRESS):
            assert_watchdog_restarts(leader, unit)
        there_alone(leader)
        fleet.job_went_on(leader, lines)
        assert_watchdog_restarts(leader, "electd")
        there_alone(all_ready())


@pytest.mark.case
def stopped_http_restarts():
    """systemd restarts an electd-http that hangs, and its start fails if it cannot listen"""
    machine = fleet.ready()
    fleet.install(machine, package("electd-http", target="http deb"))
    assert_watchdog_restarts(machine, "electd-http")
    machine.write("/etc/default/electd-http", "ELECTD_HTTP_OPTIONS=--listen 10.88.0.222:7378\n")
    assert machine.run("systemctl", "restart", "electd-http").returncode != 0, "the start succeeds"


@pytest.mark.case
def released_command_lines():
    """with the released ExecStart= in a drop-in, checker and address start, feed the watchdog, and are restarted"""
    for machine in fleet.machines:
        for unit, line in RELEASED.items():
            machine.write(f"/etc/systemd/system/{unit}.d/old.conf", f"[Service]\nExecStart=\nExecStart={line}\n")
    everywhere("systemctl daemon-reload; systemctl restart electd-check")
    with all_services(fleet.lease) as (leader, _):
        units = ("electd-check", ADDRESS)
        before = [main_process(leader, unit) for unit in units]
        time.sleep(4)
        assert [main_process(leader, unit) for unit in units] == before, "a watchdog has expired"
        for unit in units:
            assert_watchdog_restarts(leader, unit)


@pytest.mark.case
def watchdogs_respect_the_silence():
    """if all services stand still for less than the promised silence, the watchdogs end neither job nor address"""
    with all_services("20s") as (leader, holders):
        time.sleep(3)
        epoch, lines, holder = page(leader).epoch, fleet.job_lines(leader), main_process(leader, ADDRESS)
        # The checker is also restarted with the daemon, so its process says nothing.
        timeouts = leader.journal("-u", "electd-check").count("Watchdog timeout")
        leader.run("systemctl", "kill", "-s", "STOP", *NAMES, check=True)
        # `electctl timing` promises more than 9 s, and each WatchdogSec= is shorter.
        time.sleep(9)
        leader.run("systemctl", "kill", "-s", "CONT", *NAMES)
        time.sleep(2)
        assert all_ready() is leader and page(leader).epoch == epoch, "the leader has changed"
        fleet.job_went_on(leader, lines)
        assert not holders.removals(leader) and main_process(leader, ADDRESS) == holder, "the address was dropped"
        assert leader.journal("-u", "electd-check").count("Watchdog timeout") == timeouts, "the checker was killed"


@pytest.mark.case
def announcements_continue():
    """a client that has learnt a wrong network card for the address is corrected, also long after a hand-over"""
    with address():
        time.sleep(6)
        entry, wrong = ["10.88.0.100", "dev", "eth0"], "02:00:00:00:00:09"
        fleet.client.run("ip", "neighbour", "replace", *entry, "lladdr", wrong, "nud", "stale", check=True)
        eventually("a new entry", lambda: wrong not in fleet.client.run("ip", "neighbour", "show", *entry).stdout)


@pytest.mark.case
def stuck_process_is_named():
    """if a job waits for a hung disk, a refused transfer and the doctor name its process, and the host leads on"""
    leader = reconfigure("[Node]\nHoldLimit=6s\n")
    with Disk(leader.directory / "hung") as disk:
        unit = "/etc/systemd/system/writer.service"
        text = "[Service]\nExecStart=sh -c 'while sleep 0.1; do touch /proc/$(cat /run/cwd)/cwd/file; done'\n"
        # The machine reaches the disk through the working directory of a process that has entered it.
        words = ["nsenter", "-t", str(leader.pid()), "-p", "-m", f"--wd={disk.path}", "sh", "-c"]
        with Popen([*words, "echo $$ >/run/cwd; exec cat"], stdin=PIPE, stderr=DEVNULL):
            leader.write(unit, f"{text}[Install]\nWantedBy=electd-leader.target\n")
            everywhere("systemctl enable --now writer", [leader])
            eventually("the job writes", (disk.path / "file").exists)
            with disk.hanging():
                time.sleep(2)
                said = leader.run("electctl", "transfer").stderr
                assert "(touch) waits in the kernel" in said and "power the host off" in said, said
                assert "unit-stuck" in leader.run("electctl", "doctor", "--json").stdout, "the doctor is silent"
                assert fleet.agreed() is leader, "another host leads"


@pytest.mark.case
def unmount_is_spared():
    """an unmount that is still at work when the lease ends is not killed"""
    leader = fleet.ready()
    epoch, unit = page(leader).epoch, "/etc/systemd/system/mnt.mount"
    slow = "mv /usr/bin/umount /usr/bin/umount.real; mv /root/umount /usr/bin/umount"
    leader.write("/root/umount", SLOW_UMOUNT, mode=0o755)
    leader.write(unit, "[Mount]\nWhat=none\nWhere=/mnt\nType=tmpfs\n[Install]\nWantedBy=electd-leader.target\n")
    everywhere(f"{slow}; systemctl enable --now mnt.mount", [leader])
    eventually("the mount is listed", lambda: "mnt.mount" in leader.run("cat", "/run/electd-switch/units").stdout)
    leader.pull_out()
    fleet.agreed(fleet.others(leader), above=epoch)
    eventually("the unmount", lambda: " /mnt " not in leader.run("cat", "/proc/1/mounts").stdout, within=15)


@pytest.mark.case
def slow_systemd():
    """the job starts on a host whose systemd takes a third of a second for each answer"""
    taker = fleet.others(fleet.ready())[0]
    lines = fleet.job_lines(taker)
    taker.write("/root/slow", SLOW_SOCKET)
    everywhere("systemd-run -q -u slow perl /root/slow; until [ -S /run/systemd/fast ]; do :; done; sleep 1", [taker])
    everywhere("systemctl restart electd-switch", [taker])
    fleet.transfer(taker)
    eventually("the job starts", lambda: fleet.job_lines(taker) != lines, within=120)
