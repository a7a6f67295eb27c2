# SPDX-License-Identifier: Apache-2.0
"""The recipe for unattended upgrades, with stand-ins for apt and systemd. Operations/upgrades.py uses the real ones."""

import re

import pytest

from harness import pages
from harness.electctl import alone, does
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS, ROOT
from harness.scripts import script
from harness.waiting import PATIENCE, eventually

EXAMPLES = ROOT / "Packaging/systemd/examples"
FAILED = 1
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
    # The script must not find a cluster to which the test machine itself belongs.
    recipe = re.sub("/var/lib/|/etc/", rf"{host.directory}\g<0>", (EXAMPLES / "upgrade-in-turn").read_text())
    for name, body in {"upgrade-in-turn": recipe, **stand_ins}.items():
        (programs / name).write_text(f"#!/bin/sh\n{body}\n")
        (programs / name).chmod(0o755)
    with script(host, f"PATH={programs}:$PATH\n{text}") as output:
        return output.process.wait(PATIENCE)


def begin_turn(host):
    """Runs the steps before the installation. A call of systemctl only creates the file `changed`."""
    steps = re.findall(r"(?m)^ExecStartPre=(?:/usr/local/sbin/)?(.*)", (EXAMPLES / "in-turn.conf").read_text())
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
def a_turn_needs_a_reason():
    """an upgrade or an unfinished turn is a reason, whatever else has failed; being unable to tell is a failure"""
    with alone(election=LONG_LEASE) as host:
        for update, is_enabled, dry_run, expected in (
            ("true", "echo static", "echo No packages found", SKIP),
            ("true", "echo static", "exit 1", FAIL),
            ("true", "echo static", "echo will be upgraded", RUN),
            ("exit 100", "echo static", "echo will be upgraded; exit 1", RUN),
            ("exit 100", "echo enabled", "exit 1", RUN),
        ):
            stand_ins = {"apt-get": update, "systemctl": is_enabled, "unattended-upgrade": dry_run}
            assert run(host, "upgrade-in-turn is-due", stand_ins) == expected, stand_ins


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
@pytest.mark.slow
def the_recipe_and_the_procedure_take_turns():
    """a host that is patched by hand and one that upgrades itself use the same lock"""
    [name] = re.findall(r"(?m)^electctl lock (\S+)", pages.read("electd-operations.7"))
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        assert begin_turn(cluster.others(leader)[0]) == 0
        does(leader, "lock", name, "--no-wait", status=HELD)


@pytest.mark.case
@pytest.mark.slow
def only_a_host_that_may_not_lead_skips_the_test():
    """a drained host keeps the lock, whereas one of priority 0 releases it without taking the leadership"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        host = cluster.others(leader)[0]
        does(host, "drain")
        does(host, "lock", "upgrade")
        assert run(host, "upgrade-in-turn finish", {}) == FAILED
        does(leader, "lock", "upgrade", "--no-wait", status=HELD)
        does(host, "set", host.name, "priority=0")
        does(host, "undrain")
        assert run(host, "upgrade-in-turn finish", {}) == 0
        eventually("the lock is free", lambda: "locks" not in leader.status())
        assert does(host, "leader") == leader.name


@pytest.mark.case
@pytest.mark.parametrize(
    ("files", "expected"),
    [
        (["var/lib/electd/identity"], FAILED),
        (["etc/electd/cluster.key"], FAILED),
        (["var/lib/electd/tombstone", "var/lib/electd@web/identity"], FAILED),
        (["var/lib/electd/tombstone", "var/lib/electd/identity", "etc/electd/cluster.key"], 0),
        (["var/lib/electd/identity.left.1", "etc/electd/cluster.key.left.1"], 0),
    ],
    ids=["stopped", "lost-disk", "other-cluster", "removed", "left"],
)
def only_a_former_member_goes_ahead_without_electd(files, expected):
    """if electctl fails, the files of the host decide whether it needs the lock"""
    with Cluster(PROGRAMS) as cluster:
        host = cluster.hosts[0]
        for name in files:
            (host.directory / name).parent.mkdir(parents=True, exist_ok=True)
            (host.directory / name).touch()
        assert run(host, "upgrade-in-turn lock", {"electctl": f"exit {FAILED}"}) == expected
