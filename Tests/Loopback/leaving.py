# SPDX-License-Identifier: Apache-2.0
"""Mistakes in the set-up, `electctl leave`, and a return after a recovery. Each case follows the advice that it gets.

Tests/Systemd/recovery_cases.py has these situations with systemd and a job.
"""

import json
import shutil

import pytest

from harness.electctl import advised
from harness.setting_up import new_hosts, refused, reinstall, run, set_up, start
from harness.waiting import eventually


def findings(host):
    examinations = json.loads(host.electctl("doctor", "--json", "--config", host.configuration)[1])["examinations"]
    return {finding["word"]: finding["fault"] for one in examinations for finding in one["findings"]}


def three(first, *others):
    token = set_up(first, "create prod").stdout
    for host in others:
        set_up(host, "join", token)
    return token


def names(host):
    return [member["name"] for member in host.status()["members"]]


@pytest.mark.case
def leave_undoes_create():
    """after a mistyped name, leave renames every file, keeps the lines of a person, and lets create succeed"""
    with new_hosts() as (first, second, _):
        second.configuration.write_text("[Node]\nPriority=7\n")
        for host in (first, second):
            set_up(host, "create prdo")
            if host is first:
                assert findings(host)["cluster-no-failover"] is False
                host.configuration.write_text(host.configuration.read_text() + "[Node]\nPriority=7\n")
            (step,) = advised(run(host, "create prod", status=5).stderr)
            refused(host, step, "", "stop it, and repeat this command")
            host.kill()
            before = {file.read_bytes() for file in host.directory.rglob("*") if file.is_file()}
            assert run(host, step).stderr.count(".left.1") <= 2, "each renamed file has a line"
            assert before <= {file.read_bytes() for file in host.directory.rglob("*") if file.is_file()}
            assert all(file.name.endswith(".left.1") for file in host.state.iterdir()), list(host.state.iterdir())
            assert "Priority=7" in host.configuration.read_text()
            assert "no file was changed" in run(host, "leave").stderr
            assert "is a voter of prod" in set_up(host, "create prod").stderr


@pytest.mark.case
@pytest.mark.parametrize(
    ("encoding", "newline", "start"), [("utf-8", "\r\n", ""), ("utf-8-sig", "\n", "\ufeff"), ("utf-16", "\r\n", "")]
)
def leave_reads_a_file_from_windows(encoding: str, newline: str, start: str) -> None:
    """however the generated file was saved, leave removes its own lines, and keeps the operator's and the old file"""
    with new_hosts() as (host, _, _):
        set_up(host, "create prdo")
        host.kill()
        text = host.configuration.read_text().replace("Name=", "Name = \\\n  ").replace("=30s", '="30s"')
        text += "[Switch]\nFence=db.service\n"
        saved = (start + text).replace("\n", newline).encode(encoding)
        host.configuration.write_bytes(saved)
        run(host, "leave --force --yes")
        assert host.configuration.with_name(f"{host.configuration.name}.left.1").read_bytes() == saved
        lines = host.configuration.read_text("utf-8-sig").splitlines()
        kept = [line for line in lines if line and line[0] not in "#["]
        assert kept == ["Fence=db.service"]
        (drop_in := host.configuration.with_name(f"{host.configuration.name}.d") / "setup.conf").parent.mkdir()
        drop_in.write_bytes(f"[Node]{newline}Label=site=Zürich{newline}".encode(encoding))
        assert "is a voter of prod" in set_up(host, "create prod").stderr
        assert host.status()["members"][0]["labels"] == {"site": "Zürich"}, "create has damaged the drop-in"


