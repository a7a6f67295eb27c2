# SPDX-License-Identifier: Apache-2.0
"""Boots the machines that the cases share. The marker `services` selects machines with further packages."""

import contextlib

import pytest

from harness.systemd import named
from harness.systemd.fleet import everywhere, fleet
from harness.systemd.readiness import service_network

PACKAGES = {
    "plain": (),
    "services": (
        *("postgresql", "postgresql-common", "redis-server", "nginx", "cron", "uuid-runtime"),
        *("postfix", "mosquitto", "memcached", "at", "vsftpd"),
        *("openssh-server", "openvpn", "libpam-systemd"),
    ),
    "crashes": ("postgresql", "nginx-light", "isc-dhcp-server", "exim4-base", "exim4-daemon-light", "slapd"),
    "recipes": ("haproxy", "keepalived", "redis-server", "curl", "nginx-light", "podman", "crun", "busybox-static"),
    "clients": ("python3", "nodejs"),
    "locks": ("sudo", "libpam-systemd"),
    "firewalls": ("firewalld", "ufw"),
    "keepalived": ("keepalived",),
}


def pytest_generate_tests(metafunc):
    marker = metafunc.definition.get_closest_marker("services")
    metafunc.parametrize("lab", [marker.kwargs["lab"] if marker else "plain"], indirect=True, ids=[pytest.HIDDEN_PARAM])


@pytest.fixture(scope="session", autouse=True)
def lab(request):
    """pytest keeps the machines until a case asks for another lab."""
    fleet.packages = PACKAGES[request.param]
    with fleet, contextlib.ExitStack() as extras:
        if request.param in ("services", "crashes"):
            fleet.client.cut()
        if request.param == "recipes":
            extras.enter_context(service_network())
            # Debian starts it at boot, on the port that HAProxy needs.
            everywhere("systemctl disable --now nginx")
        yield fleet


@pytest.fixture(autouse=True)
def forget_missed_renewals(lab):
    """Restarts each daemon that the case has disconnected, because it remembers a missed renewal for ten minutes.

    Otherwise a single stall of the test machine would make that host hand over its leadership in a later case."""
    yield
    for machine in lab.machines:
        if machine.was_pulled_out:
            machine.was_pulled_out = False
            machine.run("systemctl", "try-restart", "electd.service")


@pytest.fixture(autouse=bool(named.INSTANCE))
def bystander(request, lab):
    """Checks that a case in a named instance leaves the default cluster's job alone."""
    if request.node.name in named.SKIPPED:
        pytest.skip("is about the default cluster")
    if request.node.name in named.END_ALL_JOBS:
        yield
        return
    lab.ready()
    before = named.bystanders(lab.machines)
    yield
    after = named.bystanders(lab.machines)
    assert all(before[boot] == after[boot] != "0" for boot in before.keys() & after), f"{before} became {after}"
