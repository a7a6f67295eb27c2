# SPDX-License-Identifier: Apache-2.0
"""Daemons that a person sets up and starts by hand, without root or systemd."""

import re

import pytest

from harness.electctl import configure, does
from harness.hosts import LONG_LEASE, Cluster, free_ports
from harness.paths import PROGRAMS
from harness.setting_up import new_hosts, run, start


@pytest.mark.case
def init_with_another_port():
    """init, status and doctor name the missing Listen= first, and the cluster forms with the line that they advise"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        for host, port in zip(cluster.hosts, free_ports(3), strict=True):
            configure(host, host.endpoint, f"127.0.0.1:{port}")
            cause = f"the other hosts look for this one at {host.endpoint}, but electd listens on 127.0.0.1:{port}"
            code, said = host.init(cluster.members)
            assert code == 0 and f"warning: {cause}" in said, said
            line = re.search(r"'(Listen=.*?)'", said)[1]
            if host is cluster.hosts[0]:
                start(host)
                for command, status in (("status", 4), ("doctor", 1)):
                    said = does(host, command, status=status)
                    assert cause in said.splitlines()[0] and line in said, said
                host.kill()
            configure(host, "[Node]\n", f"[Node]\n{line}\n")
            assert "warning" not in host.init(cluster.members)[1]
        cluster.start()


@pytest.mark.case
def create_and_join_with_another_port():
    """both warn on standard error if --address is not among the addresses of Listen=, and still succeed"""
    with new_hosts() as (first, second, third):
        created = run(first, "create prod --address 127.0.0.1:7401")
        assert "add 'Listen=127.0.0.1:7401'" in created.stderr and len(created.stdout.split()) == 1, created
        assert "add 'Listen=127.0.0.2:7377'" in run(second, "join --address 127.0.0.2", created.stdout).stderr
        assert "warning" not in run(third, f"join --address {third.endpoint}", created.stdout).stderr
