# SPDX-License-Identifier: Apache-2.0
"""The lists of the documents against what the programs say about themselves. Unit/DocumentTests has the other lists."""

import json
import re
import subprocess

import pytest

from harness import options, pages
from harness.electctl import does
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.waiting import eventually


@pytest.mark.case
def options_of_electctl():
    """electctl(1) has each command with its options, and no others"""
    page = pages.read("electctl.1")
    assert options.differences(f"{PROGRAMS}/electctl", page, unparsed=["--instance", "--all"]) == []


@pytest.mark.case
def examples_in_the_help():
    """an example in --help has one line, because a longer one would be a second copy of a script in the manual"""
    dump = subprocess.check_output([f"{PROGRAMS}/electctl", "--experimental-dump-help"])
    commands = json.loads(dump)["command"]["subcommands"]
    commands += [below for command in commands for below in command.get("subcommands", [])]
    texts = [command.get("discussion", "") for command in commands]
    examples = [example for text in texts for example in re.findall(r"Examples?:\n((?:  .*\n?)+)", text)]
    assert examples, "the help seems to have no example"
    assert [example for example in examples if len(example.splitlines()) > 1] == []


@pytest.mark.case
@pytest.mark.parametrize("name", ["electd", "electd-switch"])
def options_of_the_services(name, tmp_path):
    """the page of each service has its options, and no others"""
    (tmp_path / name).symlink_to(f"{PROGRAMS}/electd")
    assert options.differences(tmp_path / name, pages.read(f"{name}.8")) == []


@pytest.mark.case
def options_of_electsim():
    """the manual has the one command of electsim that operators need, and leaves the others to --help"""
    for_developers = ["run", "replay", "shrink", "scenario", "list"]
    assert options.differences(f"{PROGRAMS}/electsim", pages.read("electsim.1"), omitted=for_developers) == []


@pytest.mark.case
def differences_are_found():
    """an option or a command that is only in the page, or only in the program, is reported"""
    page = pages.read("electctl.1").replace("`--witness`::", "`--watcher`::").replace("=== token\n", "=== ticket\n")
    assert options.differences(f"{PROGRAMS}/electctl", page, unparsed=["--instance"]) == [
        "'join' does not have --watcher",
        "no command has --all",
        "the page lacks --witness of 'join'",
        "the page lacks the command token",
        "there is no command ticket",
    ]


@pytest.mark.case
def metrics_of_a_leader():
    """the guide to monitoring has each metric of a leader, and no others"""
    part = pages.read("monitoring").split("// begin metrics")[1].split("// end metrics")[0]
    listed = {name for term in re.findall(r"(?m)^(.*)::$", part) for name in re.findall(r"`(\w+)`", term)}
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        does(leader, "lock", "upgrade")
        eventually("a round trip is measured", lambda: "electd_peer_rtt_seconds" in does(leader, "metrics"))
        assert set(re.findall(r"(?m)^# TYPE electd_(\w+)", does(leader, "metrics"))) == listed
