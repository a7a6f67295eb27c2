# SPDX-License-Identifier: Apache-2.0
"""The recipe for unattended upgrades, with stand-ins for apt and systemd. Operations/upgrades.py uses the real ones."""

import re

import pytest

from harness import pages
from harness.electctl import alone, does
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.scripts import script
from harness.waiting import PATIENCE

HELD = 3
REFUSED = 5
# What the exit status of an ExecCondition= means to systemd.
RUN = 0
SKIP = 1
FAIL = 255


def run(host, text, stand_ins):
    """Runs a part of the recipe, in which these scripts replace programs, and returns its exit status."""
    programs = host.directory / "bin"
    programs.mkdir(exist_ok=True)
    for name, body in stand_ins.items():
        (programs / name).write_text(f"#!/bin/sh\n{body}\n")
        (programs / name).chmod(0o755)
    with script(host, f"PATH={programs}:$PATH\n{text}") as output:
        return output.process.wait(PATIENCE)


def begin_turn(host):
    """Runs the steps before the installation. A call of systemctl only creates the file `changed`."""
    unit = pages.example("electd-recipes.7", "# /etc/systemd/system/apt-daily-upgrade.service.d/")
    steps = re.findall(r"(?m)^ExecStartPre=(.*)", unit.replace("\\\n", " "))
    stand_ins = {"apt-get": "", "dpkg": "", "systemctl": f": >{host.directory}/changed"}
    return run(host, " && ".join(steps), stand_ins)


@pytest.mark.case
def the_recipe_installs_nothing_without_the_lock():
    """if the lock is refused, the turn ends before it has changed anything"""
    with alone(election=LONG_LEASE) as host:
        does(host, "set", "n1", "label=electd.forget-after=1h")
        assert begin_turn(host) == REFUSED
        assert not (host.directory / "changed").exists()


@pytest.mark.case
@pytest.mark.example("electd-recipes.7", "# /usr/local/sbin/upgrade-due")
def a_turn_needs_a_reason():
    """an upgrade or an unfinished turn is a reason, whatever else has failed; being unable to tell is a failure"""
    text = pages.example("electd-recipes.7", "# /usr/local/sbin/upgrade-due")
    with alone(election=LONG_LEASE) as host:
        for update, is_enabled, dry_run, expected in (
            ("true", "false", "echo No packages found", SKIP),
            ("true", "false", "exit 1", FAIL),
            ("true", "false", "echo will be upgraded", RUN),
            ("exit 100", "false", "echo will be upgraded; exit 1", RUN),
            ("exit 100", "true", "exit 1", RUN),
        ):
            stand_ins = {"apt-get": update, "systemctl": is_enabled, "unattended-upgrade": dry_run}
            assert run(host, text, stand_ins) == expected, stand_ins


@pytest.mark.case
@pytest.mark.slow
def a_turn_moves_the_leadership_away():
    """the leader hands over before it installs anything, and a repeated turn moves nothing"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        host = cluster.start()
        assert begin_turn(host) == 0
        successor = does(host, "leader")
        assert successor != host.name
        assert begin_turn(host) == 0
        assert does(host, "leader") == successor


@pytest.mark.case
def the_recipe_and_the_procedure_take_turns():
    """a host that is patched by hand and one that upgrades itself use the same lock"""
    [name] = re.findall(r"(?m)^electctl lock (\S+)", pages.read("electd-operations.7"))
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        assert begin_turn(cluster.others(leader)[0]) == 0
        does(leader, "lock", name, "--no-wait", status=HELD)
