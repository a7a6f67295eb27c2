# SPDX-License-Identifier: Apache-2.0
"""The recipe for unattended upgrades, with Debian's unattended-upgrades and nginx, and a local package archive."""

import ctypes
import shutil
import socket
import threading

import pytest

from harness.systemd.fleet import package
from harness.systemd.following import follow
from harness.systemd.site_lab import CLONE_NEWNET, VIRTUAL_IP, Site, shell, status
from harness.waiting import eventually

# Each host answers on this port while its electd runs, so the client sees a host as down throughout its upgrade.
PRESENCE_PORT = 8080
PRESENCE = f"""[Unit]
PartOf=electd.service
[Service]
ExecStart=busybox httpd -f -p {PRESENCE_PORT}
[Install]
WantedBy=electd.service
"""
PUBLISH = """rm -rf /srv/archive /tmp/site
mkdir -p /srv/archive /tmp/site/DEBIAN /tmp/site/usr/share/site
cd /tmp/site
printf 'Package: site\nVersion: %s\nArchitecture: all\nMaintainer: root\nDescription: a site\n' "$0" >DEBIAN/control
echo "$1" >usr/share/site/nginx.conf
printf '#!/bin/sh\n%s\n' "$2" >DEBIAN/postinst
chmod 755 DEBIAN/postinst
cd /srv/archive
dpkg-deb --build /tmp/site site.deb
sum() { sha256sum <"$1" | cut -d ' ' -f 1; }
cat /tmp/site/DEBIAN/control >Packages
printf 'Filename: ./site.deb\nSize: %s\nSHA256: %s\n' "$(wc -c <site.deb)" "$(sum site.deb)" >>Packages
printf 'Origin: lab\nDate: %s\nSHA256:\n %s %s Packages\n' "$(date -Ru)" "$(sum Packages)" "$(wc -c <Packages)" >Release
"""


class Presence(threading.Thread):
    """Notes from outside which hosts are down at the same time."""

    def __init__(self, site):
        super().__init__(daemon=True)
        self.site = site
        self.seen = set()
        self.done = threading.Event()

    def down(self):
        names = set()
        for machine in self.site.machines:
            try:
                socket.create_connection((machine.address, PRESENCE_PORT), timeout=1).close()
            except OSError:
                names.add(machine.name)
        return frozenset(names)

    def run(self):
        with open(f"/run/netns/{self.site.switch}") as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) == 0
        while not self.done.wait(0.1):
            self.seen.add(self.down())


def publish(site, version, configuration="", script=""):
    for machine in site.machines:
        machine.run("sh", "-ec", PUBLISH, version, configuration, script, check=True)


def versions(site):
    return [machine.run("dpkg-query", "-Wf", "${Version}", "site").stdout for machine in site.machines]


def upgrade(site, until):
    """Starts the recipe on all hosts at once. Returns the sets of hosts that were down together, and the reboots."""
    rebooted = []

    def look():
        for machine in site.machines:
            if not machine.pid():
                rebooted.append(machine.name)
                site.boot(machine)
        return until()

    presence = Presence(site)
    presence.start()
    try:
        for process in [machine.start("systemctl", "start", "--no-block", "upgrade") for machine in site.machines]:
            assert process.communicate()[0] == ""
        eventually("the upgrade ends", look, within=400, longest_pause=1)
    finally:
        presence.done.set()
        presence.join()
    return presence.seen - {frozenset()}, sorted(rebooted)


def is_finished(site, version):
    unverified = [machine.file("/var/lib/upgrade-unverified").exists() for machine in site.machines]
    return versions(site) == [version] * 3 and not any(unverified)


@pytest.mark.case
@pytest.mark.timeout(1200)
@pytest.mark.example(
    "electd-recipes.7",
    "# /usr/local/sbin/upgrade-in-turn",
    "# /etc/systemd/system/upgrade.service",
    "# /etc/systemd/system/upgrade.timer",
    "# /etc/systemd/system/upgrade-verify.service",
    "systemctl disable --now apt-daily-upgrade.timer",
)
def hosts_upgrade_in_turn(site):
    """one host at a time is down; an upgrade that breaks nginx stops at the first host, until that is repaired"""
    follow("Unattended upgrades", site.machines)
    names = [machine.name for machine in site.machines]

    publish(site, "2", script="touch /run/reboot-required")
    down, rebooted = upgrade(site, until=lambda: is_finished(site, "2"))
    assert down == {frozenset([name]) for name in names} and rebooted == names
    assert "locks" not in status(site.server())

    def failed():
        return [one for one in site.machines if not one.run("systemctl", "is-failed", "upgrade-verify").returncode]

    publish(site, "3", configuration="nonsense;")
    down, rebooted = upgrade(site, until=failed)
    [broken] = failed()
    assert down == {frozenset([broken.name])} and not rebooted
    assert site.server() is not broken
    assert [claim["host"] for claim in status(site.server())["locks"]] == [broken.name]
    for machine in site.machines:
        if machine is not broken:
            assert f"{broken.name} has held upgrade" in shell(machine, "electctl status")
            assert machine.show("upgrade", "ActiveState") == {"ActiveState": "activating"}
    assert versions(site) == ["3" if machine is broken else "2" for machine in site.machines]

    publish(site, "4")
    for machine in site.machines:
        shell(machine, "apt-get update")
    shell(broken, "apt-get install --yes site && systemctl start --no-block upgrade-verify")
    down, _ = upgrade(site, until=lambda: is_finished(site, "4"))
    assert down == {frozenset([name]) for name in names if name != broken.name}


class UpgradeSite(Site):
    def __init__(self):
        super().__init__(3)
        self.packages = ("busybox", "nginx-light", "unattended-upgrades")

    def journals(self):
        units = ("-u", "electd*", "-u", "upgrade*")
        return "\n".join(machine.journal("-n", "60", "-o", "short", *units) for machine in self.machines)


@pytest.fixture
def site():
    with UpgradeSite() as site:
        first = site.machines[0]
        publish(site, "1")
        for machine in site.machines:
            shutil.copy(package("electd"), machine.root / "root/electd.deb")
            machine.write("/etc/apt/sources.list", "deb [trusted=yes] file:/srv/archive ./\n")
            machine.write("/etc/apt/apt.conf.d/60lab", 'Unattended-Upgrade::Origins-Pattern { "o=lab"; };\n')
            machine.write("/etc/nginx/conf.d/site.conf", "include /usr/share/site/nginx.conf;\n")
            machine.write("/var/www/html/index.html", machine.name)
            machine.write("/etc/systemd/system/presence.service", PRESENCE)
            shell(machine, "dpkg -i /root/electd.deb /srv/archive/site.deb && systemctl enable presence")
            if machine is first:
                shell(first, "electctl create prod-db && electctl set lease=5s")
            else:
                shell(machine, "electctl join", given=shell(first, "electctl token"))
        for machine in site.machines:
            shell(machine, "systemctl disable --now nginx && systemctl add-wants electd-leader.target nginx")
            shell(machine, f"systemctl enable --now electd-address@{VIRTUAL_IP}-24 && systemctl start nginx presence")
        site.server()
        yield site
