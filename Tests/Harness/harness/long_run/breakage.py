# SPDX-License-Identifier: Apache-2.0
"""Ways in which `long_run.py` breaks a host for good. The cluster must keep the job running without that host."""

from harness.long_run.workload import LEADER_UNITS, SERVER, WEB
from harness.systemd.addresses import ADDRESS, UNIT
from harness.systemd.fleet import everywhere


def replace_program(machine, unit, program):
    machine.write(f"/etc/systemd/system/{unit}.service.d/broken.conf", f"[Service]\nExecStart=\nExecStart={program}\n")
    everywhere(f"systemctl daemon-reload; systemctl kill -s KILL {unit} || :", [machine])


def no_power(machine):
    machine.cut()


def no_cable(machine):
    machine.pull_out()


def no_daemon(machine):
    replace_program(machine, "electd", "/usr/sbin/absent")


def no_switch(machine):
    replace_program(machine, "electd-switch", "/usr/sbin/absent")


def job_cannot_start(machine):
    replace_program(machine, "web", "/usr/bin/absent")


def job_keeps_crashing(machine):
    replace_program(machine, "web", f"timeout -s KILL 2 perl {SERVER} {WEB} %H")


def no_interface(machine):
    machine.write(f"/etc/electd/address/{ADDRESS}-24.conf", "INTERFACE=absent\n")
    machine.run("systemctl", "restart", UNIT)


def no_job(machine):
    units = " ".join(LEADER_UNITS)
    everywhere(f"systemctl disable {units} {UNIT}; cd /etc/systemd/system; rm {units}", [machine])
    everywhere("systemctl daemon-reload", [machine])


WAYS = [no_power, no_cable, no_daemon, no_switch, job_cannot_start, job_keeps_crashing, no_interface, no_job]
# A host that is broken in one of these ways cannot release its locks.
UNREACHABLE = [no_power, no_cable, no_daemon]
