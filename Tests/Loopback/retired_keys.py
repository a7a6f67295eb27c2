# SPDX-License-Identifier: Apache-2.0
"""A retired cluster key opens no member, and the manual's procedures after a leak retire the leaked key.

Each case ends by trying the old token or the copied disk. Tests/Root/keys.py has the ordinary course of a rotation.
"""

import contextlib
import json
import shutil
import signal
import subprocess
import time

import pytest

from harness import pages
from harness.electctl import does, findings
from harness.hosts import Cluster, free_ports
from harness.paths import PROGRAMS
from harness.setting_up import own_paths, reinstall, run, set_up, start
from harness.waiting import eventually

pytestmark = pytest.mark.slow

NO_NEW_KEY = "no new key was created"
NAMES = ["db1", "db2", "db3", "app1", "guest1", "guest2"]


class Site:
    """The voters db1 to db3 and the observer app1, each with its own key file, and two hosts that try tokens."""

    def __init__(self, hosts):
        self.db1, self.db2, self.db3, self.app1, *self.guests = hosts
        token = set_up(self.db1, "create prod").stdout
        for host, line in ((self.db2, "join"), (self.db3, "join"), (self.app1, "join --observer")):
            set_up(host, line, token)

    def stop(self, host):
        host.send(signal.SIGTERM)
        host.ended()
        eventually(f"{host.name} is down", lambda: not members(self.db1)[host.name]["up"])

    def pass_key(self, *hosts):
        """Gives db1's key to these hosts, as the manual says."""
        for host in hosts:
            shutil.copy(key_file(self.db1), key_file(host))
            assert does(host, "key", "rotate").endswith(NO_NEW_KEY)

    def assert_locked_out(self, old_token, host):
        """The old token gets nothing from this host, while its own token gets the members."""
        for guest, token in zip(self.guests, (old_token, token_of(host)), strict=True):
            reinstall(guest)
            run(guest, "join --observer", token)
            guest.inside = [*own_paths(guest), f"ELECTD_CONF_CLUSTER_JOIN={host.endpoint}"]
            start(guest)
        stale, control = self.guests
        eventually("the current token reads the members", lambda: members(control))
        # A handshake is repeated at least twice a second.
        time.sleep(1)
        assert not members(stale), f"the old token reads the members from {host.name}"
        for guest in self.guests:
            guest.kill()
            guest.inside = own_paths(guest)


@contextlib.contextmanager
def new_site():
    with Cluster(PROGRAMS, [f"127.0.0.1:{port}" for port in free_ports(len(NAMES))], names=NAMES) as cluster:
        for host in cluster.hosts:
            reinstall(host)
            host.inside = own_paths(host)
        yield Site(cluster.hosts)


def key_file(host):
    return host.directory / "cluster.key"


def token_of(host):
    return run(host, "token").stdout


def members(host):
    return {member["name"]: member for member in host.status()["members"]}


def await_end(*hosts):
    for host in hosts:
        eventually(f"{host.name} ends the rotation", lambda: "without_new_key" not in host.status())


def printed(section, command):
    """The words after `electctl` in a command that this section of electd-troubleshooting(7) must print."""
    text = pages.read("electd-troubleshooting.7").split(f"=== {section}\n")[1].split("\n==")[0]
    assert f"`electctl {command}`" in text, f"'{section}' does not print 'electctl {command}'"
    return command


def follow_key_has_leaked(site, *others):
    """Carries out the procedure on db1. Returns how often its third step was needed."""

    def step(host, command):
        return does(host, *printed("A key has leaked", command).split())

    def copy_key_to(hosts):
        for host in hosts:
            shutil.copy(key_file(site.db1), key_file(host))
            step(host, "key rotate")

    step(site.db1, "set admission=approve")
    step(site.db1, "members")
    rounds = 1
    while (reply := step(site.db1, "key rotate --force")).endswith(NO_NEW_KEY):
        assert rounds < 3, reply
        copy_key_to([host for host in others if host.name in reply])
        rounds += 1
    assert "holds a new key" in reply, reply
    copy_key_to(others)
    for host in (site.db1, *others):
        eventually(f"no line Key on {host.name}", lambda host=host: "\nKey " not in step(host, "status"))
        assert host.status()["leader"]
    assert "approve" in step(site.db1, "settings")
    return rounds


