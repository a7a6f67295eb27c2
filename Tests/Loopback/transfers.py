# SPDX-License-Identifier: Apache-2.0
"""The successor that `electctl transfer` chooses, and the pause of automatic moves."""

import json

import pytest

from harness.electctl import alone, does
from harness.hosts import LONG_LEASE
from harness.switch_files import all_say, attended, install
from harness.waiting import eventually


@pytest.mark.case
@pytest.mark.slow
def whole_job_goes_before_priority():
    """a transfer prefers the host with all units, and otherwise says what the successor lacks"""
    with attended() as (cluster, leader):
        partial, complete = cluster.others(leader)
        for host in leader, complete:
            install(host, "app.service", "report.timer")
        install(partial, "report.timer")
        all_say(cluster.hosts, "missing_units", [{"unit": "app.service", "hosts": [partial.name]}])
        assert leader.electctl("set", partial.name, "priority=200")[0] == 0

        code, said = leader.electctl("transfer", "--wait")
        assert code == 0 and f"{complete.name} leads now" in said and "lacks" not in said, said

        eventually("the former leader is drained", lambda: leader.electctl("drain", leader.name)[0] == 0)
        code, said = leader.electctl("transfer", "--wait")
        assert code == 0 and f"{partial.name} lacks app.service" in said, said


@pytest.mark.case
@pytest.mark.slow
def named_host_lacks_the_job() -> None:
    """`transfer --to` refuses a host without the job, unless jobs are off"""
    with attended() as (cluster, leader):
        lacking, standby = cluster.others(leader)
        for host in leader, standby:
            install(host, "app.service")
        all_say(cluster.hosts, "without_job", [lacking.name])
        code, said = leader.electctl("transfer", "--to", lacking.name)
        assert code == 5 and f"the job would stay down on {lacking.name}" in said, said
        does(leader, "set", "jobs=off")
        does(leader, "transfer", "--to", lacking.name, "--wait")


@pytest.mark.case
def a_pause_lasts_until_resume():
    """the daemon reports the time that is left of a pause, and none after `resume`"""
    with alone(election=LONG_LEASE) as host:
        does(host, "pause", "10min")
        assert 0 < json.loads(does(host, "members", "--json"))["pause_left_ms"] <= 600_000
        does(host, "resume")
        assert json.loads(does(host, "members", "--json"))["pause_left_ms"] is None
