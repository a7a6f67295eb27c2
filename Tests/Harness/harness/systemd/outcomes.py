# SPDX-License-Identifier: Apache-2.0
"""Causes an event of outcomes.txt, and checks what becomes of the service."""

import contextlib
import time

from harness.lease_page import boottime
from harness.paths import ROOT
from harness.systemd import ticks
from harness.systemd.fleet import fleet, page
from harness.systemd.units import INSTALL, REPORT, TICKS, installed, prints, wait_until_ticking
from harness.waiting import eventually

MOVE_AFTER = 4
SIGNAL = "kill -{} $(systemctl show -P MainPID app)"
EVENTS = {
    "crash": SIGNAL.format("KILL"),
    # The job exits with 0 after SIGTERM. It dies of SIGHUP, which systemd also calls a success.
    "clean-exit": SIGNAL.format("TERM"),
    "signal": SIGNAL.format("HUP"),
    "stop": "systemctl stop app",
    "dependency-stop": f"systemctl stop db; sleep {MOVE_AFTER + 2}; ! systemctl is-active db && systemctl start db",
    "dependency-glitch": "touch /run/once; kill -KILL $(systemctl show -P MainPID db)",
    "dependency-failure": "touch /run/broken; kill -KILL $(systemctl show -P MainPID db)",
    "reload": "systemctl daemon-reload; systemctl daemon-reexec",
    "shutdown": "systemctl start slow; systemctl --no-block poweroff",
}
TYPES = {
    "simple": f"ExecStart={TICKS} app",
    "notify": f"NotifyAccess=all\nExecStart=sh -c 'systemd-notify --ready; exec {TICKS} app'",
    "forking": f"PIDFile=/run/app.pid\nExecStart=sh -c '{TICKS} app & echo $$! >/run/app.pid'",
    "oneshot": f"ExecStart={TICKS} app",
}
NEIGHBOURS = {
    "db.service": "[Service]\nExecStartPre=sh -c '! rm /run/once && test ! -e /run/broken'\nExecStart=sleep infinity\n"
    "Restart=on-failure\n[Install]\nWantedBy=multi-user.target\n",
    # It delays the stop of electd in a shutdown, but must not delay the failover.
    "slow.service": "[Unit]\nAfter=multi-user.target\n[Service]\nExecStart=sleep infinity\nExecStop=sleep 80\n",
}


def expected(case):
    for line in (ROOT / "Tests/Systemd/outcomes.txt").read_text().splitlines():
        *patterns, result = (word.split(",") for word in line.split())
        if line[0] != "#" and all(some == ["*"] or value in some for value, some in zip(case, patterns, strict=True)):
            return result
    raise LookupError(case)


def outcome(leader, since):
    now = boottime()
    time.sleep(0.5)
    for run in ticks.runs(fleet.machines, now):
        return "moves" if run.host != leader.name else "restarts" if run.begin > since else "continues"
    return "down"


def check_outcome(case, observer=contextlib.nullcontext):
    """`observer(leader)` is a context that lasts from the event until its result."""
    event, kind, restart, dependency = case
    rule = "" if restart == "unset" else f"Restart={restart}\n"
    unit = f"[Unit]\n{dependency}=db.service\nAfter=db.service\n[Service]\nType={kind}\n{TYPES[kind]}\n{rule}{INSTALL}"
    wanted = expected(case)
    with installed(NEIGHBOURS | {"app.service": unit}, switch=f"MoveAfter={MOVE_AFTER}s", waits=False) as leader:
        wait_until_ticking(leader, "app")
        # Until electd-switch has read the new unit, `job` speaks only of the old ones.
        prints(leader, REPORT, "member app.service")
        eventually("the job runs", lambda: leader.run("electctl", "job").returncode == 0, within=15)
        since, epoch = boottime(), page(leader).epoch
        with observer(leader):
            leader.run("sh", "-ec", EVENTS[event], check=True)
            if wanted != ["moves"]:
                time.sleep(MOVE_AFTER + 2)
            eventually(f"the job {wanted}", lambda: outcome(leader, since) in wanted, within=15)
        assert "moves" in wanted or page(leader).epoch == epoch, "the leader has changed"
