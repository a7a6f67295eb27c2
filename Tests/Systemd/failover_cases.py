# SPDX-License-Identifier: Apache-2.0
"""The recipes that call something outside the cluster in a failover. They run as part of recipes.py."""

import contextlib
import pathlib
import subprocess
import sys
import tempfile
import time

import pytest

from harness.paths import TEST_PROGRAMS
from harness.systemd.fleet import everywhere, fleet, page
from harness.systemd.following import follow
from harness.systemd.readiness import all_ready, reconfigure
from harness.waiting import eventually

pytestmark = pytest.mark.services(lab="recipes")


@pytest.mark.case
@pytest.mark.example("migrating", "# /etc/systemd/system/notify.service", "systemctl enable --now ")
def notify_scripts_that_fail():
    """a leader that is not ready hands over although its notify scripts fail or hang"""
    reconfigure("[Ready]\nCommand=test ! -e /run/broken\n")
    for machine in fleet.machines:
        for name in ("master", "backup"):
            script = f"#!/bin/sh\necho {name} >>/run/notified\n[ -e /run/hang ] && sleep inf\nexit 1\n"
            machine.write(f"/etc/keepalived/{name}.sh", script, mode=0o755)
    follow("Notify scripts", fleet.machines)
    for files in ("/run/broken", "/run/broken /run/hang"):
        old = all_ready()
        eventually("the first script has run", lambda m=old: m.is_active("notify"))
        everywhere(f"touch {files}", [old])
        new = fleet.agreed(above=page(old).epoch)
        eventually("it has run on the next leader", lambda m=new: m.is_active("notify"))
        calls = old.run("cat", "/run/notified").stdout.split()
        assert calls == ["master", "backup"], f"the old leader has called {calls}"
        everywhere(f"rm {files} /run/notified", [old])


@contextlib.contextmanager
def cloud():
    """Runs the mock at 10.0.0.4, and yields its directory."""
    with tempfile.TemporaryDirectory() as name:
        script = TEST_PROGRAMS / "cloud_api.py"
        words = ["ip", "netns", "exec", fleet.client.namespace, sys.executable, "-B", script, "10.0.0.4", name]
        with subprocess.Popen(words) as mock:
            try:
                eventually("the mock listens", pathlib.Path(name, "calls").exists)
                yield pathlib.Path(name)
            finally:
                mock.kill()


@pytest.mark.case
@pytest.mark.example(
    "electd-recipes.7",
    "# /usr/local/bin/cloud-address",
    "# /etc/systemd/system/cloud-address.service",
    "systemctl enable --now cloud-address",
)
def cloud_address_is_corrected():
    """the address returns to the leader after a late request of the old one, and errors of the API move nothing"""

    def lines(name):
        time.sleep(0.1)
        return (api / name).read_text().splitlines()

    def routed_to(machine):
        eventually(f"the address is on {machine.name}", lambda: lines("owners")[-1] == machine.name, within=30)

    with cloud() as api:
        follow("A virtual IP in a cloud", fleet.machines)
        routed_to(fleet.agreed())
        slow = fleet.others(fleet.agreed())[0]
        (api / f"slow-{slow.name}").touch()
        fleet.transfer(slow)
        eventually("its request has arrived", lambda: f"PUT {slow.name}" in lines("calls"))
        slow.pull_out()
        leader = fleet.agreed(fleet.others(slow), above=page(slow).epoch)
        routed_to(leader)
        (api / f"slow-{slow.name}").unlink()
        eventually("the late request takes effect", lambda: slow.name in lines("owners"))
        routed_to(leader)

        process = leader.show("cloud-address", "MainPID")
        (api / "busy").touch()
        eventually("a call is refused", lambda: "refused" in lines("calls"))
        time.sleep(6)
        assert lines("calls").count("refused") == 1, "the script does not back off"
        assert leader.show("cloud-address", "MainPID") == process, "an error of the API has ended the script"
