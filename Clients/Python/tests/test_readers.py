# SPDX-License-Identifier: Apache-2.0
"""Tests the queries without a daemon. Clients/README.md explains the table."""

from __future__ import annotations

import asyncio
import copy
import dataclasses
import errno
import gc
import json
import multiprocessing
import os
import pickle
import shutil
import socket
import struct
import tempfile
import threading
import uuid
from pathlib import Path
from typing import Any, Callable, Iterator
from unittest import mock

import pytest

import electd
import electd.aio
from electd import _files, _page, _view

try:
    TABLE = json.loads((Path(__file__).parent / "../../readers.json").read_text())
except FileNotFoundError:
    pytest.skip("the table is only in electd's source tree", allow_module_level=True)
BOOT_ID = Path("/proc/sys/kernel/random/boot_id").read_text().strip()
LONG = 30


@pytest.fixture
def path() -> Iterator[Path]:
    """A socket on which nobody listens, beside valid files."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory, socket.socket(socket.AF_UNIX) as unused:
        unused.bind(f"{directory}/electd.sock")
        publish(Path(directory), {})
        yield Path(directory, "electd.sock")


def publish(directory: Path, row: dict[str, Any]) -> None:
    status = {"boot_id": BOOT_ID, **TABLE["status"], **row.get("status", {})}
    times = {key: electd.now() + value * 10**9 for key, value in status.items() if key.endswith("_boottime_ns")}
    (directory / "status.json").write_text(json.dumps(status | times))
    page = TABLE["page"] | row.get("page", {})
    namespace, shift = _page._own_clock()
    data = struct.pack(
        "<8s2I16s3Q152x3Q48xQ",
        b"ELECTLP%d" % page["version"],
        page["sequence"],
        page["answer"],
        b"\x11" * 16 if page["other_boot"] else uuid.UUID(BOOT_ID).bytes,
        page["epoch"],
        page["decree"],
        electd.now() + page["valid_until"] * 10**9,
        namespace + page["time_namespace"],
        (shift or 0) + page["clock_shift"],
        namespace + page["shift_namespace"],
        page["status_revision"],
    )
    with open(directory / "lease", "wb") as file:
        file.write(data.ljust(4096, b"\0"))
        if page["other_boot"] and _page._file_system(file.fileno()) in _page._IN_MEMORY:
            pytest.skip("needs a disk")


def tamper(directory: Path, row: dict[str, Any]) -> None:
    if name := row.get("link"):
        (directory / name).rename(directory / "target")
        (directory / name).symlink_to("target")
    if name := row.get("truncate"):
        os.truncate(directory / name, 0)
    if name := row.get("delete"):
        (directory / name).unlink()
    if name := row.get("chown"):
        try:
            os.chown(directory / name, os.geteuid() + 1, -1)
        except OSError:
            pytest.skip("needs root")


def describe(member: electd.Member) -> str:
    fields = {**dataclasses.asdict(member), "labels": member.labels.get("port", "")}
    return ",".join(map(str, fields.values()))


def result_of(query: Callable[..., electd.View | electd.MemberList], path: Path) -> str:
    try:
        result = query(socket=path)
    except electd.Unreachable as error:
        assert error.parameters["errno"] == (errno.ECONNREFUSED if path.exists() else errno.ENOENT)
        return "socket"
    if isinstance(result, electd.View):
        first = f"{result.epoch} {describe(result.leader) if result.leader else 'unknown'}"
    else:
        first = f"{result.decree} {result.is_current}"
    return " ".join([first, *map(describe, result.members)]).lower()


def result_if_forbidden(path: Path) -> str:
    files = _files.PublicFiles(str(path), electd.Unreachable("Unreachable", "", {"errno": errno.EACCES}))
    try:
        status = files.status_or_unsure()
    except electd.Unreachable:
        return "error"
    return f"{status['leader'] or 'unknown'} {_view.members_of(status).is_current}".lower()


@pytest.mark.parametrize("row", TABLE["rows"], ids=lambda row: row["name"])
def test_table(path: Path, row: dict[str, Any]) -> None:
    publish(path.parent, {"page": row.get("earlier_page", {})})
    assert electd.get_view(socket=path).leader, "an earlier answer, which must not be kept"
    publish(path.parent, row)
    path = path.rename(path.with_name(row.get("socket", path.name)))
    tamper(path.parent, row)
    assert result_of(electd.get_view, path) == TABLE["results"][row["view"]]
    assert result_of(electd.get_members, path) == TABLE["results"][row["members"]]
    if "forbidden" in row:
        assert result_if_forbidden(path) == row["forbidden"]


def test_a_caller_may_modify_its_result(path: Path) -> None:
    view = electd.get_view(socket=path)
    assert view.leader
    for member in view.leader, *view.members, *electd.get_members(socket=path).members:
        member.labels["port"] = "modified"
    assert result_of(electd.get_view, path) == TABLE["results"]["db2"]
    assert result_of(electd.get_members, path) == TABLE["results"]["current"]


@pytest.mark.parametrize(
    "use",
    [repr, hash, vars, dataclasses.asdict, dataclasses.replace, copy.copy, copy.deepcopy, pickle.dumps],
    ids=lambda use: use.__name__,
)
def test_a_view_is_plain_data_before_its_members_are_copied(path: Path, use: Callable[..., Any]) -> None:
    view = electd.get_view(socket=path)
    plain = electd.View(view.leader, view.epoch, view.members)
    assert view.members is view.members
    assert electd.get_view(socket=path) == plain
    assert use(electd.get_view(socket=path)) == use(plain)


@pytest.mark.parametrize("query", [electd.aio.get_view, electd.aio.get_members])
def test_a_cancelled_query_fails(path: Path, query: Callable[..., Any]) -> None:
    async def ask() -> None:
        assert len((await query(socket=path)).members) == 3
        [task] = asyncio.all_tasks()
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await query(socket=path)

    asyncio.run(ask())


@pytest.mark.parametrize("query", [electd.get_view, electd.get_members, electd.wait_leader])
def test_no_descriptor_is_kept(path: Path, query: Callable[..., Any], monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_: object) -> None:
        raise PermissionError(errno.EACCES, "Permission denied")

    monkeypatch.setattr(socket.socket, "connect", refuse)
    gc.disable()
    try:
        before = os.listdir("/proc/self/fd")
        query(socket=path, timeout=5)
        assert os.listdir("/proc/self/fd") == before
    finally:
        gc.enable()


def replace_with_new_epoch(directory: Path) -> None:
    publish(directory, {"status": {"epoch": 8}, "page": {"epoch": 8}})
    Path(shutil.copy(directory / "status.json", directory / "new")).replace(directory / "status.json")


def inotify_instances() -> int:
    return sum("anon_inode:inotify" in str(descriptor.resolve()) for descriptor in Path("/proc/self/fd").iterdir())


def follow_with_threads(path: Path) -> None:
    next(view for view in electd.follow(socket=path, stop=threading.Event()) if view.epoch == 8)


def follow_with_asyncio(path: Path) -> None:
    async def follow() -> None:
        async for view in electd.aio.follow(socket=path):
            if view.epoch == 8:
                return

    asyncio.run(follow())


def wait_as_a_stranger(path: Path) -> None:
    with mock.patch("socket.socket.connect", side_effect=PermissionError(errno.EACCES, "Permission denied")):
        electd.wait_leader(after_epoch=7, socket=path)


@pytest.mark.parametrize("wait", [follow_with_threads, follow_with_asyncio, wait_as_a_stranger])
def test_a_reader_sleeps_until_the_file_is_replaced(
    path: Path, wait: Callable[[Path], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("electd._wait._LONGEST_SLEEP", 2 * LONG)
    with mock.patch.object(_files._Reader, "read", autospec=True, side_effect=_files._Reader.read) as read:
        reader = threading.Thread(target=wait, args=[path], daemon=True)
        reader.start()
        reader.join(0.35)
        assert read.call_count <= 2, "once before it watches the file, and once afterwards"
    assert reader.is_alive()
    replace_with_new_epoch(path.parent)
    reader.join(LONG)
    assert not reader.is_alive()
    assert inotify_instances() == 0


def test_a_forked_child_follows_with_its_own_inotify_instance(path: Path) -> None:
    views = electd.follow(socket=path)
    next(views)
    publish(path.parent, {"status": {"epoch": 1}, "page": {"epoch": 1}})
    assert next(views).epoch == 1
    assert inotify_instances() == 1
    replace_with_new_epoch(path.parent)

    def continue_in_the_child() -> None:
        assert inotify_instances() == 0
        assert next(views).epoch == 8
        assert inotify_instances() == 1

    child = multiprocessing.get_context("fork").Process(target=continue_in_the_child, daemon=True)
    child.start()
    child.join(LONG)
    assert child.exitcode == 0
    assert next(views).epoch == 8


def test_a_follower_needs_no_socket(path: Path) -> None:
    """It is missing during a planned restart. However, the files never stand in for a socket with another name."""
    path.unlink()
    assert next(electd.follow(socket=path)).leader
    assert not next(electd.follow(socket=path.with_name("other.sock"))).leader
