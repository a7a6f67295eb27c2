# SPDX-License-Identifier: Apache-2.0
"""`electctl create`, `join` and `token` without systemd. Tests/Systemd/setup_cases.py has them with it."""

import contextlib
import fcntl
import itertools
import json
import os
import pty
import shutil
import signal
import subprocess
import termios
import textwrap

import pytest

from harness.electctl import hears, result, started
from harness.injection import injecting
from harness.setting_up import files, new_hosts, refused, reinstall, run, set_up, start
from harness.waiting import eventually


@pytest.mark.case
def three_commands_make_a_cluster():
    """each command says how many hosts may fail, changes nothing when repeated, and keeps a playbook's file"""
    with new_hosts() as (first, second, third):
        created = set_up(first, "create prod")
        token = created.stdout
        assert created.stderr.endswith("not fault-tolerant yet; failover needs 2 more hosts\n"), created
        assert "lease 2000 ms, heartbeat 200 ms" in first.electctl("timing")[1]
        assert run(first, "token").stdout == token
        second.configuration.write_text("[Node]\nPriority=7\n")
        said = set_up(second, "join", token).stderr
        assert said.endswith("n2 is an observer of prod: not fault-tolerant yet; failover needs 1 more host\n"), said
        assert second.configuration.read_text() == "[Node]\nPriority=7\n"
        (third.directory / "token").write_text(run(second, "token").stdout)
        said = set_up(third, f"join --witness --token-file {third.directory}/token").stderr
        assert said.endswith("n3 is a witness of prod: 1 of 3 hosts may fail\n"), said
        for host, line in ((first, "create prod"), (first, "join"), (second, "join"), (third, "join --witness")):
            before = files(host)
            assert run(host, line, token).stderr.endswith("1 of 3 hosts may fail\n")
            assert files(host) == before and before["cluster.key"][1] == 0o600

        # The first host is reinstalled, and its token names no other host.
        cluster = first.status()["cluster_id"]
        reinstall(first)
        eventually("n2 leads", lambda: second.status()["role"] == "leader")
        run(first, "join", token)
        refused(first, "create prod", "", "has the key of a cluster that may still run")
        start(first)
        eventually("join says what to do", lambda: "replace n1" in run(first, "join --timeout 1s", token, 124).stderr)
        assert first.status()["cluster_id"] == cluster
        eventually("n1 is replaced", lambda: second.electctl("replace", "n1", "--by", "n1")[0] == 0)
        assert run(first, "join", token).stderr.endswith("n1 is a voter of prod: 1 of 3 hosts may fail\n")


@pytest.mark.case
def no_default_is_written():
    """create and join write only what belongs to this host and its cluster, and do not speak of a job"""
    with new_hosts() as (first, second, _):
        created = run(first, "create prod")
        for host, done in ((first, created), (second, run(second, "join", created.stdout))):
            keys = {line.partition("=")[0] for line in host.configuration.read_text().splitlines() if "=" in line}
            assert "job" not in done.stderr and keys <= {"Name", "Join", "Address", "Listen"}, (done, keys)


@pytest.mark.case
@pytest.mark.slow
def an_ephemeral_observer_comes_and_goes():
    """an ephemeral observer is down when it stops, is forgotten, and returns; a new cluster has five votes to give"""
    with new_hosts() as (first, second, _):
        token = set_up(first, "create prod").stdout
        assert first.status()["settings"]["max_voters"] == 5
        run(second, "join --observer --witness", token, 2)
        said = set_up(second, "join --observer --forget-after 1s", token).stderr
        assert "n2 is an observer" in said, said
        assert "waits_for" not in first.status()["members"][1]
        refused(second, "join --forget-after 1h", token, "label=electd.forget-after=1h")
        second.send(signal.SIGTERM)
        second.ended()
        eventually("n2 is forgotten", lambda: "n2 forgotten" in first.electctl("history")[1])
        assert "n2 stopped" in first.electctl("history")[1]
        start(second)
        eventually("n2 is back", lambda: [member["up"] for member in first.status()["members"]] == [True, True])


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize(("options", "is_fault"), [("--forget-after 10min", False), ("", True)])
def doctor_excuses_a_scale_in(options, is_fault):
    """an observer that is down is a remark if it is ephemeral, and otherwise a fault"""
    with new_hosts() as (first, second, _):
        token = set_up(first, "create prod").stdout
        set_up(second, f"join --observer {options}", token)
        second.send(signal.SIGTERM)
        second.ended()
        eventually("n2 is down", lambda: not first.status()["members"][1]["up"])
        parts = json.loads(first.electctl("doctor", "--json")[1])["examinations"]
        found = [(one["word"], one["fault"]) for part in parts for one in part["findings"] if "n2" in one["sentence"]]
        assert found == [("way-silent", is_fault)]


