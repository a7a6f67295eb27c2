# SPDX-License-Identifier: Apache-2.0
"""Calls the socket with two Varlink libraries from PyPI, against three daemons on loopback.

The programs are those in .build/debug, or in $ELECTD_PROGRAMS.
"""

import asyncio
import sys
import threading

import pytest
import varlink

from harness.hosts import LONG_LEASE, Cluster
from harness.lease_page import boottime
from harness.paths import PROGRAMS
from harness.waiting import PATIENCE, eventually

HAS_ASYNCVARLINK = sys.version_info >= (3, 11)
if HAS_ASYNCVARLINK:
    import asyncvarlink
    from asyncvarlink.serviceinterface import InterfaceNotFound, VarlinkServiceInterface

    from harness.typed_client import Electd, connected

needs_asyncvarlink = pytest.mark.skipif(not HAS_ASYNCVARLINK, reason="asyncvarlink needs Python 3.11")


@pytest.fixture(scope="module", autouse=True)
def shared_cluster():
    global cluster, leader
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        yield cluster


def opened(host, interface="io.electd"):
    """A connection of the library `varlink`, which asks the daemon for its methods."""
    return varlink.Client.new_with_address(f"unix:{host.socket}").open(interface)


def within(coroutine):
    return asyncio.run(asyncio.wait_for(coroutine, PATIENCE))


def error_of(call):
    """The name and the parameters of the error with which a call of the library `varlink` fails."""
    try:
        answer = call()
    except varlink.VarlinkError as error:
        return error.error(), error.parameters()
    raise AssertionError(f"no error, but {answer}")


def transfer(to):
    """Transfers the leadership. Repeats it while electctl exits with 5: that host is not up to date."""

    def look():
        code, text = leader.electctl("transfer", "--to", to.name)
        assert code in (0, 5), f"electctl transfer exits with {code}: {text}"
        return code == 0

    eventually(f"the transfer to {to.name}", look)


# The cases.


@pytest.mark.case
def asks_who_leads():
    """every host names the same leader, and only the leader says that it leads"""
    with opened(leader) as of_leader:
        answer = of_leader.GetLeader()
    assert answer["role"] == "leader", f"the leader's role is {answer['role']}"
    assert answer["leader"] == leader.name, f"it names {answer['leader']}"
    for other in cluster.others(leader):
        with opened(other) as connection:
            seen = connection.GetLeader()
        assert seen["role"] == "follower", f"{other.name} says {seen['role']}"
        same = ("leader", "epoch", "decree", "boot_id")
        assert all(seen[key] == answer[key] for key in same), f"{seen} is not {answer}"


@pytest.mark.case
@needs_asyncvarlink
def asks_who_leads_typed():
    """the answer has exactly the fields and types of the description"""

    async def ask():
        async with connected(leader) as protocol:
            return await protocol.make_proxy(Electd).GetLeader()

    answer = within(ask())
    assert answer["leader"] == leader.name, f"it names {answer['leader']}"
    assert answer["leader_address"] == leader.endpoint, f"at {answer['leader_address']}"
    assert answer["epoch"] == leader.page().epoch, "the page has another epoch"


@pytest.mark.case
@needs_asyncvarlink
def asks_for_everything():
    """the status has exactly the fields and types of the description"""

    async def ask():
        async with connected(leader) as protocol:
            return await protocol.make_proxy(Electd).GetStatus()

    status = within(ask())["status"]
    assert status.cluster == "test", f"the cluster is {status.cluster}"
    assert status.quorum.needed == 2 and status.quorum.voters == 3, f"{status.quorum}"
    names = [member.name for member in status.members]
    assert names == [host.name for host in cluster.hosts], f"the members are {names}"
    assert [m.name for m in status.members if m.leader] == [leader.name], "another one leads"


@pytest.mark.case
def waits_for_a_leader():
    """a wait for something that is true already ends at once"""
    with opened(leader) as connection:
        answer = connection.WaitLeader(kind="self", timeout_ms=10_000)
    assert answer["leader"] == leader.name, f"it is {answer['leader']}"


@pytest.mark.case
def waits_in_vain():
    """a wait in vain ends with the error TimedOut and a sentence"""
    with opened(leader) as connection:
        name, parameters = error_of(
            lambda: connection.WaitLeader(kind="host", host="nobody", timeout_ms=50)
        )
    assert name == "io.electd.TimedOut", f"the error is {name}"
    assert len(parameters["message"]) > 20, f"it says {parameters}"


@pytest.mark.case
def refuses_a_transfer_to_a_stranger():
    """a transfer to a host that is not a member is a typed error, and changes nothing"""
    epoch = leader.page().epoch
    with opened(leader) as connection:
        name, parameters = error_of(lambda: connection.Transfer(to="nobody", timeout_ms=5_000))
    assert name in ("io.electd.NotMember", "io.electd.Refused"), f"the error is {name}"
    assert "nobody" in parameters["message"], f"it says {parameters}"
    assert leader.page().epoch == epoch, "the epoch has changed"


