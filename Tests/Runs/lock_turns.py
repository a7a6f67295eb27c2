# SPDX-License-Identifier: Apache-2.0
"""Five callers take turns with one lock, while hosts are cut off, killed or restarted, and the leader moves.

  make soak NAME=lock-turns TURNS=1000 SEED= AGAINST=

With AGAINST=, two of the five voters run the programs in that directory. A control comes first, whose callers cannot
see a collision: the same checks must reject it.
"""

import argparse
import collections
import contextlib
import json
import os
import pathlib
import random
import re
import signal
import socket
import socketserver
import sys
import threading
import time
from collections.abc import Iterator

from harness import turns
from harness.hosts import Cluster, Host
from harness.machine import Network
from harness.paths import PROGRAMS
from harness.socket_calls import status
from harness.waiting import eventually

# The host of each caller. Two hosts have two, so callers on the same host compete as well.
CALLERS = (0, 0, 1, 1, 2)
FAULTS = ("partition", "one-way cut", "transfer", "kill", "restart", "lost quorum")
CONTROL_TURNS = 200
LONGEST_STALL = 120


def messages(stream: socket.socket) -> Iterator[bytes]:
    pending = b""
    with contextlib.suppress(OSError):
        while more := stream.recv(65536):
            *complete, pending = (pending + more).split(b"\0")
            yield from complete


@contextlib.contextmanager
def blind_socket(host: Host, path: pathlib.Path) -> Iterator[pathlib.Path]:
    """A proxy for one caller, which hides all other claims from a status that has the caller's own.

    The leader would refuse the second claim, so each caller's lock gets another name in the cluster."""
    own: set[str] = set()

    class Relay(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with socket.socket(socket.AF_UNIX) as daemon, contextlib.suppress(OSError):
                daemon.connect(str(host.socket))
                replies = messages(daemon)
                for call in messages(self.request):
                    own.update(json.loads(call).get("parameters", {}).get("labels", {}))
                    daemon.sendall(call.replace(b"lock.turn.", f"lock.turn{path.stem}.".encode()) + b"\0")
                    for text in replies:
                        reply = json.loads(re.sub(rb"\bturn\d\b", b"turn", text))
                        seen = reply.get("parameters", {}).get("status", {})
                        if claims := [claim for claim in seen.get("locks", []) if claim["key"] in own]:
                            seen["locks"] = claims
                        self.request.sendall(json.dumps(reply).encode() + b"\0")
                        if not reply.get("continues"):
                            break
                    else:
                        return

    with socketserver.ThreadingUnixStreamServer(str(path), Relay) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield path
        finally:
            server.shutdown()


def cause(fault: str, network: Network, cluster: Cluster, chance: random.Random) -> None:
    """Causes a fault and repairs it. Half of the faults hit the leader."""
    leader = cluster.agreed()
    host = leader if chance.random() < 0.5 else chance.choice(cluster.hosts)
    others = chance.sample(cluster.others(host), 2)
    length = chance.uniform(0.2, 4)
    if fault == "transfer":
        host.electctl("transfer", "--to", others[0].name, "--timeout", "10s")
    elif fault in ("kill", "restart"):
        host.send(signal.SIGKILL if fault == "kill" else signal.SIGTERM)
        host.ended()
        time.sleep(length if fault == "kill" else 0)
        host.start()
    else:
        side = {"partition": [host, others[0]], "one-way cut": [host], "lost quorum": [host, *others]}[fault]
        indices = [cluster.hosts.index(one) for one in side]
        inside = ", ".join(network.addresses[index] for index in indices)
        hooks = {"input": "saddr", "output": "daddr"}
        for index in indices:
            hook = chance.choice(list(hooks)) if fault == "one-way cut" else "input"
            unless = f"ip {hooks[hook]} != {{ {inside} }}" if fault == "partition" else ""
            network.filter(index, hook, f"{unless} udp dport 7377 drop")
        time.sleep(length)
        for index in indices:
            network.unfilter(index)


def shows_no_claim(host: Host) -> bool:
    """The last fault may have restarted the daemon, which then does not answer."""
    with contextlib.suppress(OSError):
        return "electd.lock." not in str(status(host))
    return False


def run(count: int, seed: int, older: str | None, is_control: bool) -> str:
    chance = random.Random(seed)
    faults: collections.Counter[str] = collections.Counter()
    with contextlib.ExitStack() as stack:
        network = stack.enter_context(Network(5, 4))
        cluster = stack.enter_context(Cluster(PROGRAMS, network.endpoints, network.inside, "Lease=2s\nHeartbeat=200ms"))
        for host in cluster.hosts[3:]:
            host.programs = pathlib.Path(older or PROGRAMS)
        cluster.start()
        log = cluster.directory / "turns"
        log.touch()
        callers = []
        for number, index in enumerate(CALLERS):
            path = cluster.hosts[index].socket
            if is_control:
                path = stack.enter_context(blind_socket(cluster.hosts[index], cluster.directory / f"{number}.sock"))
            caller = turns.start_caller(path, log, count // len(CALLERS))
            stack.callback(lambda one=caller: one.poll() is None and os.killpg(one.pid, signal.SIGKILL))
            callers.append(caller)
        while any(caller.poll() is None for caller in callers):
            assert time.time() - log.stat().st_mtime < LONGEST_STALL, f"stuck: {status(cluster.hosts[0]).get('locks')}"
            time.sleep(chance.uniform(0.5, 3))
            fault = chance.choice(FAULTS)
            faults["under an older leader"] += bool(older) and cluster.agreed() in cluster.hosts[3:]
            cause(fault, network, cluster, chance)
            faults[fault] += 1
        assert not any(caller.returncode for caller in callers), log.with_suffix(".errors").read_text()[-2000:]
        try:
            turns.judge(log, count)
        except AssertionError as failure:
            if not is_control:
                raise
            return f"rejected: {failure}"
        assert not is_control, "the control has passed"
        eventually("no claim is left", lambda: all(map(shows_no_claim, cluster.hosts)))
        last = status(cluster.agreed())
    listed = ", ".join(f"{number} {fault}" for fault, number in sorted((+faults).items()))
    return f"{count} turns without an overlap, in {last['decree']} decrees and {last['epoch']} epochs; faults: {listed}"


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("turns", type=int)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--against")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    print(f"seed {options.seed}", flush=True)
    print("control:", run(CONTROL_TURNS, options.seed, options.against, is_control=True), flush=True)
    print(run(options.turns - options.turns % len(CALLERS), options.seed, options.against, is_control=False))
