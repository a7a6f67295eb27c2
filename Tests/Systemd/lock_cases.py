# SPDX-License-Identifier: Apache-2.0
"""One table of the ways in which a locked command can end, against what electd and the network do meanwhile.

All rows of a case run at once, each with a lock of its own. The work keeps a file locked while it lives, so the
judgement does not depend on anything that electd reports about it.
"""

import contextlib
import fcntl
import itertools
import json
import pathlib
import time
from collections.abc import Callable, Iterator

import pytest

from harness import pages
from harness.systemd import named
from harness.systemd.fleet import fleet, page, status
from harness.systemd.lab import Machine
from harness.systemd.units import INSTALL, UNITS, cut_off, installed
from harness.waiting import PATIENCE, eventually

ROWS = "/srv/rows"
# It survives polite signals, and ends when the test unlocks the gate.
WORK = f"""$SIG{{TERM}} = $SIG{{HUP}} = "IGNORE";
open(my $alive, "<", "{ROWS}/$ARGV[0]") or die; flock($alive, 2);
open(my $gate, "<", "{ROWS}/gate") or die; flock($gate, 1);
"""
# sudo closes the inherited descriptors, and su moves the work into a login session.
WRAPPERS = {
    "direct": "{}",
    "sudo": "sudo -u nobody {}",
    "su": "su nobody -s /bin/sh -c '{}'",
    "closed": "perl -MPOSIX -e 'POSIX::close($_) for 3..1023; system @ARGV' {}",
}
ENDINGS = {
    "exit": ":",
    "term": "pkill -TERM -f '^electctl lock {} '",
    "kill": "pkill -KILL -f '^electctl lock {} '",
    "parent": "pkill -KILL -of '^electctl run .* {0} ' || systemctl kill --signal=KILL {0}",
}
CONTEXTS = ["plain", "run", "leader-unit"]
EVENTS: dict[str, Callable[[Machine], object]] = {
    "nothing": lambda _: None,
    "stop": lambda host: host.run("systemctl", "stop", "--no-block", "electd.service", check=True),
    "hang": lambda host: host.run("systemctl", "kill", "--signal=STOP", "electd.service", check=True),
    "cut": cut_off,
}


def is_alive(host: Machine, row: str) -> bool:
    with host.file(f"{ROWS}/{row}").open() as file:
        try:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


def locks(host: Machine) -> set[str]:
    file = pathlib.Path(named.translate(f"/proc/{host.pid()}/root/run/electd/status.json"))
    return {claim["name"] for claim in json.loads(file.read_text()).get("locks", [])}


@contextlib.contextmanager
def working(host: Machine, context: str, rows: list[str]) -> Iterator[Callable[[], None]]:
    """Starts each row in a unit of that name, and yields a function that lets the work end."""
    with contextlib.ExitStack() as stack:
        host.write(f"{ROWS}/work", WORK)
        for row in rows:
            work = WRAPPERS[row.split("-")[1]].format(f"perl {ROWS}/work {row}")
            prefix = "electctl run --no-wait " * (context == "run")
            selection = f"export ELECTD_INSTANCE={named.INSTANCE}; " * bool(named.INSTANCE)
            host.write(f"{ROWS}/{row}", f"{selection}exec {prefix}electctl lock {row} -- {work}\n")
        gate = stack.enter_context(host.file(f"{ROWS}/gate").open("w"))
        fcntl.flock(gate, fcntl.LOCK_EX)
        if context == "leader-unit":
            # After a restart, and on the other hosts, the unit only sleeps.
            once = f"mkdir {ROWS}/%N.begun && exec sh {ROWS}/%N; exec sleep infinity"
            unit = f"[Service]\nExecStart=/bin/sh -c '{once}'\nRestart=always\n{INSTALL}"
            stack.enter_context(installed({f"{row}.service": unit for row in rows}))
        else:
            for row in rows:
                options = ["--collect", f"--unit={row}", "--property=KillMode=process"]
                host.run("systemd-run", *options, "sh", f"{ROWS}/{row}", check=True)
        eventually("all work has begun", lambda: all(is_alive(host, row) for row in rows))
        yield gate.close