@pytest.mark.case
def later_host_retires_the_key():
    """a host that is reinstalled after a rotation retires the old key of its token, although a member is down"""
    with new_site() as site:
        old = token_of(site.db1)
        does(site.db1, "set", "admission=approve")
        assert json.loads(does(site.db1, "key", "rotate", "--json"))["key_created"]
        site.pass_key(site.db2, site.db3, site.app1)
        await_end(site.db1, site.db2, site.db3, site.app1)
        site.stop(site.app1)
        reinstall(site.db3)
        run(site.db3, "join", token_of(site.db1))
        start(site.db3)
        # It does so even before it is a member again.
        eventually("db3 retires the key", lambda: "no longer accepted" in site.db3.journal)
        site.assert_locked_out(old, site.db3)


@pytest.mark.case
def later_host_begins_the_next_rotation() -> None:
    """a host that has joined after a rotation does not take the next one for a repetition, even after a restart"""
    with new_site() as site:
        does(site.db1, "key", "rotate")
        site.pass_key(site.db2, site.db3, site.app1)
        await_end(site.db1, site.db2, site.db3, site.app1)
        later = site.guests[0]
        set_up(later, "join --observer", token_of(site.db1))
        eventually("it retires the key", lambda: "no longer accepted" in later.journal)
        for host in (later, site.app1):
            site.stop(host)
            start(host)
            does(host, "wait-leader")
        assert "since a moment ago" in does(site.app1, "key", "rotate", status=5)
        assert "holds a new key" in does(later, "key", "rotate")


@pytest.mark.case
def one_force_is_enough():
    """a rotation waits for a member that is down until one member is forced; the others absorb one more --force"""
    with new_site() as site:
        old = token_of(site.db1)
        does(site.db1, "set", "admission=approve")
        site.stop(site.app1)
        does(site.db1, "key", "rotate")
        site.pass_key(site.db2, site.db3)
        eventually("db3 waits for app1", lambda: site.db3.status()["without_new_key"] == ["app1"])
        assert "key-rotation-unfinished" in findings(site.db3)
        does(site.db1, "key", "rotate", "--force")
        await_end(site.db1, site.db2, site.db3)
        assert "key-rotation-unfinished" not in findings(site.db3)
        assert does(site.db2, "key", "rotate", "--force").endswith(NO_NEW_KEY)
        assert does(site.db3, "key", "rotate", status=5).endswith(NO_NEW_KEY)
        site.assert_locked_out(old, site.db3)

        start(site.app1)
        site.pass_key(site.app1)
        eventually("app1 is back", lambda: members(site.db1)["app1"]["up"])


@pytest.mark.case
def two_members_have_missed_a_rotation():
    """two members that return together with the old key get back in with the new key file, as one does"""
    with new_site() as site:
        old = token_of(site.db1)
        does(site.db1, "set", "admission=approve")
        away = (site.db3, site.app1)
        for host in away:
            site.stop(host)
        does(site.db1, "key", "rotate", "--force")
        site.pass_key(site.db2)
        await_end(site.db1, site.db2)
        for host in away:
            start(host)
        # A handshake is repeated at least twice a second, so the two then answer each other.
        time.sleep(1)
        assert "copy the key file" in does(site.app1, "key", "rotate", status=5)
        site.pass_key(site.app1, site.db3)
        eventually("both are back", lambda: all(member["up"] for member in members(site.db1).values()))
        await_end(*away)
        site.assert_locked_out(old, site.db3)


