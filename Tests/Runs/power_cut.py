# SPDX-License-Identifier: Apache-2.0
"""A voter on a kernel of its own loses power during changes, and must keep every change that it has confirmed.

    .venv/bin/python Tests/Runs/power_cut.py [CUTS]      needs root, and the package of `make deb`

A container cannot show this, because its page cache survives. The guest counts in a label, as the leader and as a
follower in turn. After each cut it boots without its cable, so that it knows only what its own disk has kept. As a
control, it also counts in a file that it does not sync.
"""

import random
import re
import sys
import time

from harness.systemd.fleet import fleet, page, status
from harness.systemd.guest import PACKAGES, PATIENCE, make_image, powered
from harness.waiting import eventually

COUNT = """(for n in $(seq {first} 9999); do
electctl set h1 label=count=$n >/dev/null && echo unsynced=$n. >>/root/control && echo confirmed=$n.; done &)"""
RECALL = """until grep -qs count /run/electd/status.json; do sleep 1; done
tr -d '" ' </run/electd/status.json | grep -o 'count:[0-9]*' | sed 's/.*:/stored=/; s/$/./'; tail -1 /root/control"""


def highest(name, text):
    """The highest number after `name=`. The full stop shows that the cut has not truncated it."""
    return max(map(int, re.findall(rf"{name}=(\d+)\.", text)), default=0)


def hand_over(successor, asker):
    def leads():
        time.sleep(1)
        asker.run("electctl", "transfer", "--to", successor.name)
        return page(asker).leader == successor.name and status(asker)["quorum"]["reachable"] == 3

    eventually(f"{successor.name} leads three voters", leads, PATIENCE)


def count(guest, first):
    guest.run(COUNT.format(first=first))
    eventually("ten changes", lambda: confirmed_by(guest) >= first + 10, PATIENCE)
    time.sleep(random.random())


def confirmed_by(guest):
    return highest("confirmed", "\n".join(guest.lines))


def trial(cuts):
    machine, other, _ = fleet.machines
    fleet.ready()
    machine.run("electctl", "set", "lease=10s", "heartbeat=1s", check=True)
    machine.run("electctl", "set", machine.name, "label=count=0", check=True)
    make_image(machine)
    confirmed, has_lost_cache = 0, False
    for cut in range(cuts + 1):
        machine.pull_out()
        with powered(machine) as (guest, _):
            text = guest.run(RECALL)
            stored, unsynced = highest("stored", text), highest("unsynced", text)
            print(f"after {cut} cuts: {confirmed} confirmed, {stored} stored, {unsynced} in the control", flush=True)
            assert stored >= confirmed, f"a confirmed change is lost: {text}"
            has_lost_cache |= unsynced < confirmed
            machine.plug_in()
            hand_over(other if cut % 2 else machine, asker=other)
            count(guest, first=stored + 1)
        confirmed = confirmed_by(guest)
    assert has_lost_cache, "the control has lost nothing, so the trial shows nothing"


if __name__ == "__main__":
    fleet.packages = PACKAGES
    with fleet:
        trial(int(sys.argv[1]) if sys.argv[1:] else 4)
