# SPDX-License-Identifier: Apache-2.0
"""The advice about firewalld and ufw is followed on machines that run them."""

import re

import pytest

from harness.systemd.daemon import electctl
from harness.systemd.fleet import everywhere
from harness.systemd.setting_up import readme_hosts
from harness.systemd.units import doctor_findings

pytestmark = [pytest.mark.services(lab="firewalls"), pytest.mark.machines("installed")]

START = {
    "firewalld": "systemctl start firewalld; firewall-cmd --get-zones",
    "firewalld-zone": "systemctl start firewalld; firewall-cmd --zone=internal --change-interface=eth0",
    "ufw": "ufw --force enable",
}
# The command must name the port of the cluster, which need not be the default.
PORT = {"firewalld": 7377, "firewalld-zone": 7390, "ufw": 7400}


@pytest.mark.case
@pytest.mark.parametrize("setup", START)
def the_printed_command_opens_the_port(setup):
    """create, join and doctor print the same command, without which no host can join"""
    manager = setup.partition("-")[0]
    db1, db2, _ = readme_hosts()
    everywhere(f"systemctl stop firewalld; ufw disable; {START[setup]}", [db1, db2])
    said = electctl(db1, f"create prod --address 10.0.0.1:{PORT[setup]}")
    (command,) = re.findall(f"{manager} is active.* run '(.*)'", said)
    token = electctl(db1, "token")
    assert command in electctl(db2, f"join --timeout 3s --address 10.0.0.2:{PORT[setup]}", token, code=124)
    assert command in db1.run("electctl", "doctor").stdout
    assert "firewall-port" in doctor_findings(db1)
    everywhere(command, [db1, db2])
    assert manager not in electctl(db2, "join", token) + db1.run("electctl", "doctor").stdout
