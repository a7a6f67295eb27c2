# SPDX-License-Identifier: Apache-2.0
"""Restores the machines before each case. The marker `machines` selects their state, and `services` their packages."""

import pytest

from harness.systemd import named
from harness.systemd.fleet import everywhere, fleet
from harness.systemd.readiness import add_service_network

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
    """pytest keeps the snapshots until a case asks for another lab."""
    fleet.packages = PACKAGES[request.param]
    with fleet:
        if request.param == "recipes":
            # Debian starts it at boot, on the port that HAProxy needs.
            everywhere("systemctl disable nginx")
        fleet.take_snapshots()
        yield fleet


@pytest.fixture(autouse=True)
def restored(request, lab):
    marker = request.node.get_closest_marker("machines")
    lab.restore(marker.args[0] if marker else "configured")
    if lab.packages == PACKAGES["recipes"]:
        add_service_network()


@pytest.fixture(autouse=bool(named.INSTANCE))
def bystander(request, lab, restored):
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
