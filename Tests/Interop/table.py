# SPDX-License-Identifier: Apache-2.0
"""Every answer in every outage: the rows are in harness.interop.rows, the columns are here.

All rows ask the leader's host all the time, while one fault after the other hits it. In each cell:

- a question that begins after the leadership has ended gets no claim, apart from the stated life of a copy;
- the claim is back within `RETURN` seconds when the host leads again.

The test has a network, mounts and process ids of its own.
"""

import concurrent.futures
import contextlib
import signal
import subprocess
import sys
import threading
import time

import pytest

from harness import machine
from harness.interop import rows
from harness.interop.browser import chromium
from harness.interop.prometheus import Prometheus, all_up
from harness.interop.servers import CONTAINER, Site
from harness.lease_page import boottime
from harness.waiting import eventually

LEASE = 3
RETURN = 15


class Table:
    def __init__(self, site, prometheus):
        self.cluster, self.host, self.prometheus = site.cluster, site.leader, prometheus
        self.others = site.cluster.others(site.leader)
        self.cells = {}
        # For each row: when each question began, and whether its answer was a claim.
        self._answers = {}
        self._askers = []

    @contextlib.contextmanager
    def asking(self, these):
        is_over = threading.Event()
        self._answers = {row: [(0, False)] for row in these}

        def keep_asking(row):
            while not is_over.wait(row.pause):
                self._answers[row].append((boottime(), bool(row.claims())))

        with concurrent.futures.ThreadPoolExecutor(len(these)) as threads:
            self._askers = [threads.submit(keep_asking, row) for row in these]
            try:
                self.lead_again()
                silent = self._wait(lambda _, answer: answer[1], 60)
                assert not silent, f"no claim on a healthy leader: {[row.name for row in silent]}"
                yield
            finally:
                is_over.set()

    def run(self, name, fault):
        self._column = {row.name: "ok" for row in self._answers}
        fault(self)
        self.lead_again()
        self.expect_claims()
        self.cells[name] = self._column

    def expect_claims(self):
        since = boottime()
        for row in self._wait(lambda _, answer: answer[0] > since and answer[1], RETURN):
            self._column[row.name] = "DENIES"
            count = sum(began > since for began, _ in self._answers[row])
            print(f"   {row.name} denies in {count} answers")

    def expect_no_claim_after(self, end):
        for row in self._wait(lambda row, answer: answer[0] > end + row.life * 1e9, 30):
            self._column[row.name] = "HANGS"
        for row, answers in self._answers.items():
            if late := [(began - end) / 1e9 for began, claims in answers if claims and began > end + row.life * 1e9]:
                print(f"   {row.name} claims from {late[0]:.3f} s to {late[-1]:.3f} s after the end")
                self._column[row.name] = "CLAIMS"

    def expect_no_break_after(self, start):
        for row, answers in self._answers.items():
            if row.is_steady and not all(claims for began, claims in answers if began > start):
                self._column[row.name] = "BREAKS"

    def next_lease(self):
        """Waits for another leader, and returns when its lease began."""

        def look():
            pages = [host.page() for host in self.others]
            return next((page.written_at for page in pages if page and page.leads(page.seen_at)), None)

        return eventually("another leader", look)

    def _wait(self, is_done, within):
        """Waits until each row has given a wanted answer. Returns the rows that have not."""
        end, left = time.monotonic() + within, list(self._answers)
        while True:
            for asker in self._askers:
                if asker.done():
                    asker.result()
            left = [row for row in left if not is_done(row, self._answers[row][-1])]
            if not left or time.monotonic() > end:
                return left
            time.sleep(0.05)

    def lead_again(self):
        self.cluster.agreed()
        eventually("the transfer", lambda: self.host.electctl("transfer", "--to", self.host.name, "--wait")[0] == 0)

    def show(self):
        print(" " * 26 + "".join(f"{name:12}" for name in self.cells))
        for row in self._answers:
            print(f"   {row.name:23}" + "".join(f"{column[row.name]:12}" for column in self.cells.values()), flush=True)


