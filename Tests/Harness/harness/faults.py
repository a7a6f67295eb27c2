# SPDX-License-Identifier: Apache-2.0
"""The faults of the run `chaos`. Each function in `FAULTS` causes one on one host for a while, and then ends it.

A function returns False if its fault is not possible at the moment.
"""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import time

from harness.machine import command
from harness.outages import NARROW
from harness.processes import children


def a_while(chance, longest=3.0):
    time.sleep(chance.choice([0.05, 0.3, 1, longest]) * chance.uniform(0.5, 1))


def killed(_, host, chance):
    host.kill()
    a_while(chance)
    host.start()


def stopped(_, host, chance):
    host.send(signal.SIGSTOP)
    a_while(chance)
    host.send(signal.SIGCONT)


def restarted(_, host, chance):
    host.send(chance.choice([signal.SIGTERM, signal.SIGUSR1]))
    host.ended()
    a_while(chance, 0.5)
    host.start()


def cable_pulled(world, host, chance):
    world.network.pull_out(world.index(host))
    a_while(chance)
    world.network.plug_in(world.index(host))


@contextlib.contextmanager
def off(world, host):
    """Switches a host off, so that its neighbours get no answer from it, until the block ends."""
    world.network.pull_out(world.index(host))
    host.kill()
    world.network.forget(world.addresses(host))
    try:
        yield
    finally:
        world.network.plug_in(world.index(host))
        host.start()


def switched_off(world, host, chance):
    with off(world, host):
        a_while(chance, 6)


@contextlib.contextmanager
def dead_network(world, chance):
    number = chance.choice([1, 2])
    with world.networks, world.network.dead_switch(number):
        world.network.forget(world.network.addresses if number == 1 else world.network.second)
        yield


def network_dies(world, _, chance):
    with dead_network(world, chance):
        a_while(chance, 6)


def narrow(world, host, chance):
    return world.network.limited(world.index(host), NARROW, is_uplink=chance.random() < 0.5)


def link_narrowed(world, host, chance):
    with narrow(world, host, chance):
        a_while(chance, 6)


@contextlib.contextmanager
def filtered(world, host, hooks, rule):
    """Applies a packet filter rule to incoming packets, outgoing ones, or both, until the block ends."""
    chains = [f"chain {hook} {{ type filter hook {hook} priority 0; {rule}; }}" for hook in hooks]
    inside = world.network.inside[world.index(host)]
    command(*inside, "nft", "-f", "-", given=f"table inet chaos {{\n{chr(10).join(chains)}\n}}\n")
    try:
        yield
    finally:
        command(*inside, "nft", "delete", "table", "inet", "chaos")


def deaf_or_dumb(world, host, chance):
    with filtered(world, host, [chance.choice(["input", "output"])], "udp dport 7377 drop"):
        a_while(chance)


def partial_mesh(world, host, chance):
    """The host reaches some of the others, but not all."""
    others = world.cluster.others(host)
    unreachable = chance.sample(others, chance.randint(1, len(others) - 1))
    lost = ", ".join(address for other in unreachable for address in world.addresses(other))
    rules = f"ip saddr {{ {lost} }} drop; ip daddr {{ {lost} }} drop"
    with filtered(world, host, ["input", "output"], rules):
        a_while(chance)


def lossy(world, host, chance):
    percent = chance.choice([10, 30, 60])
    rule = f"udp dport 7377 numgen random mod 100 < {percent} drop"
    with filtered(world, host, ["input", "output"], rule):
        a_while(chance, 6)


def disk_hangs(_, host, chance):
    with host.disk.hanging():
        a_while(chance)


def disk_dies(_, host, chance):
    host.disk.die()
    a_while(chance)
    host.kill()
    host.disk.repaired()
    host.start()


