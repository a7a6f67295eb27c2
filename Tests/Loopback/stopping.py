# SPDX-License-Identifier: Apache-2.0
"""`electctl ok-to-stop` lets a leader go only if its successor can run the job."""

import pytest
from hosts import eventually
from readiness import Checked, status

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