def killed(table):
    table.host.kill()
    table.expect_no_claim_after(table.next_lease())
    table.host.start()


def stopped(table):
    table.host.send(signal.SIGSTOP)
    began = table.next_lease()
    table.expect_no_claim_after(began)
    # The daemon wakes up with the state of a leader, and with questions that have waited.
    table.host.send(signal.SIGCONT)
    table.cluster.agreed()
    time.sleep(0.5)
    table.expect_no_claim_after(began)


def restarted(table):
    start = table.host.send(signal.SIGUSR1)
    table.host.ended()
    time.sleep(LEASE)
    table.host.start()
    table.expect_claims()
    table.expect_no_break_after(start)


def cut_off(table):
    port = table.host.endpoint.split(":")[1]
    chain = f"type filter hook input priority 0; udp sport {port} drop; udp dport {port} drop;"
    machine.command("nft", f"table inet cut {{ chain cut {{ {chain} }}; }}")
    table.expect_no_claim_after(table.next_lease())
    machine.command("nft", "delete table inet cut")


def no_quorum(table):
    for host in table.others:
        host.kill()
    table.expect_no_claim_after(boottime() + LEASE * 10**9)
    eventually("the alert", lambda: table.prometheus.value('ALERTS{alertname="ElectdNoLeader"}'))
    for host in table.others:
        host.start()


def handing_over(table):
    with concurrent.futures.ThreadPoolExecutor() as operator:
        operator.submit(eventually, "the transfer", lambda: table.host.electctl("transfer")[0] == 0)
        table.expect_no_claim_after(table.next_lease())


def full_run(table):
    machine.fill(table.host.runtime)
    handing_over(table)
    table.lead_again()
    table.expect_claims()
    (table.host.runtime / "ballast").unlink()


ON_THE_HOST = {
    "killed": killed,
    "SIGSTOP": stopped,
    "cut off": cut_off,
    "no quorum": no_quorum,
    "full /run": full_run,
    "hand-over": handing_over,
    "restart": restarted,
}


def main():
    machine.command("ip", "link", "set", "lo", "up")
    site = Site(election=f"Lease={LEASE}s\nRestartGrace=45s")
    for host in site.cluster.hosts:
        host.runtime.mkdir()
        machine.command("mount", "-t", "tmpfs", "-o", "size=256k,mode=755", "tmpfs", str(host.runtime))
    with site, contextlib.ExitStack() as stack:
        for host in site.cluster.hosts:
            stack.callback(machine.command, "umount", "-l", str(host.runtime))
        host, port, prometheus = site.leader, site.port(site.leader), Prometheus(site)
        stack.enter_context(prometheus.running())
        browser = stack.enter_context(chromium(site))
        browser.open(f"http://127.0.0.1:{port}/")
        eventually("Prometheus", lambda: all_up(prometheus))
        table = Table(site, prometheus)
        stack.callback(table.show)
        for inside, columns in ((CONTAINER, {"container": stopped}), ((), ON_THE_HOST)):
            site.serve(host, inside=inside)
            with contextlib.ExitStack() as programs:
                these = rows.local_rows(host, inside, programs) + rows.http_rows(port)
                with table.asking(these + rows.distant_rows(host, port, browser, prometheus)):
                    for name, fault in columns.items():
                        table.run(name, fault)
    return any(cell != "ok" for column in table.cells.values() for cell in column.values())


@pytest.mark.case
def every_answer_is_true():
    """no answer claims leadership after its end, or denies it for long, in any outage"""
    unshare = [*CONTAINER, "--net"]
    if subprocess.run([*unshare, "true"]).returncode:
        pytest.skip("no namespaces here")
    assert subprocess.run([*unshare, sys.executable, "-B", __file__], timeout=600).returncode == 0, "see the table"


if __name__ == "__main__":
    sys.exit(main())
