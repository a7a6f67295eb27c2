# SPDX-License-Identifier: Apache-2.0
"""The cluster key under systemd, which passes the key file to the daemon only when it starts."""

import pytest

from harness.systemd.daemon import KEY, follower, moved, says
from harness.systemd.fleet import fleet, page, status
from harness.waiting import eventually


@pytest.mark.case
def key_is_only_a_credential():
    """doctor, token and key rotate find a key that only LoadCredential= names, each in its own daemon's unit"""
    machine, _ = follower()
    drop_in = "/etc/systemd/system/electd.service.d/key.conf"
    first = (machine.root / KEY[1:]).read_text()
    machine.run("mv", KEY, "/srv/cluster.key", check=True)
    machine.write(drop_in, "[Service]\nLoadCredential=cluster.key:/srv/cluster.key\n")
    paths = "[Paths]\nState=/srv/web\nRuntime=/run/web\n"
    machine.write("/srv/web.conf", f"[Cluster]\nName=web\nKey=/srv/web.key\n[Node]\nListen=127.0.0.1:7400\n{paths}")
    try:
        machine.run("sh", "-c", "systemctl daemon-reload && systemctl restart electd", check=True)
        fleet.agreed()
        said = machine.run("electctl", "doctor").stdout
        assert "/srv/cluster.key" in said and KEY not in said, said
        machine.run("electctl", "token", check=True)

        second = """electctl create web --config /srv/web.conf && mv /srv/web.key /srv/web.secret &&
            systemd-run --unit=web -p Type=notify -p LoadCredential=cluster.key:/srv/web.secret \\
                electd --config /srv/web.conf &&
            export ELECTD_SOCKET=/run/web/electd.sock && electctl wait-leader --timeout 20s &&
            cp /srv/web.secret /srv/web.old && electctl key rotate && ! cmp /srv/web.secret /srv/web.old"""
        machine.run("sh", "-c", second, check=True)
        assert (machine.root / "srv/cluster.key").read_text() == first, "the key of the first cluster has changed"
    finally:
        machine.run("sh", "-c", f"systemctl stop web; rm -rf {drop_in} /srv/web* /run/web; mv /srv/cluster.key {KEY}")
        machine.run("sh", "-c", "systemctl daemon-reload && systemctl restart electd")


@pytest.mark.case
def key_comes_late():
    """a missing cluster key does not delay the boot, and the daemon uses the key as soon as it is there"""
    machine, leader = follower()
    with moved(machine, KEY) as bring:
        machine.reboot()
        state = machine.run("systemctl", "is-system-running").stdout.strip()
        assert state == "running", f"the boot ends as {state}"
        assert f"waiting for the cluster key {KEY}" in says(machine), says(machine)
        told = machine.run("electctl", "status")
        assert told.returncode == 4 and KEY in told.stdout, f"electctl status says {told}"
        bring()
        assert fleet.agreed() is leader, "the leader has changed"
    fleet.job_runs_on(leader)


@pytest.mark.case
def key_is_away_for_a_restart():
    """the daemon works again as soon as a cluster key that was missing during a restart is back"""
    machine, leader = follower()
    with moved(machine, KEY) as bring:
        machine.run("systemctl", "restart", "electd.service", check=True)
        bring()
    fleet.agreed()
    eventually("an answer of the daemon", lambda: status(machine).get("leader") == leader.name)


def copy_key(giver, taker):
    taker.write(KEY, (giver.root / KEY[1:]).read_text(), mode=0o600)


def lack_the_new_key(*names):
    """Waits until the first machine reports that exactly these hosts lack the new key."""
    machine = fleet.machines[0]
    look = lambda: status(machine).get("without_new_key", []) == list(names)
    eventually(f"{machine.name} says that {names} lack the new key", look)


@pytest.mark.case
def key_rotates():
    """the leader stays the same while each host gets a new key by `electctl key rotate` or a restart"""
    leader = fleet.ready()
    epoch = page(leader).epoch
    first, second, third = fleet.machines
    old = (first.root / KEY[1:]).read_text()
    first.run("electctl", "key", "rotate", check=True)
    assert (first.root / KEY[1:]).read_text() != old, "the key file still has the old key"
    lack_the_new_key("h2", "h3")
    done = second.run("electctl", "key", "rotate")
    assert done.returncode == 5 and "copy the key file from h1" in done.stderr, f"h2 says {done}"

    # Restart the host that has both keys, and one that has only the old key.
    for machine in (first, third):
        machine.run("systemctl", "restart", "electd", check=True)
        assert fleet.agreed() is leader and page(leader).epoch == epoch, "the leader has changed"
    lack_the_new_key("h2", "h3")
    copy_key(first, second)
    second.run("electctl", "key", "rotate", check=True)
    lack_the_new_key("h3")
    copy_key(first, third)
    third.run("systemctl", "restart", "electd", check=True)
    lack_the_new_key()
    for machine in fleet.machines:
        eventually(
            f"the end of the old key on {machine.name}",
            lambda: "the old one is no longer accepted" in machine.journal("-b", "-u", "electd"),
        )
        said = machine.run("electctl", "doctor").stdout
        assert "another cluster key" not in said, said
    assert fleet.agreed() is leader and page(leader).epoch == epoch, "the leader has changed"
    # From now on, systemd passes the new key.
    third.reboot()
    fleet.ready()
