# SPDX-License-Identifier: Apache-2.0
"""Observes processes, and starts them as another user or in other namespaces."""

import contextlib
import pathlib
import pwd
import re

import pytest

from harness.machine import command, need


def has_ended(pid):
    try:
        return b"(zombie)" in pathlib.Path(f"/proc/{pid}/status").read_bytes()
    except (FileNotFoundError, ProcessLookupError):
        return True


def children(parent):
    """The IDs of a process's children. This reads every process of the machine, whose name may contain any bytes."""
    found = []
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            if int(stat.read_bytes().rpartition(b")")[2].split()[1]) == parent:
                found.append(int(stat.parent.name))
    return found


def unshared(*options, setup="true"):
    """The words that run a command in new namespaces, after a line of shell."""
    need("unshare")
    words = ["unshare", "--kill-child", *options, "sh", "-c", f'{setup} && exec "$@"', "sh"]
    try:
        command(*words, "true")
    except OSError as error:
        pytest.skip(str(error))
    return words


def resident(process):
    """The resident memory of a process, in bytes."""
    with open(f"/proc/{process}/status") as status:
        return int(re.search(r"VmRSS:\s+(\d+)", status.read())[1]) << 10


def private_memory(process: int) -> int:
    """The part of its resident memory that comes from no file, in bytes."""
    return int(re.search(r"RssAnon:\s+(\d+)", pathlib.Path(f"/proc/{process}/status").read_text())[1]) << 10


def processor_seconds(process: int) -> float:
    threads = pathlib.Path(f"/proc/{process}/task").glob("*/schedstat")
    return sum(int(thread.read_text().split()[0]) for thread in threads) / 1e9


def inotify_instances(process: int) -> int:
    count = 0
    for descriptor in pathlib.Path(f"/proc/{process}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            count += str(descriptor.readlink()) == "anon_inode:inotify"
    return count


def someone():
    """The user `nobody`, which exists on nearly every system and owns no files."""
    need("setpriv")
    try:
        return pwd.getpwnam("nobody")
    except KeyError:
        pytest.skip("needs the user 'nobody'")


def outside_the_group():
    """Like `become(someone())`, but the command may read any file, because the checkout may be in root's home."""
    return [*become(someone())[:-1], "--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search", "--"]


def with_proc_subset():
    """The words that run a command as ProcSubset=pid does, which hides the boot ID and /proc/uptime.

    Unlike `unshared`, they start no further process, so the command gets the signals."""
    setup = "mount -t proc -o subset=pid proc /proc"
    return [word for word in unshared("--mount", setup=setup) if word != "--kill-child"]


def become(user):
    """The words that run the command behind them as this user."""
    return ["setpriv", f"--reuid={user.pw_uid}", f"--regid={user.pw_gid}", "--clear-groups", "--"]