@pytest.mark.case
@needs_asyncvarlink
def refuses_a_wrong_type():
    """a parameter of a wrong type is an error that names it"""

    async def ask():
        async with connected(leader) as protocol:
            # Both libraries check types themselves, so this calls a lower layer.
            call = asyncvarlink.VarlinkMethodCall("io.electd.WaitLeader", {"after_epoch": "seven"})
            reply, _ = await protocol.call(call)
            return reply

    reply = within(ask())
    assert reply.error == "org.varlink.service.InvalidParameter", f"the error is {reply.error}"
    assert reply.parameters == {"parameter": "after_epoch"}, f"it says {reply.parameters}"


@pytest.mark.case
def describes_itself():
    """GetInfo names the product and both interfaces"""
    with opened(leader, "org.varlink.service") as connection:
        info = connection.GetInfo()
    assert info["product"] == "electd", f"the product is {info['product']}"
    assert sorted(info["interfaces"]) == ["io.electd", "org.varlink.service"], (
        f"the interfaces are {info['interfaces']}"
    )


@pytest.mark.case
@needs_asyncvarlink
def describes_its_interface():
    """GetInterfaceDescription returns the text of the interface, and a typed error for an unknown one"""

    async def ask():
        async with connected(leader) as protocol:
            service = protocol.make_proxy(VarlinkServiceInterface)
            answer = await service.GetInterfaceDescription(interface="io.electd")
            try:
                await service.GetInterfaceDescription(interface="io.nobody")
            except InterfaceNotFound as error:
                return answer["description"], error.p_interface
            raise AssertionError("io.nobody is described")

    text, missing = within(ask())
    assert "interface io.electd\n" in text, "the text does not name the interface"
    assert "method WaitLeader(" in text, "the text has no WaitLeader"
    assert missing == "io.nobody", f"the error is about {missing}"


@pytest.mark.case
def streams_with_varlink():
    """a watcher gets a snapshot, and then every event of a transfer without a gap"""
    global leader
    follower = cluster.others(leader)[0]
    epoch = leader.page().epoch
    seen = []
    with opened(leader) as connection:
        for news in connection.Watch(_more=True):
            seen.append(news)
            if len(seen) == 1:
                transfer(to=follower)
            # A field that may be null may be left out as well.
            if news["status"].get("leader") == follower.name:
                break
            assert len(seen) < 50, "fifty events, and none names the next leader"
    leader = cluster.agreed(above=epoch)
    assert seen[0]["kind"] == "snapshot", f"the first is {seen[0]['kind']}"
    numbers = [news["seq"] for news in seen]
    assert numbers == list(range(numbers[0], numbers[0] + len(seen))), f"the numbers: {numbers}"
    assert leader is follower, f"{leader.name} leads"


@pytest.mark.case
@needs_asyncvarlink
def streams_with_asyncvarlink():
    """the same with types, from a host that takes no part in the transfer"""
    global leader
    taker, bystander = cluster.others(leader)
    epoch = leader.page().epoch

    async def watch():
        async with connected(bystander) as protocol:
            seen = []
            async for news in protocol.make_proxy(Electd).Watch():
                seen.append(news)
                if len(seen) == 1:
                    await asyncio.to_thread(transfer, to=taker)
                if news["status"].leader == taker.name:
                    return seen
                assert len(seen) < 50, "fifty events, and none names the next leader"

    seen = within(watch())
    leader = cluster.agreed(above=epoch)
    assert seen[0]["kind"] == "snapshot", f"the first is {seen[0]['kind']}"
    assert seen[-1]["status"].epoch == epoch + 1, f"the epoch is {seen[-1]['status'].epoch}"
    assert leader is taker, f"{leader.name} leads"


@pytest.mark.case
def holds_leadership():
    """a program that holds the leadership is asked to let go, and the leader stays until it hangs up"""
    global leader
    taker = cluster.others(leader)[0]
    epoch = leader.page().epoch
    words = []
    with opened(leader) as connection:
        for word in connection.Hold(_more=True):
            words.append(word["state"])
            if len(words) == 1:
                operator = threading.Thread(target=transfer, args=(taker,), daemon=True)
                operator.start()
            else:
                break
        assert words == ["held", "let_go"], f"it is told {words}"
        assert word["epoch"] == epoch, f"of epoch {word['epoch']}"
        # A hand-over that did not wait would end the renewals within a few heartbeats.
        renewed = leader.page().valid_until + 300_000_000
        eventually("the lease is renewed", lambda: leader.page().valid_until > renewed)
        page = leader.page()
        assert page.epoch == epoch and page.leads(boottime()), "the lease was not kept"
    leader = cluster.agreed(above=epoch)
    operator.join(PATIENCE)
    assert leader is taker and not operator.is_alive(), f"{leader.name} leads"