@pytest.mark.case
def only_another_run_blocks():
    """create waits for no lock that any user can take, but refuses beside another run"""
    with new_hosts() as (host, _, _), contextlib.ExitStack() as stack:

        def lock(directory):
            descriptor = os.open(directory, os.O_RDONLY)
            stack.callback(os.close, descriptor)
            fcntl.flock(descriptor, fcntl.LOCK_EX)

        lock(host.directory)
        run(host, "create prod")
        assert (host.directory / ".lock").stat().st_mode & 0o077 == 0
        lock(host.directory / ".lock")
        refused(host, "create prod", "", "wait for it")


@pytest.mark.case
@pytest.mark.slow
def nothing_is_overwritten():
    """another cluster, name, role or address is refused, and so is founding again after a lost disk"""
    with new_hosts() as (first, second, third):
        token = set_up(first, "create prod").stdout
        namesake, other = run(second, "create prod").stdout, run(third, "create test").stdout
        refused(first, "create test", "", "is in the cluster prod")
        refused(first, "join", other, "is in the cluster prod")
        refused(first, "join", namesake, "another cluster key or id than the token")
        refused(first, "join --witness", token, "electctl set n1 role=witness")
        refused(first, "create prod --name n9", "", "is called n1")
        refused(first, "create prod --address 127.0.0.9", "", "another address")
        refused(second, "join", namesake, "prepared to create a cluster")
        refused(third, "create prod", "", "has Name=test, not prod")
        shutil.rmtree(third.state)
        refused(third, "create test", "", "has the key of a cluster that may still run")
        (first.directory / "cluster.key").unlink()
        refused(first, "create prod", "", "has no key")


@pytest.mark.case
def a_floating_address_is_not_the_hosts():
    """create takes the permanent address of the host, and not one that follows another cluster's leader"""
    network = "ip link add one type veth peer two && ip address add 10.0.0.1/24 dev one"
    inside = ["unshare", "--map-root-user", "--net", "sh", "-c"]
    if subprocess.run([*inside, network], capture_output=True).returncode:
        pytest.skip("needs a network namespace")
    with new_hosts() as (first, _, _):
        script = f'{network} && ip address add 10.0.0.100/32 dev one valid_lft 60 preferred_lft 60 && exec "$@"'
        token = run(first, "create prod", under=[*inside, script, "sh", "env", "-u", "ELECTD_CONF_NODE_LISTEN"]).stdout
        assert b"prod 10.0.0.1:7377".hex() in token, token


@pytest.mark.case
@pytest.mark.slow
def addresses_are_compared_with_the_host():
    """create ignores fe80::, refuses the name of an interface, and warns of an address that the host lacks"""
    network = "ip link add one type veth peer two && for a in fd00::1 fe80::1; do ip address add $a/64 dev one; done"
    inside = ["unshare", "--map-root-user", "--net", "sh", "-c"]
    if subprocess.run([*inside, network], capture_output=True).returncode:
        pytest.skip("needs a network namespace with IPv6")
    under = [*inside, f'{network} && exec "$@"', "sh", "env", "-u", "ELECTD_CONF_NODE_LISTEN"]
    with new_hosts() as (first, second, third):
        assert b"prod [fd00::1]:7377".hex() in run(first, "create prod", under=under).stdout
        said = run(second, "create prod --address one", status=2, under=under).stderr
        assert "one is a network interface" in said and "[fd00::1]:7377" in said and not files(second), said
        said = run(second, "create prod --address [fd00::7]", under=under).stderr
        assert "no interface of this host has fd00::7, only fd00::1;" in said, said
        assert "cannot resolve db.invalid" in run(third, "create prod --address db.invalid", under=under).stderr
        reinstall(third)
        assert "warning" not in run(third, "create prod --address [fd00::1]", under=under).stderr
        start(second)
        eventually("the doctor names it", lambda: "fd00::7" in second.electctl("doctor")[1])


