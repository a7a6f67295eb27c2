# SPDX-License-Identifier: Apache-2.0
"""electd-address@.service: an address that follows the leader and is never on two hosts."""

import contextlib
import statistics
import time

import pytest

from harness.systemd.addresses import ADDRESS, UNIT, address, has, there_alone
from harness.systemd.fleet import fleet, page
from harness.systemd.network_watch import Answers
from harness.waiting import eventually

UNIT_V6 = "electd-address@fd88::100-64.service"

# A job of the leader that needs the address from its start to its end.
USER = f"""[Service]
ExecStartPre=/bin/sh -c 'ip -o addr show | grep -F " {ADDRESS}/"'
ExecStart=/bin/sleep infinity
ExecStopPost=/bin/sh -c 'ip -o addr show | grep -F " {ADDRESS}/" || touch /var/log/too-late'

[Install]
WantedBy=electd-leader.target
"""


def client_asks(address):
    """The answers that the fourth machine gets from an address."""
    return Answers(fleet.client, address)


def hand_over(heir):
    """Transfers leadership, and waits until the address has followed."""
    fleet.transfer(heir)
    there_alone(heir)


@pytest.mark.case
@pytest.mark.ci
def address_follows_the_leader():
    """an address that is enabled on each host is only on the leader, and clients reach it by IPv4 and IPv6"""
    with address(UNIT, UNIT_V6) as (leader, _):
        for wanted in (ADDRESS, "fd88::100"):
            with client_asks(wanted) as answers:
                eventually(f"the client reaches {wanted}", answers.times)
                spans = []
                for heir in [*fleet.others(leader), leader]:
                    since = time.time()
                    hand_over(heir)
                    there_alone(heir, address=wanted)
                    time.sleep(0.5)
                    spans.append(answers.longest_silence(since))
                shown = ", ".join(f"{1000 * span:.0f}" for span in spans)
                print(f"  {wanted}: no answer for {shown} ms in the hand-overs")
                assert statistics.median(spans) < 3, f"{wanted}: no answer for {spans} s"


@pytest.mark.case
def address_frames_the_job():
    """the leader has the address before its other units start, and until they have ended"""
    leader = fleet.ready()
    for machine in fleet.machines:
        machine.write("/etc/systemd/system/uses-address.service", USER)
    try:
        with address(UNIT, "uses-address.service") as (leader, _):
            for heir in [*fleet.others(leader), leader]:
                hand_over(heir)
                eventually("the job runs", lambda: heir.is_active("uses-address.service"))
                starts = heir.show("uses-address.service", "NRestarts")
                assert starts == {"NRestarts": "0"}, f"the job began without the address: {starts}"
            for machine in fleet.machines:
                late = (machine.root / "var/log/too-late").exists()
                assert not late, f"{machine.name} lost the address before the job ended"
    finally:
        for machine in fleet.machines:
            machine.run("rm", "-f", "/etc/systemd/system/uses-address.service", "/var/log/too-late")
            machine.run("systemctl", "daemon-reload")


@pytest.mark.case
def address_after_a_power_cut():
    """after a power cut of the leader, the next leader answers clients at the address"""
    with address() as (leader, holders), client_asks(ADDRESS) as answers:
        eventually("the client gets answers", answers.times)
        epoch, since = page(leader).epoch, time.time()
        leader.cut()
        holders.lost(leader)
        others = fleet.others(leader)
        there_alone(fleet.agreed(others, above=epoch), others)
        eventually("the client gets answers again", lambda: answers.times()[-1] > since + 0.3)
        time.sleep(0.5)
        print(f"  no answer for {answers.longest_silence(since):.2f} s")
        leader.boot()
        fleet.ready()
        holders.follow(leader)


@pytest.mark.case
@pytest.mark.ci
def address_of_a_leader_that_is_cut_off():
    """a disconnected leader removes the address before the next leader gets it"""
    with address() as (leader, _), client_asks(ADDRESS) as answers:
        eventually("the client gets answers", answers.times)
        epoch, since = page(leader).epoch, time.time()
        leader.pull_out()
        heir = fleet.agreed(fleet.others(leader), above=epoch)
        there_alone(heir)
        eventually("the client gets answers again", lambda: answers.times()[-1] > since + 0.3)
        time.sleep(0.5)
        print(f"  no answer for {answers.longest_silence(since):.2f} s")
        leader.plug_in()
        fleet.agreed()


@pytest.mark.case
def address_of_a_killed_process():
    """the address does not stay on the host when the process that holds it is killed, stopped or crashes"""
    with address() as (leader, holders):
        for signal in ("KILL", "SEGV"):
            before, removals = int(leader.show(UNIT, "NRestarts")["NRestarts"]), holders.removals(leader)
            # Without --kill-whom=main, the signal would also reach the process that removes the address.
            leader.run("systemctl", "kill", "--kill-whom=main", "-s", signal, UNIT, check=True)
            removed = lambda: holders.removals(leader) > removals
            eventually(f"the address is removed after SIG{signal}", removed, within=5)
            eventually("the address is back", lambda: has(leader), within=5)
            restarts = int(leader.show(UNIT, "NRestarts")["NRestarts"])
            assert restarts == before + 1, f"{restarts - before} restarts"
        # If the process is only stopped, the kernel removes the address.
        leader.run("systemctl", "kill", "-s", "STOP", UNIT, check=True)
        eventually("the kernel removes the address", lambda: not has(leader), within=4)
        leader.run("systemctl", "kill", "-s", "CONT", UNIT, check=True)
        there_alone(leader)
        # The same on a disconnected leader: the address is removed before the next leader gets it.
        epoch = page(leader).epoch
        leader.run("systemctl", "kill", "-s", "STOP", UNIT, check=True)
        leader.pull_out()
        there_alone(fleet.agreed(fleet.others(leader), above=epoch))
        leader.plug_in()
        fleet.agreed()