def wiped(world, host, chance):
    """The host loses its state, joins with a new identity and replaces its old one."""
    # The new identity would not have the label that the writers use.
    if host is world.recorder.owner or not world.wiping.acquire(blocking=False):
        return False
    with contextlib.ExitStack() as stack:
        stack.callback(world.wiping.release)
        old = member(host, host.name)
        if not old:
            return False
        host.kill()
        shutil.rmtree(host.state)
        host.start()
        # The rest needs a leader, so it must not excuse the lack of one.
        world.end_fault(host)
        # No other host may lose its promises until this one votes again.
        while not world.is_calm.wait(0.2):
            # Without this command, which only a member can give, the old identity stays for minutes.
            helper = chance.choice(world.cluster.others(host))
            helper.electctl("replace", host.name, "--by", host.name, "--timeout", "2s")
            new = member(host, host.name)
            if new and new["identity"] != old["identity"] and new["role"] == "voter":
                break
        return True


def member(host, name):
    """The member with this name, as the host knows it, or None."""
    code, text = host.electctl("members", "--json")
    members = json.loads(text)["members"] if code == 0 else []
    return next((member for member in members if member["name"] == name), None)


def transferred(_, host, chance):
    host.electctl("transfer", "--timeout", "5s")


def reply_lost(world, host, chance):
    """A follower misses the reply to a write. Another write follows, and then the leader restarts or hands over.

    The leader thereby forgets its replies, and the newest decree names only the second write."""
    leader = world.leader()
    if not leader or not leader.busy.acquire(blocking=False):
        return False
    with contextlib.ExitStack() as stack:
        stack.callback(leader.busy.release)
        with filtered(world, host, ["input"], "udp dport 7377 drop"):
            try:
                value, finish = world.recorder.begin(host)
            except OSError:
                return False
            stack.callback(finish)
            end = time.monotonic() + 0.5
            while world.recorder.read(leader) != value and time.monotonic() < end:
                time.sleep(0.002)
            world.recorder.write(leader, seconds=1)
            if chance.random() < 0.5:
                leader.electctl("transfer", "--timeout", "2s")
            else:
                leader.send(signal.SIGUSR1)
                leader.ended()
                leader.start()
        world.end_fault(host)
    return True


def member_changed(_, host, chance):
    """An operator gives a command, and later the one that reverses it."""
    there, back = chance.choice(
        [
            (["drain", host.name], ["undrain", host.name]),
            (["set", host.name, "priority=0"], ["set", host.name, "priority=100"]),
            (["set", host.name, "role=observer"], ["set", host.name, "role=voter"]),
            (["set", "lease=2s"], ["set", "lease=1s"]),
            (["pause", "--for", "1s"], ["resume"]),
        ]
    )
    host.electctl(*there, "--timeout", "5s")
    a_while(chance)
    host.electctl(*back, "--timeout", "5s")


def job_watcher_fails(_, host, chance):
    """`electctl run` or its guard is killed or stopped, and the other one has to end the job in time."""
    job = host.job
    if not job or job.poll() is not None:
        return False
    victims = [job.pid, *children(job.pid)]
    victim, number = chance.choice(victims), chance.choice([signal.SIGKILL, signal.SIGSTOP])
    # If a job survives, this shows whether both of its watchers were killed.
    with open(host.directory / "job", "a") as said:
        print(f"chaos: {number.name} for {victim}; electctl and its children are {victims}", file=said)
    with contextlib.suppress(ProcessLookupError):
        os.kill(victim, number)
        a_while(chance)
        os.kill(victim, signal.SIGCONT)
    # Otherwise the next fault could kill the survivor too, before it has ended the job.
    if number == signal.SIGKILL or not os.path.exists(f"/proc/{victim}"):
        with contextlib.suppress(subprocess.TimeoutExpired):
            job.wait(timeout=3)
    return True


FAULTS = [
    killed,
    stopped,
    restarted,
    cable_pulled,
    switched_off,
    network_dies,
    link_narrowed,
    deaf_or_dumb,
    partial_mesh,
    lossy,
    disk_hangs,
    disk_dies,
    wiped,
    transferred,
    reply_lost,
    member_changed,
    job_watcher_fails,
]