@pytest.mark.case
def token_is_pasted():
    """a terminal needs no end of input; a damaged token, or one in an argument, is refused and not repeated"""
    with new_hosts() as (first, second, _):
        token = run(first, "create prod").stdout
        refused(second, "join", "", "has no token")
        refused(second, "join", token[:60], "incomplete")
        refused(second, "join", token[:30] + "0" * 16 + token[46:], "checksum")
        refused(second, f"join {token}", "", "the token is secret", status=2)
        keyboard, terminal = pty.openpty()
        with open(keyboard, "wb", buffering=0) as keys, open(terminal) as given:
            keys.write("".join(f"  {line}\r\n" for line in textwrap.wrap(token, 40)).encode())
            run(second, "join", None, stdin=given)
        assert files(second)["cluster.key"][0] == files(first)["cluster.key"][0]


@pytest.mark.case
def token_is_not_echoed() -> None:
    """the terminal does not show the token, and is restored after Ctrl-C, after a refusal and after success"""
    with new_hosts() as (first, second, _):
        token = run(first, "create prod").stdout
        words = ["join", "--config", str(second.configuration), "--name", second.name]
        inside = [*second.inside, "setsid", "--ctty"]
        for typed, status in (("\x03", -signal.SIGINT), (token[:30] + "0" * 16 + token[46:], 5), (token, 0)):
            keyboard, terminal = pty.openpty()
            with open(keyboard, "r+b", buffering=0) as screen, open(terminal) as given:
                modes = termios.tcgetattr(given)
                with started(second, *words, inside=inside, stdin=given, start_new_session=False) as join:
                    hears(join, b"paste the token")
                    screen.write(typed.encode())
                    assert result(join)[0] == status
                assert termios.tcgetattr(given) == modes
                screen.write(b"typed later\n")
                assert screen.readline() == b"typed later\r\n"


@pytest.mark.case
def the_shell_gets_no_pasted_text():
    """text after a good or a damaged token is discarded, even if it is longer than the buffer of the terminal"""
    with new_hosts() as (first, second, _):
        token = run(first, "create prod").stdout
        for pasted, status in ((token[:30] + "0" * 16 + token[46:], 5), (token, 0)):
            keyboard, terminal = pty.openpty()
            with open(keyboard, "wb", buffering=0) as keys, open(terminal, "rb", buffering=0) as given:
                keys.write((pasted + "> a quoted line\n" * 400 + "half a line").encode())
                run(second, "join", None, status, stdin=given)
                keys.write(b"typed later\n")
                assert (line := given.readline()) == b"typed later\n", line


@pytest.mark.case
@pytest.mark.slow
def silence_is_explained():
    """with the token of an old key, join names port and key while it waits, and the new token then works"""
    with new_hosts() as (first, second, _):
        old = run(first, "create prod").stdout
        reinstall(first)
        new = set_up(first, "create prod").stdout
        epoch = first.status()["epoch"]
        run(second, "join", old)
        start(second)
        said = run(second, "join --timeout 6s", old, 124).stderr
        notice = f"electctl: waiting for the cluster: no member answers at {first.endpoint}: a firewall"
        assert said.startswith(notice), said
        assert "the token is out of date" in said and not second.status()["cluster_id"]
        eventually("n1 logs it", lambda: "its sender has another cluster key than this host" in first.journal)
        advice = (
            f"no host answers at {first.endpoint} (Join=): start electd there, check the address, let UDP through to "
            "that port and back, or run 'electctl join' with the current token of that cluster"
        )
        eventually("n2 logs it", lambda: advice in second.journal)
        assert first.status()["epoch"] == epoch
        refused(second, "join", new, "stop it, and repeat this command")
        second.kill()
        set_up(second, "join", new)