@pytest.mark.case
def address_that_is_removed():
    """the leader adds the address again when a network manager has removed it or reset the interface"""
    with address() as (leader, _), client_asks(ADDRESS) as answers:
        eventually("the client gets answers", answers.times)
        since = time.time()
        leader.run("ip", "addr", "del", f"{ADDRESS}/32", "dev", "eth0", check=True)
        there_alone(leader)
        # This command fails, because the address comes back while it runs.
        leader.run("ip", "addr", "flush", "dev", "eth0", "scope", "global")
        leader.run("ip", "addr", "add", f"{leader.address}/24", "dev", "eth0", check=True)
        there_alone(leader)
        time.sleep(0.3)
        silence = answers.longest_silence(since)
        print(f"  no answer for {1000 * silence:.0f} ms")
        assert silence < 1, f"no answer for {silence:.2f} s"
        fleet.agreed()


@pytest.mark.case
def address_without_an_interface():
    """an address with no interface or two in its network needs INTERFACE=, and the error says so"""
    leader = fleet.ready()
    unit, file = "electd-address@10.99.0.1-24.service", "/etc/electd/address/10.99.0.1-24.conf"
    try:
        for words, said in (
            (None, "no network interface of this host is in the network of 10.99.0.1"),
            (("link", "add", "one", "type", "bridge"), None),
            (("link", "add", "two", "type", "bridge"), None),
            (("addr", "add", "10.99.0.2/24", "dev", "one"), None),
            (("addr", "add", "10.99.0.3/24", "dev", "two"), "one and two are all in the network"),
        ):
            if words:
                leader.run("ip", *words, check=True)
            if said:
                started = leader.run("systemctl", "start", unit)
                assert started.returncode != 0, "the unit starts without INTERFACE="
                found = leader.journal("-u", unit)
                assert said in found and f"INTERFACE= in {file}" in found, f"the journal says {found}"
                leader.run("systemctl", "stop", unit)
        leader.write(file, "INTERFACE=two\n")
        leader.run("systemctl", "start", unit, check=True)
        shown = leader.run("ip", "-o", "addr", "show", "dev", "two").stdout
        assert " 10.99.0.1/32 " in shown, f"two has {shown}"
    finally:
        leader.run("systemctl", "stop", unit)
        leader.run("rm", "-rf", "/etc/electd/address")
        for name in ("one", "two"):
            leader.run("ip", "link", "del", name)


# Comparison with keepalived: `Tests/Systemd/run.sh -m long`.

VRRP = """global_defs {{
    vrrp_garp_master_refresh 0
}}
vrrp_instance one {{
    interface eth0
    virtual_router_id 1
    state BACKUP
    priority {priority}
    advert_int 1
    virtual_ipaddress {{ 10.88.0.101 }}
}}
vrrp_instance tenth {{
    interface eth0
    version 3
    virtual_router_id 2
    state BACKUP
    priority {priority}
    advert_int 0.1
    virtual_ipaddress {{ 10.88.0.102 }}
}}
"""
COMPARED = {
    "electd, Lease=500ms": ADDRESS,
    "keepalived, advert_int 1": "10.88.0.101",
    "keepalived, advert_int 0.1": "10.88.0.102",
}


@pytest.mark.case
@pytest.mark.long
@pytest.mark.timeout(0)
@pytest.mark.services(lab="keepalived")
def beside_keepalived():
    """the floating addresses of electd and keepalived move in the same faults, and the gaps are printed"""
    spans = {}
    with address() as (leader, holders):
        leader.run("electctl", "set", "lease=500ms", "heartbeat=100ms", check=True)
        for event in ("hand-over", "power cut", "cable cut") * 3:
            leader = fleet.ready()
            for machine in fleet.machines:
                priority = 200 if machine is leader else 100 - fleet.machines.index(machine)
                machine.write("/etc/keepalived/keepalived.conf", VRRP.format(priority=priority))
                machine.run("systemctl", "restart", "keepalived", check=True)
            for wanted in COMPARED.values():
                there_alone(leader, address=wanted)
            with contextlib.ExitStack() as stack:
                asked = {
                    name: stack.enter_context(client_asks(wanted))
                    for name, wanted in COMPARED.items()
                }
                for name, answers in asked.items():
                    eventually(f"{name} answers", answers.times)
                since = time.time()
                if event == "hand-over":
                    leader.run("systemctl", "--no-block", "stop", "keepalived", check=True)
                    leader.run("electctl", "transfer", check=True)
                elif event == "power cut":
                    leader.cut()
                    holders.lost(leader)
                else:
                    leader.pull_out()
                others = fleet.others(leader)
                for name, wanted in COMPARED.items():
                    eventually(f"{name} moves", lambda: any(has(m, wanted) for m in others))
                time.sleep(1)
                for name, answers in asked.items():
                    spans.setdefault((event, name), []).append(answers.longest_silence(since))
            if event == "power cut":
                leader.boot()
                holders.follow(leader)
        usual = [f"lease={fleet.lease}", "heartbeat=100ms"]
        fleet.ready().run("electctl", "set", *usual, check=True)
    for (event, name), found in spans.items():
        shown = ", ".join(f"{span:.2f}" for span in sorted(found))
        print(f"  {event:10} {name:27} {shown} s")