@pytest.mark.case
@pytest.mark.parametrize("app1", ["dead", "overlooked"])
def key_has_leaked(app1):
    """the procedure replaces the leaked key, although an earlier rotation is unfinished"""
    with new_site() as site:
        others = [site.db2, site.db3]
        if app1 == "dead":
            site.stop(site.app1)
        else:
            others.append(site.app1)
        does(site.db1, "key", "rotate")
        site.pass_key(site.db2, site.db3)
        leaked = token_of(site.db1)
        assert follow_key_has_leaked(site, *others) > 1
        site.assert_locked_out(leaked, site.db3)


@pytest.mark.case
def identity_has_leaked():
    """after the procedure, db3 is back, and a copy of its disk can neither give commands nor hear the members"""

    def step(command):
        return printed("An identity has leaked", command)

    with new_site() as site:
        db1, db3, copy = site.db1, site.db3, site.app1
        does(db1, "remove", "app1")
        copy.ended()
        site.stop(db3)
        disk = shutil.copytree(db3.directory, db3.directory.with_name("disk"), ignore=shutil.ignore_patterns("run"))

        def start_copy():
            reinstall(copy)
            shutil.copytree(disk, copy.directory, dirs_exist_ok=True)
            copy.configuration.write_text(copy.configuration.read_text().replace(db3.endpoint, copy.endpoint))
            start(copy)

        start_copy()
        eventually("the copy commands", lambda: copy.electctl("set", "db3", "label=by=copy")[0] == 0)

        does(db1, *step("set admission=approve").split())
        does(db1, *step("remove db3 --force").split(), "--yes")
        follow_key_has_leaked(site, site.db2)
        run(db3, f"{step('leave --force')} --yes")
        does(db1, *step("add db3").split())
        assert "db3 is a voter" in set_up(db3, step("join"), run(db1, step("token")).stdout).stderr

        # The disk is from before the removal, so the copy believes again that it is a member.
        start_copy()
        assert copy.electctl("set", "admission=open", "--timeout", "3s")[0] != 0
        assert "approve" in does(db1, "settings") and not copy.status()["leader"]


@pytest.mark.case
@pytest.mark.parametrize("earlier_rotation", ["none", "unfinished"])
def survivor_has_missed_a_rotation(earlier_rotation):
    """after the steps for a lost majority, the retired key is invalid again, and a former voter can return"""

    def step(command):
        return printed("A majority is lost", command)

    with new_site() as site:
        survivor = site.db3
        is_unfinished = earlier_rotation == "unfinished"
        if is_unfinished:
            does(site.db1, "key", "rotate")
            site.pass_key(survivor)
        old = token_of(site.db1)
        site.stop(survivor)
        if is_unfinished:
            site.pass_key(site.db2, site.app1)
            await_end(site.db1, site.db2, site.app1)
        does(site.db1, "set", "admission=approve")
        assert "holds a new key" in does(site.db1, "key", "rotate", "--force")
        site.pass_key(site.db2, site.app1)
        await_end(site.db1, site.db2, site.app1)
        for host in (site.db1, site.db2, site.app1):
            host.kill()

        assert "cluster key" in run(survivor, f"{step('recover --keep db1,db2,db3')} --yes").stdout
        start(survivor)
        does(survivor, "wait-leader")
        assert "approve" not in does(survivor, step("settings"))
        does(survivor, "set", "admission=approve")
        rotate = step("key rotate --force").split()
        if is_unfinished:
            # This only ends the earlier rotation, whose new key the others have retired since.
            assert does(survivor, *rotate).endswith(NO_NEW_KEY)
        assert "holds a new key" in does(survivor, *rotate)
        run(site.db1, f"{step('leave --force')} --yes")
        run(site.db1, step("join"), run(survivor, step("token")).stdout)
        start(site.db1)
        # With admission=approve, a new identity takes the place of an old one only on request.
        eventually("db1 returns", lambda: survivor.electctl(*step("replace db1 --by db1").split())[0] == 0)
        for host in (survivor, site.db1):
            await_end(host)
            site.assert_locked_out(old, host)