@pytest.mark.case
def comments_keep_their_bytes() -> None:
    """leave and create change no byte of an operator's comments, even if they are not UTF-8"""
    comments = "# Müller, salle n° 2\n".encode("latin-1") + "; Łódź\n".encode()
    with new_hosts() as (host, _, _):
        set_up(host, "create prdo")
        host.kill()
        host.configuration.write_bytes(host.configuration.read_bytes() + comments)
        run(host, "leave --force --yes")
        kept = host.configuration.read_bytes()
        assert kept.endswith(comments) and b"prdo" not in kept
        drop_in = host.configuration.with_name(f"{host.configuration.name}.d") / "setup.conf"
        drop_in.parent.mkdir()
        drop_in.write_bytes(comments)
        run(host, "create prod")
        created = drop_in.read_bytes()
        assert created.startswith(comments) and b"Name=prod" in created


@pytest.mark.case
@pytest.mark.slow
def a_failed_join_blocks_nothing():
    """a host that never was a member takes the token after a rotation, another name, and another role"""
    with new_hosts() as (first, second, third):
        run(third, "create test")
        run(second, "join", run(third, "token").stdout)
        run(second, "join --name n1", set_up(first, "create prod").stdout)
        assert first.electctl("key", "rotate")[0] == 0
        start(second)
        run(second, "join --name n1 --timeout 100ms", run(first, "token").stdout, status=5)
        second.kill()
        token = run(first, "token").stdout
        run(second, "join --name n1 --witness", token)
        start(second)
        eventually("advice", lambda: "another --name" in run(second, "join --name n1 --timeout 1s", token, 124).stderr)
        second.kill()
        assert "n2 is an observer of prod" in set_up(second, "join", token).stderr
        assert first.status()["members"][1]["waits_for"] == "witness"


@pytest.mark.case
@pytest.mark.slow
def init_after_a_failed_join():
    """former members whose joins have failed can found another cluster with init"""
    with new_hosts() as hosts:
        token = three(*hosts)
        for host in hosts:
            host.kill()
        for host in hosts:
            run(host, "leave --force --yes")
            run(host, "join", token)
            run(host, "init " + " ".join(f"--member {one.name}={one.endpoint}" for one in hosts))
        for host in hosts:
            start(host)
        assert hosts[0].electctl("wait-leader", "--timeout", "25s")[0] == 0


@pytest.mark.case
@pytest.mark.slow
def a_member_gets_another_name():
    """leave needs --force for one of three, leaves no dead voter, and refuses without a leader"""
    with new_hosts() as (first, second, third):
        token = three(first, second, third)
        (step,) = advised(run(third, "join --name n9", token, 5).stderr)
        refused(third, step, "", "use --force")
        run(third, "leave --force --yes")
        assert third.ended() == 77 and names(first) == ["n1", "n2"]
        assert set_up(third, "join --name n9", token).stderr.endswith("1 of 3 hosts may fail\n")
        assert names(first) == ["n1", "n2", "n9"]
        third.kill()
        refused(third, "leave", "", "use --force", status=69)
        (step,) = advised(run(third, "leave --force --yes").stderr)
        assert first.electctl(*step.split(), "--force", "--yes")[0] == 0 and names(first) == ["n1", "n2"]


@pytest.mark.case
@pytest.mark.slow
def create_hears_the_old_cluster():
    """create on a reinstalled host writes nothing while members send to it; a forced one is remarked"""
    with new_hosts() as (first, second, third):
        three(first, second, third)
        reinstall(first)
        said = run(first, "create prod", status=5, listens=True).stderr
        assert advised(said) == ["token", "join"] and "--force" in said, said
        assert [file.name for file in first.directory.iterdir()] == [".lock"]
        set_up(first, "create prod")
        eventually("the doctor hears the others", lambda: "cluster-other-key" in findings(first))
        for host in (first, second, third):
            reinstall(host)
        run(first, "create prod", listens=True)


