# SPDX-License-Identifier: Apache-2.0
"""The module `electd` for Python, against three daemons on loopback."""

import os
import pathlib
import re
import shutil
import struct
import subprocess
import sys
import tempfile
import threading

import electd
import pytest

from harness import lease_page
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS, ROOT, TEST_PROGRAMS
from harness.waiting import PATIENCE, eventually


@pytest.fixture(scope="module", autouse=True)
def shared_cluster():
    global cluster, leader
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        yield cluster


def transfer(to):
    def look():
        code, _ = leader.electctl("transfer", "--to", to.name)
        return code == 0

    eventually(f"the transfer to {to.name}", look)


@pytest.mark.case
def names_the_leader():
    """every host names the leader, and only the answer of the leader has `leads`"""
    for host in cluster.hosts:
        answer = electd.leader(socket=str(host.socket))
        assert answer.leader == leader.name, f"{host.name} names {answer}"
        assert answer.leads == (host is leader), f"{host.name} says {answer}"
    members = electd.status(socket=str(leader.socket))["members"]
    assert [m["name"] for m in members if m["leader"]] == [leader.name], f"{members}"


@pytest.mark.case
def has_the_version_of_the_release():
    """the module's version is that of electd"""
    version = electd.status(socket=str(leader.socket))["version"]
    assert electd.__version__ == version, f"{electd.__version__} is not {version}"
    for name in "package.json", "Clients/Node/package.json":
        assert f'"version": "{version}"' in (ROOT / name).read_text(), f"{name} has another version"


@pytest.mark.case
def errors_have_names():
    """without a socket the error is `Unreachable`, and after a wait in vain it is `TimedOut`"""
    try:
        electd.leader(socket="/nonexistent/socket")
        raise AssertionError("there is an answer")
    except electd.Unreachable as error:
        assert "/nonexistent/socket" in str(error), f"it says {error}"
    try:
        electd.wait_leader("host", host="nobody", timeout=0.05, socket=str(leader.socket))
        raise AssertionError("nobody leads")
    except electd.Error as error:
        assert error.name == "TimedOut", f"the error is {error.name}"


@pytest.mark.case
def an_impossible_validity_is_refused():
    """a wait for more validity than the lease can have fails at once, and the limit that it names can be reached"""
    for host in (leader, cluster.others(leader)[0]):
        code, said = host.electctl("wait-leader", "--min-validity", "10s")
        limit = re.search(r"ask for less than ([\d.]+)(m?s),", said)
        assert code == 5 and limit, f"{host.name} exits with {code}: {said}"
        milliseconds = round(float(limit[1]) * (1000 if limit[2] == "s" else 1))
        code, said = host.electctl("wait-leader", "--min-validity", f"{milliseconds - 30}ms")
        # After a long wait, a line about it comes first.
        assert code == 0 and said.split("\n")[-1] == leader.name, (
            f"near its limit, {host.name} exits with {code}: {said}"
        )


@pytest.mark.case
def reads_the_lease_page():
    """the page gives the epoch on the leader's host only, and only if the lease is long enough"""
    for host in cluster.hosts:
        lease = electd.Lease(host.runtime / "lease")
        wanted = leader.page().epoch if host is leader else None
        assert lease.epoch(guard=0.01) == wanted, f"{host.name}: {lease.epoch()}"
        assert lease.epoch(guard=3600) is None, f"{host.name} has a lease of an hour"
        try:
            lease.epoch(guard=-0.01)
            raise AssertionError(f"{host.name} takes a negative guard")
        except ValueError as error:
            assert "lengthen the lease" in str(error), f"it says {error}"
    assert electd.Lease("/nonexistent/lease").epoch() is None, "a page that is missing gives a lease"


