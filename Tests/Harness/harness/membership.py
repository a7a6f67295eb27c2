# SPDX-License-Identifier: Apache-2.0
"""Creates and observes clusters whose members change."""

import json
import threading
import time

from harness.electctl import does
from harness.hosts import Host
from harness.lease_page import boottime
from harness.waiting import eventually


def leads_on(leader, epoch, nanoseconds=2_000_000_000):
    """Checks that the leader renews its lease for that long without a gap."""
    until = leader.page().written_at + nanoseconds

    def look():
        page = leader.page()
        if page is None:
            return False
        assert page.leads(page.seen_at) and page.epoch == epoch, f"{leader.name} no longer leads"
        return page.written_at > until

    eventually(f"{leader.name} renews its lease", look, longest_pause=0)


class Readers(threading.Thread):
    """Reads all lease pages all the time, and notes two leaders at once and the time without a leader."""

    def __init__(self, hosts, pause=0):
        """With a `pause` between two looks, in seconds, the readers leave the processor to other tests."""
        super().__init__(daemon=True)
        self._hosts = hosts
        self._pause = pause
        self._is_over = False
        self._lock = threading.Lock()
        self.looks = 0
        self.overlap = None
        self.longest_gap = 0
        self.longest_look = 0

    def _leading(self):
        pages = [(host.name, host.page()) for host in self._hosts]
        return {(name, page.epoch) for name, page in pages if page and page.leads(page.seen_at)}

    def run(self):
        before, seen = set(), None
        while not self._is_over:
            began = boottime()
            now = self._leading()
            moment = boottime()
            # A host that led in both rounds also led while the other pages were read.
            both = before & now
            if len(both) > 1:
                self.overlap = both
            with self._lock:
                self.longest_look = max(self.longest_look, moment - began)
                if now and seen is not None:
                    self.longest_gap = max(self.longest_gap, moment - seen)
                self.looks += 1
            if now:
                seen = moment
            before = now
            time.sleep(self._pause)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self._is_over = True
        self.join()

    def judge(self, *hosts):
        """Checks the time since the last call: no two hosts led at once, and the time without a leader was
        within promise 4 of electd(7).

        `hosts` are all present members. The bound is the longest that any of them calculates, because each
        knows the round trips of other voters and its own disk. The bound is extended by twice the longest
        look, because a look can be late at both ends of the time without a leader."""
        if self.is_alive():
            # The first of these looks may have begun before this call, but not the second.
            looks = self.looks
            eventually("two more looks", lambda: self.looks > looks + 1)
        with self._lock:
            gap, look = self.longest_gap, self.longest_look
            self.longest_gap, self.longest_look = 0, 0
        promise = max(map(promised, hosts)) + 2 * look
        assert not self.overlap, f"these hosts led at the same time: {sorted(self.overlap)}"
        assert gap <= promise, (
            f"no host led for {gap / 1e6:.0f} ms, but the limit is {promise / 1e6:.0f} ms for "
            + ", ".join(host.name for host in hosts)
        )

    def check(self, *hosts):
        """Does the same after the end, and checks that there were enough looks for a result."""
        self.judge(*hosts)
        assert self.looks >= 1000, f"only {self.looks} looks were taken"


def promised(host):
    """The longest time without a leader that this host calculates, in nanoseconds."""
    bounds = json.loads(does(host, "timing", "--json"))["bounds"]
    return next(bound["ns"] for bound in bounds if bound["name"] == "failover")


def configure(host, more):
    """Writes the configuration of a host, and appends these lines."""
    host.write_configuration()
    with host.configuration.open("a") as file:
        file.write(f"{more}\n")


def found(*hosts):
    """Prepares and starts the hosts that form a new cluster."""
    members = [f"{host.name}={host.endpoint}" for host in hosts]
    for host in hosts:
        host.prepare(members)
        host.start()


def join(host, *others):
    """Starts a host that asks these others to join their cluster."""
    addresses = " ".join(other.endpoint for other in others)
    configure(host, f"[Cluster]\nJoin={addresses}")
    host.start()


def count(members, role):
    return sum(1 for member in members if member["role"] == role)


def wait_for(host, what, look):
    """Waits until `look` accepts the members that this host knows."""
    return eventually(what, lambda: look(host.status()["members"]), within=60)


def knows_leader(host: Host) -> bool:
    return bool((page := host.page()) and page.holds(page.seen_at))