@pytest.mark.case
@pytest.mark.slow
def leave_with_a_damaged_record():
    """a host that cannot remove itself names the command that does, but never that for a namesake"""
    with new_hosts() as (first, second, third):
        token = three(first, second, third)
        third.kill()
        (third.state / "record").write_bytes(b"damaged")
        (step,) = advised(run(third, "leave").stderr)
        eventually("n3 is down", lambda: not first.status()["members"][2]["up"])
        code, said = first.electctl(*step.split())
        assert code == 0 and names(first) == ["n1", "n2"], said
        (third.state / "record.lost.1").touch()
        run(third, "join --name n1", token)
        start(third)
        third.kill()
        assert not advised(run(third, "leave").stderr)


@pytest.mark.case
@pytest.mark.slow
def a_copy_does_not_start():
    """a state directory of another machine is neither written nor used, and leave does not remove the original"""
    with new_hosts() as (first, second, copy):
        token = three(first, second)
        shutil.copytree(second.directory, copy.directory, dirs_exist_ok=True, ignore=shutil.ignore_patterns("run"))
        (copy.state / "machine").write_text("of another machine")
        record = (copy.state / "record").read_bytes()
        copy.start()
        assert copy.ended() == 78 and (copy.state / "record").read_bytes() == record
        assert advised(copy.journal) == ["leave", "join"] and findings(copy)["state-copied"]
        refused(copy, "join", token, "would expel the original")
        refused(copy, "recover --keep n2 --yes", "", "would expel the original")
        (second.state / "machine").write_text("of an earlier id")
        assert findings(second)["state-copied"]
        assert not advised(run(copy, "leave").stderr)
        set_up(copy, "join", token)
        assert names(first) == ["n1", "n2", "n3"] and second.status()["role"] == "follower"


@pytest.mark.case
@pytest.mark.slow
def hosts_return_after_a_recovery():
    """a returning host stops with its record, and follows after join; so does one that was not started"""
    with new_hosts() as (first, second, third):
        old = three(first, second, third)
        for host in (first, second, third):
            host.kill()
        said = run(first, "recover --keep n1,n2,n3 --yes")
        assert advised(said.stdout) == ["token", "join"] and "the job runs twice" in said.stderr, said
        start(first)
        second.start()
        assert second.ended() == 77 and (second.state / "record").exists()
        assert "to follow, run 'electctl token' on n1 and 'electctl join' here" in second.journal
        assert "n2 is in another cluster" in first.journal
        token = run(first, "token").stdout
        refused(second, "join --yes", old, "from before the recovery")
        refused(second, "join", token, "add --yes")
        run(second, "join --yes", token)
        assert (second.state / "joins").read_bytes().hex() == first.status()["cluster_id"]
        start(second)
        set_up(third, "join --yes", token)
        assert run(second, "join", token).stderr.endswith("1 of 3 hosts may fail\n")
        assert "cluster-split" not in findings(first)
        # A playbook has stored the old token.
        for host in (first, second, third):
            said = run(host, "join --yes", old).stderr
            assert "'Undo a mistaken recovery'" in said and said.endswith("1 of 3 hosts may fail\n"), said


@pytest.mark.case
@pytest.mark.slow
def a_majority_outlives_a_mistake():
    """a majority that has led beside a survivor may restart; after it follows, a recovery counts again"""
    with new_hosts() as (first, *others):
        three(first, *others)
        first.kill()
        run(first, "recover --keep n1,n2,n3 --yes")
        start(first)
        eventually("both remember it", lambda: all((host.state / "outlived").exists() for host in others))
        for host in others:
            host.kill()
        # A leader that continues its lease would need no file.
        eventually("the lease is over", lambda: not any((page := h.page()).holds(page.seen_at) for h in others))
        for host in others:
            start(host)
        eventually("the majority has a leader", lambda: any(host.status()["role"] == "leader" for host in others))
        token = run(first, "token").stdout
        for host in others:
            host.kill()
            set_up(host, "join --yes", token)
        for host in (first, *others):
            host.kill()
        run(first, "recover --keep n1,n2,n3 --yes")
        start(first)
        for host in others:
            host.start()
        assert [host.ended() for host in others] == [77, 77]
