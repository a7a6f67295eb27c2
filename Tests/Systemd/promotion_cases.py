# SPDX-License-Identifier: Apache-2.0
"""Promotions without Fence=, whose demotion fails or is hard to observe."""

import time

import pytest

from harness.systemd.fleet import everywhere, fleet, page, status
from harness.systemd.lab import Machine
from harness.systemd.releases import install_previous_release
from harness.systemd.units import CONFIGURATION, INSTALL, ONESHOT, cut_off, findings, installed, prints, transferred
from harness.waiting import eventually

ROLE = "cat /run/db/role"


def database(part_of: str = "PartOf=db.service", more: str = "") -> dict[str, str]:
    """Like `pg_ctl promote`, the promotion fails on a primary. The demotion fails while /run/db/busy exists."""
    return {
        "db.service": "[Service]\nRuntimeDirectory=db\nExecStartPre=sh -c 'echo replica >/run/db/role'\n"
        "ExecStart=sleep infinity\nRestart=always\n[Install]\nWantedBy=multi-user.target\n",
        "db-primary.service": f"[Unit]\nAfter=db.service\n{part_of}\n{ONESHOT}"
        "ExecStart=sh -c 'grep -q replica /run/db/role && echo primary >/run/db/role'\n"
        f"ExecStop=sh -c '[ ! -e /run/db/busy ] && echo replica >/run/db/role'\n{more}\n{INSTALL}",
    }


def is_only_primary(machine: Machine) -> None:
    prints(machine, ROLE, "primary")
    for other in fleet.others(machine):
        assert "primary" not in other.run("cat", "/run/db/role").stdout, f"{other.name} is a primary too"
    prints(machine, "cat /run/electd-switch/undo/*", "finished")


@pytest.mark.case
@pytest.mark.ci
def fenced_by_default() -> None:
    """the service in PartOf= is killed if its demotion fails in a transfer, a stop of electd or a network outage"""
    with installed(database()) as first:
        is_only_primary(first)
        assert "unit-no-fence" not in findings(first)
        first.run("touch", "/run/db/busy", check=True)
        second = transferred(first)
        is_only_primary(second)
        epoch = page(second).epoch
        everywhere("touch /run/db/busy; systemctl stop electd", [second])
        third = fleet.agreed(fleet.others(second), above=epoch)
        is_only_primary(third)
        fleet.ready()
        third.run("touch", "/run/db/busy", check=True)
        is_only_primary(cut_off(third))


@pytest.mark.case
@pytest.mark.parametrize("setting", ["ExecStartPre", "ExecStart"])
def promotion_is_refused(setting: str) -> None:
    """a test in ExecStartPre= spares the replica; after one in ExecStart=, the fence gives that as its reason"""
    with installed(database(more=f"{setting}=test ! -e /run/db/lags")) as leader:
        is_only_primary(leader)
        fleet.others(leader)[0].run("touch", "/run/db/lags", check=True)
        replica = transferred(leader)
        prints(replica, "electctl job", "db-primary.service failed")
        process = replica.show("db", "MainPID")
        is_only_primary(transferred(replica))
        said = replica.journal("-u", "electd-switch")
        assert (replica.show("db", "MainPID") == process) == (setting == "ExecStartPre"), said
        assert ("the start of db-primary.service may have taken effect" in said) == (setting == "ExecStart"), said


@pytest.mark.case
def reload_during_a_demotion() -> None:
    """a healthy transfer kills nothing, even if a daemon-reload erases the status of the demotion"""
    with installed(database(more="ExecStopPost=systemctl daemon-reload")) as leader:
        is_only_primary(leader)
        process = leader.show("db", "MainPID")
        is_only_primary(transferred(leader))
        assert leader.show("db", "MainPID") == process, "the service was killed"


@pytest.mark.case
def unfenced_primary_stays() -> None:
    """without a fence, MoveAfter= does not move a primary that was not demoted; a reload applies Fence="""
    with installed(database(part_of=""), switch="MoveAfter=1s") as leader:
        is_only_primary(leader)
        assert "unit-no-fence" in findings(leader)
        leader.run("touch", "/run/db/busy", check=True)
        prints(leader, "electctl transfer 2>&1", "the stop command of db-primary.service failed")
        eventually("the leader wants to hand over", lambda: status(leader).get("unready") == [leader.name], within=15)
        time.sleep(5)
        assert [m for m in fleet.machines if "primary" in m.run("cat", "/run/db/role").stdout] == [leader]
        epoch = page(leader).epoch
        everywhere(f"echo Fence=db.service >>{CONFIGURATION}; systemctl reload electd")
        prints(leader, "cat /run/electd-switch/fence", "db.service")
        leader.run("electctl", "transfer")
        is_only_primary(fleet.agreed(above=epoch))


@pytest.mark.case
@pytest.mark.machines("bare")
def upgrade_keeps_a_promotion_fenced() -> None:
    """an upgrade restarts no promotion, and the new release fences one that the previous release has begun"""
    install_previous_release()
    with installed(database()) as leader:
        is_only_primary(leader)
        before = [leader.show(unit, "InvocationID") for unit in ("db", "db-primary")]
        for machine in [*fleet.others(leader), leader]:
            fleet.install(machine)
            machine.run("electctl", "wait-ready", "--timeout", "30s", check=True)
        assert [leader.show(unit, "InvocationID") for unit in ("db", "db-primary")] == before, "a unit was restarted"
        leader.run("touch", "/run/db/busy", check=True)
        heir = transferred(leader)
        is_only_primary(heir)
        process = heir.show("db", "MainPID")
        is_only_primary(transferred(heir))
        assert heir.show("db", "MainPID") == process, "the service was killed after a good demotion"
