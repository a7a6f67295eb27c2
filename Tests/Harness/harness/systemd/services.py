# SPDX-License-Identifier: Apache-2.0
"""Debian's own services as leader units."""

from harness.systemd.fleet import everywhere
from harness.systemd.units import findings
from harness.waiting import eventually


def add(units):
    everywhere(f"systemctl disable {units}; systemctl add-wants electd-leader.target {units}")


def wait_until_all_on(leader, watch):
    rounds = watch.rounds + 2

    def look():
        return watch.rounds >= rounds and all(place == [leader.name] for place in watch.places.values())

    try:
        eventually(f"everything is on {leader.name}", look, within=60)
    except AssertionError as failed:
        raise AssertionError(f"{failed}: {watch.places}\n{findings(leader)}{leader.journal('-n', '40')}") from None
