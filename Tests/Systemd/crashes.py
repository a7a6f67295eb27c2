# SPDX-License-Identifier: Apache-2.0
"""Debian's own services crash on the leader. Each runs again there, or else on another host."""

import time

import pytest

from harness.pages import example
from harness.systemd import effects
from harness.systemd.fleet import everywhere, fleet, page
from harness.systemd.services import add, wait_until_all_on
from harness.systemd.units import write
from harness.waiting import eventually

pytestmark = [pytest.mark.services(lab="crashes"), pytest.mark.timeout(1800)]

PROBES = {name: effects.process(name) for name in ("nginx", "dhcpd", "exim4", "slapd")}
PROBES["postgres"] = effects.postgresql_write


def set_up(move_after):
    write(
        {
            "/etc/default/isc-dhcp-server": "INTERFACESv4=eth0\n",
            "/etc/dhcp/dhcpd.conf": "subnet 10.88.0.0 netmask 255.255.255.0 { range 10.88.0.200 10.88.0.210; }\n",
            "/etc/electd/electd.conf.d/move.conf": f"[Switch]\nMoveAfter={move_after}\n",
            "electd-leader.target.d/scripts.conf": example("electd-switch.8", "[Unit]\nWants=isc-dhcp-server"),
            "electd-leader.target.d/slapd.conf": "[Unit]\nWants=slapd.service\n",
        }
    )
    everywhere("""
        runuser -u postgres -- psql -c 'CREATE ROLE root SUPERUSER LOGIN' -c 'CREATE TABLE writes (n int)'
        systemctl restart electd-switch
    """)
    add("postgresql.service nginx.service")
    return fleet.agreed()


def wait_until_gone(watch, name):
    eventually(f"{name} has ended", lambda: not watch.places[name], within=15)


@pytest.mark.case
@pytest.mark.example("electd-switch.8", "[Unit]\nWants=isc-dhcp-server")
def crashed_services_restart():
    """PostgreSQL, nginx, dhcpd, exim4 and slapd return after SIGKILL, exim4 after an upgrade; a stop by hand lasts"""
    leader = set_up("0")
    with effects.Effects(fleet.machines, PROBES) as watch:
        wait_until_all_on(leader, watch)
        watch.overlaps.clear()
        for name in PROBES:
            watch.gaps = {}
            leader.run("pkill", "-KILL", "-x", name, check=True)
            wait_until_gone(watch, name)
            wait_until_all_on(leader, watch)
            print(f"  {name} was away for {watch.gaps[name]:.1f} s")
        leader.run("sh", "-c", "DEBIAN_FRONTEND=noninteractive dpkg -i /root/packages/exim4*", check=True)
        wait_until_all_on(leader, watch)
        leader.run("systemctl", "stop", "nginx", "isc-dhcp-server", "exim4", "slapd", check=True)
        leader.run("su", "postgres", "-c", "pg_ctlcluster $(pg_lsclusters -h | cut -d' ' -f1,2) stop", check=True)
        time.sleep(5)
        assert not any(watch.places.values()), f"started again: {watch.places}{leader.journal('-n', '30')}"
        leader.run("systemctl", "restart", "electd-leader.target", check=True)
        wait_until_all_on(leader, watch)
        assert not watch.overlaps, f"on two hosts at once: {watch.overlaps}"


@pytest.mark.case
def broken_services_move():
    """PostgreSQL, dhcpd and nginx each move the job if they cannot start again"""
    files = {
        "postgres": "/etc/postgresql/*/main/postgresql.conf",
        "dhcpd": "/etc/dhcp/dhcpd.conf",
        "nginx": "/etc/nginx/nginx.conf",
    }
    leader = set_up("8s")
    with effects.Effects(fleet.machines, PROBES) as watch:
        # The services have started on every host, before they became leader units.
        wait_until_all_on(leader, watch)
        watch.overlaps.clear()
        for name, file in files.items():
            wait_until_all_on(leader, watch)
            epoch, began = page(leader).epoch, time.monotonic()
            leader.run("sh", "-ec", f"echo broken = broken >>$(echo {file}); pkill -KILL -x {name}", check=True)
            eventually("another host leads", lambda host=leader, last=epoch: page(host).epoch > last, within=60)
            leader.run("sh", "-ec", f"sed -i /^broken/d {file}; systemctl restart electd-switch", check=True)
            leader = fleet.agreed(above=epoch)
            wait_until_all_on(leader, watch)
            print(f"  {name}: all ran on the next host after {time.monotonic() - began:.1f} s")
        assert not watch.overlaps, f"on two hosts at once: {watch.overlaps}"