@pytest.mark.case
def reads_a_page_in_a_container():
    """a page in memory counts even if a container shows another boot id; a page on a disk does not"""
    page = bytearray((leader.runtime / "lease").read_bytes())
    struct.pack_into("<II", page, 8, 2, lease_page.LEADER)
    page[16] ^= 1  # the boot id
    struct.pack_into("<QQQ", page, 32, 7, 7, electd.now() + 3600 * 10**9)
    for directory, wanted in (("/dev/shm", 7), (cluster.directory, None)):
        with tempfile.NamedTemporaryFile(dir=directory) as file:
            file.write(page)
            file.flush()
            epoch = electd.Lease(file.name).epoch()
        assert epoch == wanted, f"the epoch of the page in {directory} is {epoch}"


@pytest.mark.case
@pytest.mark.slow
def distrusts_the_directory():
    """in Python and in C, a FIFO does not block, and root follows no link in place of another user's page"""
    directory = pathlib.Path(tempfile.mkdtemp(dir=cluster.directory))
    page = bytearray((leader.runtime / "lease").read_bytes())
    struct.pack_into("<II", page, 8, 2, lease_page.LEADER)
    struct.pack_into("<QQQ", page, 32, 7, 7, electd.now() + 3600 * 10**9)
    (directory / "real").write_bytes(page)
    os.mkfifo(directory / "fifo")
    for name in ("lease", "own"):
        (directory / name).symlink_to("real")
    in_c = [directory / "reader"]
    subprocess.run(["cc", "-I", ROOT / "Packaging/dev", "-o", *in_c, TEST_PROGRAMS / "reader.c"], check=True)
    in_python = [sys.executable, "-Bc", "import electd, sys; print(int(bool(electd.Lease(sys.argv[1]).epoch())))"]

    def check(name, wanted):
        options = {"cwd": ROOT / "Clients/Python", "input": "\n", "text": True, "timeout": PATIENCE}
        said = [subprocess.check_output([*reader, directory / name], **options) for reader in (in_c, in_python)]
        assert said == [f"{wanted}\n"] * 2, f"for {name}, C and Python say {said}"

    check("lease", 1)
    if os.geteuid() == 0:
        os.chown(directory, 65534, 65534)
        check("lease", 0)
    check("own", 1)
    check("fifo", 0)


@pytest.mark.case
def watches_and_holds():
    """a holder is asked before a transfer, and a watcher sees the next leader"""
    global leader
    taker, bystander = cluster.others(leader)
    epoch = leader.page().epoch
    events = electd.watch(socket=str(bystander.socket))
    assert next(events).kind == "snapshot", "the first event is not a snapshot"
    with electd.Hold(socket=str(leader.socket)) as hold:
        notice = hold.next(PATIENCE)
        assert notice and notice.state == "held" and notice.epoch == epoch, f"{notice}"
        operator = threading.Thread(target=transfer, args=(taker,), daemon=True)
        operator.start()
        notice = hold.next(PATIENCE)
        assert notice and notice.state == "let_go", f"{notice}"
        assert electd.leader(socket=str(leader.socket)).epoch == epoch, "it did not wait"
        hold.let_go()
        operator.join(PATIENCE)
    seen = next(event for event in events if event.status.get("leader") == taker.name)
    assert seen.status["epoch"] == epoch + 1, f"{seen}"
    events.close()
    leader = cluster.agreed(above=epoch)


@pytest.mark.case
@pytest.mark.slow
def installs_with_pip():
    """the line of the README installs a package that works"""
    line = "pip install ./Clients/Python"
    assert line in (ROOT / "Clients/Python/README.md").read_text(), "the README has another line"
    with tempfile.TemporaryDirectory() as directory:
        shutil.copytree(ROOT / "Clients", pathlib.Path(directory, "Clients"))
        command = [sys.executable, "-m", *line.split(), "--no-index", "--no-build-isolation", "--target", "installed"]
        done = subprocess.run(command, cwd=directory, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        ask = f"import asyncio, electd.aio; print(asyncio.run(electd.aio.status(socket='{leader.socket}'))['self'])"
        said = subprocess.check_output([sys.executable, "-c", ask], cwd=f"{directory}/installed", text=True)
        assert said.strip() == leader.name, said
