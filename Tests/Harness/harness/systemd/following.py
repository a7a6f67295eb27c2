# SPDX-License-Identifier: Apache-2.0
"""Follows a recipe of electd-recipes(7) or of a guide on the machines, and cleans up after it."""

import contextlib

from harness import pages
from harness.systemd.fleet import everywhere, fleet
from harness.systemd.readiness import afresh

RECIPES = pages.read("electd-recipes.7", "autoscaling", "fencing", "migrating", "service-discovery")
# The operator runs this line of the recipe for Redis on only one host.
CURRENT = "runuser -u redis -- touch /run/redis/current"


def follow(title, machines, adapt=str, page=RECIPES):
    """Writes the files of a recipe, and runs its commands. `adapt` may change the text for the lab."""
    section = page.split(f"== {title}")[1].split("\n==")[0]
    pages.take([block for block in pages.listings(section) if not block.startswith(CURRENT)])
    for machine in machines:
        for block in pages.listings(adapt(section)):
            if block.startswith("# /"):
                script = 'mkdir -p "${0%/*}"; cat >>"$0"'
                machine.run("sh", "-ec", script, block.split()[1], given=block, check=True)
            elif not block.startswith(CURRENT):
                everywhere(block, [machine])


@contextlib.contextmanager
def removed_afterwards(units, machines=None):
    fleet.ready()
    try:
        yield
    finally:
        everywhere("rm -f /etc/systemd/system/electd-leader.target.d/*", machines)
        everywhere(f"systemctl disable --now {units}; rm -rf /etc/electd/electd.conf.d", machines)
        afresh()
