# SPDX-License-Identifier: Apache-2.0
"""What runs on the hosts of the long run: a job with locks and a label, a timer, more locks, and readers."""

import os

from harness.long_run import application
from harness.systemd import ticks
from harness.systemd.addresses import UNIT
from harness.systemd.fleet import fleet
from harness.systemd.jobs import WANTED
from harness.systemd.lab import Machine

HAS_JOB = os.environ.get("JOB") != "0"

# The ports of the job's two servers.
WEB = 80
QUEUE = 81
# Seconds that the job needs to stop. That is more than a lease, so the job is killed when the lease runs out.
STOP = 3
# The default of MoveAfter=, in seconds.
MOVE_AFTER = 30

SERVER = "/usr/local/bin/server"
READER_LOG = "/var/log/leader"
# While these files exist, the web server cannot start, or cannot finish its stop.
NO_START = "/etc/web-cannot-start"
NO_STOP = "/etc/web-cannot-stop"

SERVER_SCRIPT = r"""
use IO::Socket::INET;
my ($port, $host) = @ARGV;
$SIG{PIPE} = 'IGNORE';
my $listener = IO::Socket::INET->new(LocalPort => $port, Listen => 99, ReuseAddr => 1) or die;
while (my $client = $listener->accept) { print $client $host }
"""

LEADER_UNITS = {
    # This unit takes no lock, because a lock would hide it if two leaders ran the unit at once.
    "ticking.service": ticks.unit("ticking", WANTED, stop=STOP),
    # This server holds a lock only while it starts and stops, so it must fail over without its former host.
    "web.service": f"""[Service]
Environment=LENGTH=0.3
ExecStartPre=test ! -e {NO_START}
ExecStartPre=electctl lock schema -- perl {ticks.PROGRAM} migration
ExecStart=perl {SERVER} {WEB} %H
ExecStopPost=sh -c 'while [ -e {NO_STOP} ]; do sleep 0.5; done'
ExecStopPost=-electctl lock schema -- electctl set %H label=stopped=${{INVOCATION_ID}}
[Install]
{WANTED}
""",
    # This server holds a lock all the time, so after a failover it waits until its former host is back.
    "queue.service": f"""[Service]
ExecStart=electctl lock queue -- perl {SERVER} {QUEUE} %H
[Install]
{WANTED}
""",
    "backup.service": f"""[Service]
Type=oneshot
Environment=LENGTH=2
ExecStart=electctl lock data -- perl {ticks.PROGRAM} backup
""",
    "backup.timer": f"""[Timer]
OnCalendar=*:*:0/6
AccuracySec=100ms
[Install]
{WANTED}
""",
}

# These run on every host. Nothing restarts them, so the run notices if electctl gives up even once.
HOST_UNITS = {
    "deploy.service": f"""[Unit]
After=electd.service
[Service]
Environment=LENGTH=0.5
ExecStart=sh -c 'while electctl lock data -- perl {ticks.PROGRAM} deploy; do sleep 4; done'
[Install]
WantedBy=multi-user.target
""",
    "reader.service": f"""[Service]
User=nobody
ExecStart=electctl leader --watch --print name,host
StandardOutput=append:{READER_LOG}
StandardError=journal
[Install]
WantedBy=multi-user.target
""",
}

if not HAS_JOB:
    # The readers still need a server, to test the leader's address.
    HOST_UNITS["web.service"] = f"""[Service]
ExecStart=perl {SERVER} {WEB} %H
[Install]
WantedBy=multi-user.target
"""

# The work in the log of `ticks` that only the leader may do, and the work under the lock `data`.
LEADER_WORK = ("ticking", "migration", "backup")
LOCKED_WORK = ("backup", "deploy")


def start(machine: Machine) -> None:
    """Installs and starts the units on a member."""
    units = LEADER_UNITS | HOST_UNITS if HAS_JOB else HOST_UNITS
    machine.write(ticks.PROGRAM, ticks.SCRIPT)
    machine.write(SERVER, SERVER_SCRIPT)
    for name, text in units.items():
        machine.write(f"/etc/systemd/system/{name}", text)
    enabled = [name for name, text in units.items() if "[Install]" in text]
    if HAS_JOB:
        enabled.append(UNIT)
    machine.run("systemctl", "enable", "--now", *enabled, check=True)
    application.start(machine)


def create_cluster() -> None:
    """Sets up all hosts with `create` and `join`, and keeps the settings that these commands choose."""
    for machine in fleet.machines:
        fleet.install(machine)
    first, *others = fleet.machines
    token = first.run("electctl", "create", "lab", check=True).stdout
    for machine in others:
        machine.run("electctl", "join", given=token, check=True)
    for machine in fleet.machines:
        start(machine)