def restore_first_key(site, *later, is_forgotten=True):
    """These hosts join anew after two rotations, and then get the first key file. Returns the first token.

    With `is_forgotten` they have no hash of that key, as if it were older than the sixteen that a Hello names.
    """
    db1 = site.db1
    first_token = token_of(db1)
    first_file = key_file(db1).read_text()
    others = [host for host in (site.db2, site.db3) if host not in later]
    for host in later:
        does(db1, "remove", host.name, "--force", "--yes")
        host.ended()
        run(host, "leave --yes")
    for _ in range(2):
        assert "holds a new key" in does(db1, "key", "rotate", "--force")
        site.pass_key(*others)
        await_end(db1, *others)
    for host in later:
        set_up(host, "join --observer" if host is site.app1 else "join", token_of(db1))
        await_end(host)
    does(db1, "set", "admission=approve")
    for host in later:
        host.kill()
        key_file(host).write_text(first_file)
        if is_forgotten:
            stored = host.state / "cluster.keys"
            stored.write_bytes(stored.read_bytes()[:32])
        start(host)
    return first_token


@pytest.mark.case
def old_key_file_on_a_later_host():
    """a host has learned of the keys that were retired before it joined, and ignores a file with one of them"""
    with new_site() as site:
        first_token = restore_first_key(site, site.app1, is_forgotten=False)
        eventually("app1 warns of the file", lambda: "has an older cluster key" in site.app1.journal)
        # The token for the control comes from app1, and must have the current key in spite of that file.
        site.assert_locked_out(first_token, site.app1)
        assert "without_new_key" not in site.db2.status()


@pytest.mark.case
def forgotten_key_file_on_a_later_host():
    """the members name the host that has taken an old key file for a new one, and the manual's repair works"""
    with new_site() as site:
        db1, db2, later = site.db1, site.db2, site.app1
        first_token = restore_first_key(site, later)
        eventually("db2 seems to lag", lambda: db2.status().get("without_new_key") == ["db1", "db2", "db3"])

        shutil.copy(key_file(later), key_file(db2))
        assert "If it came from app1, that host has an old key file" in does(db2, "key", "rotate", status=5)
        for host in (later, db2):
            shutil.copy(key_file(db1), key_file(host))
        does(later, *printed("An old key file was restored", "key rotate").split())
        await_end(db1, db2, later)
        site.assert_locked_out(first_token, later)


@pytest.mark.case
def forgotten_key_file_on_two_later_hosts():
    """two hosts with the same old key file refuse the current key, and the manual's repair for that works"""

    def step(command):
        return printed("An old key file was restored", command).split()

    with new_site() as site:
        later = (site.db3, site.app1)
        first_token = restore_first_key(site, *later)
        eventually("app1 finds its key on db3", lambda: site.app1.status().get("without_new_key") == ["db1", "db2"])
        shutil.copy(key_file(site.db1), key_file(site.app1))
        assert "this is the old cluster key" in does(site.app1, "key", "rotate", status=5)

        key = subprocess.check_output([site.db1.programs / "electctl", *step("key generate -")], text=True)
        everyone = (site.db1, site.db2, *later)
        for host in everyone:
            key_file(host).write_text(key)
            does(host, *step("key rotate"))
        await_end(*everyone)
        for host in later:
            site.assert_locked_out(first_token, host)


@pytest.mark.case
def missed_rotation_is_always_named() -> None:
    """a host that has missed a rotation blames the key, even if a member that it does not know has called last"""
    with new_site() as site:
        site.stop(site.db3)
        does(site.db1, "key", "rotate", "--force")
        site.pass_key(site.db2, site.app1)
        for guest in site.guests:
            set_up(guest, "join", token_of(site.db1))
        start(site.db3)
        eventually("db3 names the key", lambda: "another cluster key" in site.db3.status()["text"])
        for _ in range(20):
            time.sleep(0.1)
            assert "another cluster key" in site.db3.status()["text"]
