# SPDX-License-Identifier: Apache-2.0
"""Images that install and set up electd during their first boot, while the machine ID is only in memory."""

import shutil

import pytest

from harness.systemd.fleet import fleet, status
from harness.systemd.units import own_processes
from harness.waiting import eventually

# systemd.unit(5) recommends this ordering for a unit with ConditionFirstBoot=.
ENROL = """[Unit]
ConditionFirstBoot=yes
Wants=first-boot-complete.target
Before=first-boot-complete.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=dpkg --install /root/electd.deb
ExecStart=sh -e /root/enrol

[Install]
WantedBy=multi-user.target
"""
BINDING = "/var/lib/electd/machine"


@pytest.fixture
def image():
    """The fleet's client, switched off. Its next boot is a first boot, and runs the script /root/enrol."""
    leader = fleet.ready()
    machine = fleet.client
    machine.switch_on()
    shutil.copy(fleet.package, machine.root / "root/electd.deb")
    machine.write("/root/token", leader.run("electctl", "token", check=True).stdout, mode=0o600)
    machine.write("/etc/systemd/system/enrol.service", ENROL)
    machine.run("systemctl", "enable", "enrol.service", check=True)
    # It would ask for a password on the console.
    machine.run("systemctl", "mask", "systemd-firstboot.service", check=True)
    machine.cut()
    machine.write("/etc/machine-id", "uninitialized\n")
    return machine


def check_boot_and_clone(machine):
    """The first boot must finish with a member that survives a restart, and a clone of its disk must be refused."""
    machine.boot()
    assert machine.is_active("enrol.service"), machine.journal("-u", "enrol.service")
    assert machine.is_active("systemd-machine-id-commit.service"), "the machine ID was never only in memory"
    eventually("the state is bound to the machine", machine.file(BINDING).exists, within=90)
    machine.run("sh", "-c", "systemctl restart electd && electctl wait-leader --timeout 1min", check=True)
    check_clone(machine)


def check_clone(machine):
    machine.cut()
    machine.write("/etc/machine-id", "1" * 32 + "\n")
    machine.boot()
    eventually("the clone is refused", lambda: "was made under another /etc/machine-id" in machine.journal("-b"))
    assert not machine.is_active("electd.service")


@pytest.mark.case
@pytest.mark.ci
def joined_at_the_first_boot(image):
    """a unit that the first boot waits for installs electd and joins, and a clone of that host is refused"""
    image.write("/root/enrol", "electctl join </root/token\n")
    check_boot_and_clone(image)
    assert image.name in [member["name"] for member in status(fleet.agreed())["members"]]
    fleet.agreed().run("electctl", "remove", image.name, check=True)


@pytest.mark.case
@pytest.mark.parametrize("command", ["create trial", "join"])
def daemon_only_at_the_first_boot(image, command):
    """the first boot ends with one process, and the helpers have never run"""
    image.write("/root/enrol", f"electctl {command} </root/token\n")
    image.boot()
    assert image.is_active("enrol.service"), image.journal("-u", "enrol.service")
    eventually("only the daemon runs", lambda: own_processes(image) == [("electd", "electd")])
    assert "Started" not in image.journal("-u", "electd-switch", "-u", "electd-guard")
    image.run("systemctl", "is-system-running", check=True)


@pytest.mark.case
def configured_at_the_first_boot(image):
    """the same holds with Join=, even if electd is restarted as a member before the machine ID is stored"""
    member = fleet.machines[0]
    image.write("/etc/electd/cluster.key", member.file("/etc/electd/cluster.key").read_text(), mode=0o600)
    image.write("/etc/electd/electd.conf", f"[Cluster]\nName=lab\nJoin={member.address}\n")
    image.write("/root/enrol", "electctl wait-ready --timeout 1min\nsystemctl restart electd\n")
    check_boot_and_clone(image)


@pytest.mark.case
def power_cut_during_the_first_boot(image):
    """a host that loses its first machine ID after `create` is not taken for a clone, and is bound to the second"""
    image.write("/root/enrol", "electctl create trial\ntouch /root/created\nsleep infinity\n")
    image.boot(waits=False)
    eventually("the cluster exists", image.file("/root/created").exists, within=90)
    image.cut()
    assert not image.file(BINDING).exists()
    image.write("/root/enrol", "electctl wait-leader --timeout 1min\n")
    check_boot_and_clone(image)


@pytest.mark.case
def switched_off_right_after_the_first_boot(image):
    """a clone is refused even if the original has stopped before the daemon's next check of its files"""
    image.write("/root/enrol", "electctl create trial\nsystemctl restart electd\n")
    image.boot()
    image.run("systemctl", "--no-block", "poweroff")
    eventually("it is off", lambda: not image.pid(), within=60)
    check_clone(image)
