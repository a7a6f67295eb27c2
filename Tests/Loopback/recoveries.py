# SPDX-License-Identifier: Apache-2.0
"""What follows `electctl recover`: old hosts return, the survivor is lost too, or the survivor was the witness."""

import time

import pytest

from harness.electctl import advised, does, findings
from harness.hosts import Host
from harness.setting_up import new_hosts, run, set_up, start
from harness.waiting import eventually

pytestmark = pytest.mark.slow

RECOVER = "recover --keep n1,n2,n3 --yes"
# How long a host remembers another cluster, with the lease of `create`.
MEMORY = 7


def create(hosts: list[Host], last_join: str = "join") -> None:
    token = set_up(hosts[0], "create prod").stdout
    set_up(hosts[1], "join", token)
    set_up(hosts[2], last_join, token)
    for host in hosts:
        eventually(f"{host.name} knows three voters", lambda host=host: host.status()["quorum"]["voters"] == 3)


def recover(survivor: Host, options: str = "") -> str:
    """Recovers and starts a host whose daemon has ended, and returns what the command has printed."""
    done = run(survivor, f"{RECOVER} {options}")
    start(survivor)
    does(survivor, "wait-leader")
    return done.stdout + done.stderr


def lose_all(hosts: list[Host]) -> None:
    for host in hosts:
        host.kill()


def give_way(*hosts: Host) -> None:
    for host in hosts:
        host.start()
    for host in hosts:
        assert host.ended() == 77, host.journal


def follow(host: Host, member: Host) -> None:
    run(host, "join --yes", run(member, "token").stdout)
    start(host)


def doctor(host: Host) -> str:
    return host.electctl("doctor", "--config", str(host.configuration))[1]


def roles(host: Host) -> list[str]:
    return [member["role"] for member in host.status()["members"]]


@pytest.mark.case
def split_brain_ends_when_the_old_hosts_give_way() -> None:
    """the survivor reports the old cluster only while it is heard, and then advises joining its hosts"""
    with new_hosts() as hosts:
        survivor, *old = hosts
        create(hosts)
        lose_all(hosts)
        recover(survivor)
        give_way(*old)
        assert "belongs to another cluster" in survivor.journal
        eventually("the report ends", lambda: "in_other_cluster" not in survivor.status(), within=3 * MEMORY)
        said = survivor.electctl("status")[1]
        assert "was away" not in said, said
        assert "split brain" not in said and advised(said) == ["token", "join"], said
        assert "cluster-split" not in findings(survivor)
        assert "if n2 has not joined since the recovery" in doctor(survivor)
        assert "given way to the recovery on n1" in doctor(old[0])


@pytest.mark.case
@pytest.mark.long
@pytest.mark.parametrize("kept", ["n1,n2,n3", "n3"])
def split_brain_is_reported_while_it_lasts(kept: str) -> None:
    """after a mistaken recovery, the old leader keeps reporting it, even if the survivor has not kept that host"""
    with new_hosts() as hosts:
        leader, _, survivor = hosts
        create(hosts)
        survivor.kill()
        run(survivor, f"recover --keep {kept} --yes")
        start(survivor)
        reporters = [leader, survivor] if leader.name in kept else [leader]
        eventually("the report begins", lambda: all("in_other_cluster" in host.status() for host in reporters))
        assert all("cluster-split" in findings(host) for host in reporters)
        for _ in range(3 * MEMORY):
            time.sleep(1)
            assert all("in_other_cluster" in host.status() for host in reporters)


@pytest.mark.case
def survivor_is_lost_too() -> None:
    """a host that has given way is recovered above the survivor's epoch, even if that is ahead of the clock"""
    with new_hosts() as hosts:
        first, second, third = hosts
        create(hosts)
        lose_all(hosts)
        recover(first, f"--above {2**52}")
        give_way(second, third)
        epoch = first.status()["epoch"]
        first.kill()

        assert "tombstone" not in second.journal and "is lost too" in second.journal
        assert "Keep n1 off" in recover(second)
        assert second.status()["epoch"] > epoch
        follow(third, second)
        eventually("n3 is back", lambda: third.status()["epoch"] == second.status()["epoch"])


@pytest.mark.case
def host_joins_right_after_giving_way() -> None:
    """while the survivor still remembers a host's old identity, nobody claims that the name is in use"""
    with new_hosts() as hosts:
        survivor, second, _ = hosts
        create(hosts)
        does(survivor, "set", "down-after=5m")
        lose_all(hosts)
        recover(survivor)
        give_way(second)
        follow(second, survivor)
        views = [lambda: survivor.journal, lambda: second.journal, lambda: second.electctl("status")[1]]
        for view in views:
            eventually("the advice is to wait", lambda view=view: "keep the old one stopped and wait" in view())
            assert "is in use" not in view(), view()


@pytest.mark.case
def witness_is_recovered() -> None:
    """the first server that joins leads without a further command, and the witness is a witness again"""
    with new_hosts() as hosts:
        first, second, witness = hosts
        create(hosts, "join --witness")
        lose_all(hosts)
        assert "leads only until" in recover(witness)
        said = witness.electctl("status")[1]
        assert said.startswith("no job runs") and advised(said) == ["token", "join"], said
        assert "job-absent" in findings(witness) and "no job runs" in witness.journal
        assert advised(witness.electctl("job")[1]) == ["token", "join"]
        follow(first, witness)
        eventually("the roles are back", lambda: roles(witness) == ["voter", "observer", "witness"])
        eventually("the server leads", lambda: first.status()["role"] == "leader")
        token = run(witness, "token").stdout
        run(second, "join --yes", token)
        start(second)
        waited = run(second, "join", token).stderr
        assert "electctl replace" not in waited, waited
        eventually("both servers vote", lambda: roles(first) == ["voter", "voter", "witness"])
        for server in (first, second):
            assert "electctl replace" not in server.journal and "may be missing" not in server.journal, server.journal
