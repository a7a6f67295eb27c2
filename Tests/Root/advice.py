# SPDX-License-Identifier: Apache-2.0
"""`status`, `doctor` and the log name the real cause of trouble, and raise no alarm on a normal day."""

import collections
import concurrent.futures
import contextlib
import json
import re
import shutil
import signal
import threading
import time

import pytest

from harness.electctl import does, hand_over
from harness.hosts import Cluster
from harness.machine import Network
from harness.outages import lose
from harness.paths import PROGRAMS
from harness.setting_up import assert_left, own_paths, reinstall, run, set_up, start
from harness.waiting import eventually

# electd then writes each line with its priority into the file, because it cannot reach the machine's journal.
AS_IN_JOURNAL = """
    [ ! -d /run/systemd/journal ] || mount -t tmpfs none /run/systemd/journal
    JOURNAL_STREAM=$(stat -Lc %d:%i /proc/$$/fd/2) exec "$@"
"""
# The words by which a reader recognizes each cause in the advice.
WORDS = {
    "loss": "packet loss",
    "block": "firewall|allow UDP|repair (the|its|that) network",
    "MTU": "MTU",
    "key": "(has|uses) another cluster key|keys differ",
    "state": "asks? for (its|their) name|has a new identity",
    "membership": "electctl leave|on more hosts",
}


@contextlib.contextmanager
def blank_hosts(count):
    with Network(count, 4) as network, Cluster(PROGRAMS, network.endpoints, network.inside) as cluster:
        for host in cluster.hosts:
            reinstall(host)
            host.inside += ["unshare", "--mount", "sh", "-ec", AS_IN_JOURNAL, "sh", *own_paths(host)]
        yield network, cluster.hosts


def named_causes(text):
    return {cause for cause, words in WORDS.items() if re.search(words, text)}


def advice(host):
    """What `doctor` says about the cluster and its network, and then `status`."""
    parts = json.loads(host.electctl("doctor", "--json")[1])["examinations"]
    found = [one for part in parts if part["group"] in ("leader", "ways") for one in part["findings"]]
    return "".join(f"{one['sentence']}; {one['step']}\n" for one in found) + host.electctl("status")[1]


def lose_state(*hosts):
    for host in hosts:
        host.kill()
        shutil.rmtree(host.state)
        start(host)
        eventually("the warning", lambda host=host: re.search("<4>.*its disk may be missing", host.journal))


def replace_key(host):
    host.kill()
    (host.directory / "cluster.key").unlink()
    (host.state / "cluster.keys").unlink()
    does(host, "key", "generate", "--config", str(host.configuration), ask=False)
    start(host)


def drop(hook, match):
    return lambda network, _: network.filter(2, hook, f"udp dport 7377 {match} drop")


def block_port(network, hosts):
    drop("input", "")(network, hosts)
    for index in (0, 1):
        network.filter(index, "input", f"ip saddr {network.addresses[2]} udp dport 7377 drop")


# Each row has the cause that every host must name, and how to bring it about.
FAULTS = {
    "loss_10": ("loss", lambda network, _: lose(network, 10)),
    "loss_30": ("loss", lambda network, _: lose(network, 30)),
    "blocked_port": ("block", block_port),
    "one_way_block": ("block", drop("input", "iif eth0")),
    "small_mtu": ("MTU", lambda network, _: network.narrow(1000)),
    "wrong_key": ("key", lambda _, hosts: replace_key(hosts[2])),
    "one_lost_state": ("state", lambda _, hosts: lose_state(hosts[2])),
    "two_lost_states": ("state", lambda _, hosts: lose_state(*hosts[1:])),
    "all_lost_states": ("state", lambda _, hosts: lose_state(*reversed(hosts))),
}
IN_CI = ("loss_30", "two_lost_states")


@pytest.mark.case
@pytest.mark.parametrize(
    ("fault", "runs"),
    [pytest.param(fault, 3, marks=[pytest.mark.ci] if fault in IN_CI else []) for fault in FAULTS]
    + [pytest.param(fault, 40, marks=pytest.mark.long) for fault in FAULTS],
)
def advice_names_the_cause(fault, runs):
    """the hosts are asked in turn, and each names the real cause and no other"""
    cause, bring_about = FAULTS[fault]
    with blank_hosts(3) as (network, hosts):
        token = set_up(hosts[0], "create prod").stdout
        for host in hosts[1:]:
            set_up(host, "join", token)
        bring_about(network, hosts)
        if cause not in ("loss", "MTU"):
            eventually("all notice", lambda: all(host.status()["diagnosis"]["problems"] for host in hosts))
            # A host that has just lost its leader needs a lease to find out who else is silent.
            time.sleep(3)
        said = [advice(hosts[number % 3]) for number in range(runs)]
        print(fault, dict(collections.Counter(", ".join(sorted(named_causes(text))) for text in said)))
        for text in said:
            assert named_causes(text) == {cause}, text
        way_out = {"two_lost_states": "A majority is lost", "all_lost_states": "Create the cluster again"}
        assert all(way_out.get(fault, "") in text for text in said), said


@contextlib.contextmanager
def no_cause_is_named(host, stopped=None):
    """Keeps asking this host for advice until the block ends. It may advise starting a host that is `stopped`."""
    is_over = threading.Event()

    def ask():
        while not is_over.is_set():
            text = advice(host)
            if stopped:
                text = re.sub(f"start {stopped.name} or .*|on {stopped.name}; if electd runs there.*", "", text)
            assert not named_causes(text), text

    with concurrent.futures.ThreadPoolExecutor() as pool:
        asking = pool.submit(ask)
        try:
            yield
        finally:
            is_over.set()
        asking.result()


def rotate_key(first, *others):
    key = first.directory / "cluster.key"
    does(first, "key", "rotate", str(key))
    for host in others:
        text = advice(host)
        assert not named_causes(text) and "the new cluster key is missing" in text, text
        does(host, "key", "rotate", shutil.copy(key, host.directory))
    eventually("all have the key", lambda: all("no longer accepted" in host.journal for host in (first, *others)))


@pytest.mark.case
@pytest.mark.ci
def normal_steps_are_quiet():
    """create, join, a transfer, a key rotation, restarts and leave cause no warning and no wrong advice"""
    with blank_hosts(4) as (_, hosts):
        first, second, third, fourth = hosts
        token = set_up(first, "create prod").stdout
        # A busy machine must not make the leader miss a renewal.
        does(first, "set", "lease=5s")
        set_up(second, "join", token)
        run(third, "join", token)
        start(third)
        eventually("three members", lambda: len(first.status()["members"]) == 3)
        assert not named_causes(does(first, "status"))
        with no_cause_is_named(first):
            run(third, "join", token)
            set_up(fourth, "join", token)
            hand_over(first, second)
            rotate_key(*hosts)
        for host, number in ((second, signal.SIGUSR1), (third, signal.SIGTERM), (second, signal.SIGTERM)):
            with no_cause_is_named(first, stopped=host):
                host.send(number)
                assert host.ended() == 0
                start(host)
                does(host, "wait-ready")
        with no_cause_is_named(first):
            assert_left(third, run(third, "leave"))
        for host in hosts:
            assert "<5>leader elected" in host.journal
        assert [line for host in hosts for line in re.findall("^<[0-4]>.*", host.journal, re.MULTILINE)] == []
