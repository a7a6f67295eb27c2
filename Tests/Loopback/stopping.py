# SPDX-License-Identifier: Apache-2.0
"""`electctl ok-to-stop` lets a leader go only if its successor can run the job."""

import os

import pytest

from harness.readiness import Checked
from harness.socket_calls import status
from harness.switch_files import ADDRESS, all_say, attended, install
from harness.waiting import eventually

YES = 0
NO = 3
UNKNOWN = 4


def answers(host, code, reason):
    """On a busy machine a healthy host can miss a probe, so a wrong no is retried. A wrong yes is not."""

    def ask():
        actual, text = host.electctl("ok-to-stop")
        assert actual != YES or code == YES, text
        return actual == code and reason in text

    eventually(f"{host.name} answers '{reason}'", ask)


def wait_for_job(leader):
    eventually("the job runs", lambda: status(leader)["job"]["state"] == "running")


@pytest.mark.case
def an_unlisted_program():
    """without Program=, nothing shows whether a standby has the program"""
    with Checked("") as cluster:
        leader = cluster.start()
        cluster.run(leader, "exec sleep infinity")
        wait_for_job(leader)
        answers(leader, UNKNOWN, "add Program=")
        answers(cluster.others(leader)[0], YES, f"the job runs on {leader.name}")


@pytest.mark.case
@pytest.mark.slow
def a_listed_program():
    """with Program=, the leader is needed until the program waits on a standby"""
    with Checked("Program=run") as cluster:
        leader = cluster.start()
        standby = cluster.others(leader)[-1]
        cluster.run(leader, "exec sleep infinity")
        wait_for_job(leader)
        answers(leader, NO, f"{standby.name} is not ready")
        cluster.run(standby, "exec sleep infinity")
        answers(leader, YES, f"{standby.name} is ready")


@pytest.mark.case
@pytest.mark.slow
def a_preferred_standby_without_the_address():
    """the answer names the standby that really takes over: a complete one, even if another has a higher priority"""
    with attended() as (cluster, leader):
        lacking, complete = cluster.others(leader)
        switch = leader.runtime.with_name(f"{leader.runtime.name}-switch")
        switch.mkdir()
        (switch / "pid").write_text(f"{os.getpid()}\n")
        units = "".join(f"member {unit}\nrunning {unit}\n" for unit in (ADDRESS, "app.service"))
        (switch / "report.new").write_text(f"target electd-leader.target {leader.page().epoch}\n{units}")
        (switch / "report.new").rename(switch / "report")
        wait_for_job(leader)
        install(complete, ADDRESS, "app.service")
        install(lacking, "app.service")
        all_say([leader], "missing_units", [{"unit": ADDRESS, "hosts": [lacking.name]}])
        answers(leader, YES, f"{complete.name} is ready")

        assert leader.electctl("set", lacking.name, "priority=200")[0] == 0
        answers(leader, YES, f"{complete.name} is ready")
        install(leader, ADDRESS, "app.service")
        assert leader.electctl("transfer")[0] == 0
        all_say(cluster.hosts, "leader", complete.name)
