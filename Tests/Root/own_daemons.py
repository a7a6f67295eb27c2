# SPDX-License-Identifier: Apache-2.0
"""What an ordinary user is told who lacks the rights for a command."""

import os

import pytest

from harness.electctl import alone, does
from harness.processes import become, someone, unshared
from harness.setting_up import new_hosts, run


@pytest.mark.case
@pytest.mark.ci
def setup_names_the_missing_paths():
    """with a file of their own, users learn all keys that it lacks, are not sent to root, and get no stray files"""
    user = someone()
    with new_hosts() as (first, host, _):
        token = run(first, "create demo").stdout
        os.chown(host.directory, user.pw_uid, user.pw_gid)
        host.inside = become(user)
        host.configuration.write_text("[Cluster]\nName=demo\n[Node]\nName=n2\n")
        for line in ("create demo", "join", f"init --member n2={host.endpoint}"):
            said = run(host, line, token, status=5).stderr
            assert "Key= in [Cluster], State= in [Paths], Runtime= in [Paths]" in said and "root" not in said, said
        host.configuration.write_text(f"[Cluster]\nKey={host.directory}/key\n")
        assert "own: State= in [Paths], Runtime=" in run(host, "create demo", status=5).stderr
        assert "write State=" in run(host, "create demo --state-dir state", status=2).stderr
        assert os.listdir(host.directory) == ["electd.conf"]
        host.configuration.write_text(f"[Cluster]\nKey={host.directory}/key\n[Paths]\nState={host.state}\n")
        assert "warning: this user may not write /run/electd" in run(host, "join", token).stderr
        assert "as root; for a daemon of your own" in does(host, "create", "demo", ask=False, status=5)
        assert "take --config" in does(host, "token", status=2)
        host.inside += ["env", f"ELECTD_SOCKET={host.socket}"]
        assert "name that file with --config" in does(host, "token", ask=False, status=78)


@pytest.mark.case
@pytest.mark.ci
def refusal_names_both_groups():
    """the first refusal of a change names both groups that it needs"""
    with alone() as host:
        (host.directory / "group").write_text("electd:x:4711:\nelectd-admin:x:4712:\n")
        os.chown(host.socket, 0, 4711)
        inside = [*unshared("--mount", setup=f"mount --bind {host.directory}/group /etc/group"), *become(someone())]
        assert "'usermod -aG electd,electd-admin nobody'" in does(host, "drain", inside=inside, status=5)