def interrupted(host, line, token=""):
    """Kills a command on a new host before each of its writes in turn, and yields after each."""
    for call in ("fchmod", "pwrite64", "/^rename", "fsync"):
        for count in itertools.count(1):
            reinstall(host)
            killer = injecting(f"{call}:signal=KILL:when={count}")
            done = run(host, line, token, status=None, under=killer)
            if done.returncode != -signal.SIGKILL:
                assert done.returncode == 0 and count > 2, done
                break
            yield


@pytest.mark.case
@pytest.mark.slow
def create_is_killed_at_every_step():
    """a repeated create ends with the same configuration, and with a leader that has the key of the token"""
    # The rest of a token changes when the cluster gets its id.
    key = slice(len("electd_token1_") + 4, len("electd_token1_") + 70)
    with new_hosts() as (first, _, _):
        run(first, "create prod")
        whole = files(first)
        for _ in interrupted(first, "create prod"):
            token = run(first, "create prod").stdout
            assert files(first).keys() == whole.keys() and files(first)["electd.conf"][:2] == whole["electd.conf"][:2]
            start(first)
            assert run(first, "create prod").stdout[key] == token[key] and first.status()["role"] == "leader"


@pytest.mark.case
@pytest.mark.slow
def join_is_killed_at_every_step():
    """a repeated join ends as a member of the cluster of its token"""
    with new_hosts() as (first, second, _):
        token = set_up(first, "create prod").stdout
        for _ in interrupted(second, "join", token):
            set_up(second, "join", token)
            assert second.status()["cluster_id"] == first.status()["cluster_id"]
            second.kill()
            assert first.electctl("remove", "n2")[0] == 0


def mount_secret(host, key):
    """Passes a key as a container does. As on a read-only root, the directory of Key= cannot be created."""
    secret = host.directory / "cluster.key"
    secret.write_text(key)
    secret.chmod(0o440)
    host.inside += [f"CREDENTIALS_DIRECTORY={host.directory}", "ELECTD_CONF_CLUSTER_KEY=/proc/electd/cluster.key"]
    return secret


@pytest.mark.case
@pytest.mark.slow
def setup_finds_a_mounted_secret():
    """init and join use the credential and write no key, whereas create and a token with another key are refused"""
    with new_hosts() as (first, second, third):
        key, other = (first.electctl("key", "generate", "-", ask=False)[1] for _ in range(2))
        for host in first, second:
            mount_secret(host, key)
            host.configuration.write_text(f"[Cluster]\nName=prod\n[Node]\nName={host.name}\n[Election]\nLease=2s\n")
        refused(first, "create prod", "", "to create another, run 'electctl init' with a list of three hosts")
        refused(first, f"init --member {first.name}={first.endpoint}", "", "to create a cluster, list three hosts")
        members = " ".join(f"--member {host.name}={host.endpoint}" for host in (first, second))
        for host in first, second:
            made = json.loads(run(host, f"init --json {members}").stdout)
            assert (made["key_file"], made["key_made"]) == (str(host.directory / "cluster.key"), False)
            start(host)
        assert first.electctl("wait-leader")[0] == 0
        token = run(first, "token").stdout
        refused(third, "join", token, f"{mount_secret(third, other)} has another cluster key")
        (third.directory / "cluster.key").unlink()
        mount_secret(third, key)
        assert "n3 is a voter of prod" in set_up(third, "join", token).stderr


@pytest.mark.case
def init_ignores_an_empty_credential():
    """an empty credential stands for a missing file, so init creates the key that the daemon then reads"""
    with new_hosts() as (host, other, _):
        (other.directory / "cluster.key").write_text("\n")
        host.inside += [f"CREDENTIALS_DIRECTORY={other.directory}"]
        host.configuration.write_text(f"[Cluster]\nName=prod\n[Node]\nName={host.name}\n")
        members = " ".join(f"--member {one.name}={one.endpoint}" for one in (host, other))
        assert json.loads(run(host, f"init --json {members}").stdout)["key_made"]
        start(host)
