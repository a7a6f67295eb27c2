# SPDX-License-Identifier: Apache-2.0
"""The recipe for unattended upgrades, with stand-ins for apt and systemd. Operations/upgrades.py uses the real ones."""

import os
import re
import signal

import pytest

from harness import pages
from harness.electctl import alone, does
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.scripts import script
from harness.socket_calls import status
from harness.waiting import PATIENCE, eventually

HELD = 3


@pytest.fixture
def host():
    """The only host of its cluster, so `ok-to-stop --wait` never returns."""
    with alone(election=LONG_LEASE) as leader:
        yield leader


def on(host, text):
    """Runs a part of the recipe, with the files of this host."""
    return script(host, re.sub("/var/lib/|/run/", f"{host.directory}/", text))


def upgrade(host, dry_run="echo will be upgraded", installation="true"):
    """Runs the script. The stand-ins note their calls."""
    programs = host.directory / "bin"
    programs.mkdir(exist_ok=True)
    upgrader = f"if [ $# = 0 ]; then {installation}; else {dry_run}; fi"
    for name, body in (("apt-get", ""), ("systemctl", ""), ("unattended-upgrade", upgrader)):
        (programs / name).write_text(f'#!/bin/sh\necho {name} "$@" >>{host.directory}/calls\n{body}\n')
        (programs / name).chmod(0o755)
    text = pages.example("electd-recipes.7", "# /usr/local/sbin/upgrade-in-turn")
    return on(host, f"exec 2>&1\nPATH={programs}:$PATH\n{text}")


def status_of_upgrade(host, **stand_ins):
    with upgrade(host, **stand_ins) as output:
        return output.process.wait(PATIENCE)


def calls(host):
    return (host.directory / "calls").read_text().splitlines()


def verify(host):
    """Does what systemd does for upgrade-verify.service, and returns whether all of it has succeeded."""
    unit = pages.example("electd-recipes.7", "# /etc/systemd/system/upgrade-verify.service")
    steps = [f"test -e {path}" for path in re.findall(r"(?m)^ConditionPathExists=(.*)", unit)]
    steps += re.findall(r"(?m)^ExecStart=(.*)", unit.replace("%H", host.name))
    with on(host, " && ".join(steps)) as output:
        return output.process.wait(2 * PATIENCE) == 0


def holders(host):
    return [claim["host"] for claim in status(host).get("locks", [])]


def waits_to_stop(output):
    eventually("ok-to-stop waits", lambda: any("waiting until this host may be" in line for line in output.lines))


@pytest.mark.case
@pytest.mark.example("electd-recipes.7", "# /usr/local/sbin/upgrade-in-turn")
def the_recipe_installs_nothing_without_the_lock(host):
    """the script for unattended upgrades stops if the lock is refused, also when it is run by hand"""
    does(host, "set", "n1", "label=electd.forget-after=1h")
    assert status_of_upgrade(host) == 5
    assert calls(host) == ["apt-get update", "unattended-upgrade --dry-run -v"]


@pytest.mark.case
def a_failed_dry_run_fails_the_recipe(host):
    """having nothing to upgrade is a success, but being unable to tell is a failure; neither takes the lock"""
    assert status_of_upgrade(host, dry_run="echo No packages found") == 0
    assert status_of_upgrade(host, dry_run="exit 1") == 1
    assert holders(host) == []


@pytest.mark.case
@pytest.mark.slow
def a_failed_upgrade_is_not_repeated_before_its_verification():
    """the next night's run ends at once, because the operator's verification would release the lock under it"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        host = cluster.start()
        assert status_of_upgrade(host, installation="exit 1") == 1
        first_night = calls(host)
        assert first_night[2:] == ["systemctl stop electd", "unattended-upgrade", "systemctl start electd"]
        assert status_of_upgrade(host) == 1
        assert calls(host) == first_night and holders(host) == [host.name]
        assert verify(host) and holders(host) == []
        assert status_of_upgrade(host) == 0
        assert calls(host)[-1] == "systemctl start electd upgrade-verify"


@pytest.mark.case
def only_a_dead_script_loses_its_lock(host):
    """upgrade-verify leaves the lock to a script that waits in ok-to-stop, and releases it after a reboot"""
    with upgrade(host) as output:
        waits_to_stop(output)
        assert not verify(host) and holders(host) == [host.name]
        os.killpg(output.process.pid, signal.SIGKILL)
        output.reader.join()
    assert verify(host) and holders(host) == []
    assert "systemctl stop electd" not in calls(host)


@pytest.mark.case
def the_recipe_and_the_procedure_take_turns():
    """a host that is patched by hand and one that upgrades itself use the same lock"""
    [name] = re.findall(r"(?m)^electctl lock (\S+)", pages.read("electd-operations.7"))
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        assert status_of_upgrade(cluster.others(leader)[0]) == 0
        does(leader, "lock", name, "--no-wait", status=HELD)
