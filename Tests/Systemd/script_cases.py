# SPDX-License-Identifier: Apache-2.0
"""Services without any rights ask who leads."""

import pytest

from harness.systemd.fleet import fleet


@pytest.mark.case
@pytest.mark.ci
def dynamic_user_asks():
    """a service with DynamicUser=yes gets root's answers, and is told the group that other commands need"""
    leader = fleet.ready()
    service = ["systemd-run", "--quiet", "--wait", "--pipe", "--collect", "--property=DynamicUser=yes"]
    for machine in (leader, fleet.others(leader)[0]):
        for command in ("leader --print name,host,epoch", "is-leader", "wait-leader", "members --up", "job -q --wait"):
            words = ["electctl", *command.split()]
            root, dynamic = machine.run(*words), machine.run(*service, *words)
            assert (dynamic.returncode, dynamic.stdout) == (root.returncode, root.stdout), dynamic
    assert f"Leader   {leader.name}" in leader.run(*service, "electctl", "status", check=True).stdout
    refused = leader.run(*service, "electctl", "history")
    assert refused.returncode == 5, refused
    assert "usermod -aG electd " in refused.stderr
