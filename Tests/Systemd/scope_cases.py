# SPDX-License-Identifier: Apache-2.0
"""A job whose main process moves itself into a scope, as that of a snap does."""

import pytest

from harness.systemd.units import (
    INSTALL,
    TICKS,
    cut_off,
    doctor_says,
    installed,
    prints,
    transferred,
    wait_until_ticking,
)

# systemd signals the main process, but neither its child nor the orphan.
NAMES = ("main", "child", "orphan")
WORK = f"setsid {TICKS} child & ({TICKS} orphan &); exec {TICKS} main"


def job(stop):
    launcher = "systemd-run --quiet --scope --collect --unit=snap.app"
    return {"app.service": f"[Service]\nEnvironment=STOP={stop}\nExecStart={launcher} sh -c '{WORK}'\n{INSTALL}"}


def wait_until_reported(leader):
    wait_until_ticking(leader, *NAMES)
    doctor_says(leader, "processes of app.service leave its control group (its main process has moved to snap.app")


def wait_until_child_known(leader):
    """A child with its own session outlives its parent unrecognised, unless a poll has seen it."""
    child = leader.run("pgrep", "-fx", f"{TICKS} child", check=True).stdout.strip()
    prints(leader, "cat /run/electd-switch/containers", f" {child}")


@pytest.mark.case
def own_scope_ends_in_a_hand_over():
    """the next leader starts only when the processes in the scope have ended"""
    with installed(job(stop=0)) as leader:
        wait_until_reported(leader)
        wait_until_child_known(leader)
        successor = transferred(leader)
        wait_until_ticking(successor, *NAMES)
        assert not leader.is_active("snap.app.scope"), "the scope has outlived the job"


@pytest.mark.ci
@pytest.mark.case
def own_scope_is_killed_without_its_guest():
    """the guard alone kills the job's processes in time, and spares another process that has joined their scope"""
    with installed(job(stop=10)) as leader:
        wait_until_reported(leader)
        guest = "echo 0 >/sys/fs/cgroup/system.slice/snap.app.scope/cgroup.procs && exec sleep 777"
        leader.run("systemd-run", "--collect", "sh", "-c", guest, check=True)
        prints(leader, "systemctl status snap.app.scope", "sleep 777")
        leader.run("systemctl", "kill", "--signal=STOP", "electd-switch", check=True)
        wait_until_ticking(cut_off(leader), *NAMES)
        leader.run("pgrep", "-fx", "sleep 777", check=True)


@pytest.mark.case
def large_scope_is_killed_in_time():
    """800 processes of an ordinary user run neither electd-switch nor the guard into its watchdog"""
    launcher = "systemd-run --quiet --scope --collect --uid=nobody --unit=many"
    files = {
        "/usr/local/bin/many": "trap '' TERM; for _ in $(seq 800); do sleep 999 & done; wait\n",
        "many.service": f"[Service]\nExecStart={launcher} sh /usr/local/bin/many\n{INSTALL}",
    }
    processes = ("systemctl", "show", "-P", "MainPID", "electd-switch", "electd-guard")
    with installed(files) as leader:
        before = leader.run(*processes).stdout
        prints(leader, "cut -d ' ' -f 3- /run/electd-switch/containers | wc -w", "801")
        cut_off(leader)
        prints(leader, "systemctl is-active many.scope", "inactive")
        assert leader.run(*processes).stdout == before, "electd-switch or the guard was restarted"