def check(context: str, event: str, rows: list[str], kept: set[str], within: float = 5) -> None:
    """No lock is free while its work lives, and all but the `kept` ones are free in time afterwards."""
    host = fleet.ready()
    other = fleet.others(host)[0]

    def held() -> set[str]:
        found = locks(other)
        early = [row for row in rows if row not in found and is_alive(host, row)]
        assert not early, f"released while the work lives: {early}"
        return found

    def observe(seconds: float) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            held()
            time.sleep(0.02)

    with working(host, context, rows) as let_work_end:
        eventually("the other host knows all locks", lambda: locks(other) == set(rows))
        EVENTS[event](host)
        host.run("sh", "-c", "; ".join(ENDINGS[row.split("-")[0]].format(row) for row in rows))
        observe(2.5)
        let_work_end()
        eventually("all work has ended", lambda: not any(is_alive(host, row) for row in rows))
        if context == "plain" and event != "nothing":
            # Let electctl give up.
            observe(5)
        if event == "hang":
            host.run("systemctl", "kill", "--signal=CONT", "electd.service")
        host.plug_in()
        host.run("systemctl", "start", "electd.service", check=True)
        eventually("the holder knows a leader", lambda: (seen := page(host)) and seen.holds(seen.seen_at))
        began = time.monotonic()
        try:
            eventually("the locks are free", lambda: held() <= kept, within=within)
        except AssertionError:
            print(host.run("sh", "-c", "head -v /run/electd/locks/*; ps -eo pid,unit,args").stdout)
            raise
        print(f"free after {time.monotonic() - began:.1f} s")
        observe(2 if kept else 0)
        for row in rows:
            done = other.run("electctl", "lock", row, "--no-wait" if row in kept else "--timeout=30s", "true")
            assert done.returncode == (3 if row in kept else 0), (row, done)


TABLE = ["-".join(pair) for pair in itertools.product(ENDINGS, WRAPPERS)]


def ended_by(*endings: str) -> set[str]:
    return {row for row in TABLE if row.startswith(endings)}


@pytest.mark.case
@pytest.mark.ci
def killed_leader_unit_frees_its_lock() -> None:
    """the guard kills a unit during a network outage, and its host releases the lock when it is back"""
    check("leader-unit", "cut", ["exit-closed"], set(), within=PATIENCE)


@pytest.mark.case
@pytest.mark.example("locks", "[Unit]\nAfter=electd.service\n\n[Service]\nReadWritePaths=")
def confined_unit_with_a_lock() -> None:
    """with the manual's lines, an unprivileged unit has a record, and releases its lock before electd stops"""
    leader = fleet.ready()
    host = fleet.others(leader)[0]
    unit = pages.example("locks", "[Unit]\nAfter=electd.service\n\n[Service]\nReadWritePaths=")
    unit += "User=nobody\nSupplementaryGroups=electd electd-admin\nProtectSystem=strict\nUMask=0077\n"
    unit += "ExecStart=electctl lock backup sh -c 'trap \"sleep 1; exit\" TERM; sleep infinity & wait'\n"
    host.write(f"{UNITS}/locked.service", unit)
    host.run("systemctl", "start", "locked", check=True)
    eventually("the work begins", lambda: "sleep infinity\n" in host.run("systemctl", "status", "locked").stdout)
    assert status(host)["locks"][0]["holder_gone"] is False
    host.run("systemctl", "stop", "locked", "electd.service", check=True)
    assert not locks(leader)


@pytest.mark.case
@pytest.mark.services(lab="locks")
@pytest.mark.parametrize("event", EVENTS)
@pytest.mark.parametrize("context", CONTEXTS)
def lock_ends_with_its_work(context: str, event: str) -> None:
    """only an electctl that is killed outside `run` and the leader units leaves its lock"""
    check(context, event, TABLE, ended_by("kill", "parent") if context == "plain" else set())
