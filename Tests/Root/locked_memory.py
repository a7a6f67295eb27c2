# SPDX-License-Identifier: Apache-2.0
"""The processes that end a job must have all their code and data in RAM, and the daemon only what it uses."""

import collections
import mmap
import os
import pathlib
import re
import shutil
import subprocess

import pytest

from harness.electctl import alone, findings, hears, started
from harness.machine import need
from harness.paths import PROGRAMS
from harness.processes import children

# Root may lock any amount, unless it gives up this capability.
LIMITED = ["prlimit", "--memlock=0", "setpriv", "--bounding-set=-ipc_lock"]
NEVER_READ = (".rela.dyn", ".eh_frame", ".eh_frame_hdr")
# Two flags of an entry in the page table; see /proc/pid/pagemap in proc(5).
PRESENT = 1 << 63
FILE_BACKED = 1 << 61

Page = collections.namedtuple("Page", "file offset is_resident is_locked is_copy")


def pages(process):
    """Each readable page of the program and its libraries, according to the page table of the process."""
    text = pathlib.Path(f"/proc/{process}/smaps").read_text()
    mappings = re.findall(r"(?ms)^(\w+)-(\w+) r.(.)p (\w+) \S+ \d+ +(/[^\n]*).*?^VmFlags:([^\n]*)", text)
    with_code = {file for _, _, executable, _, file, _ in mappings if executable == "x"}
    assert with_code, text
    with open(f"/proc/{process}/pagemap", "rb", buffering=0) as table:
        for start, end, _, offset, file, flags in mappings:
            if file not in with_code:
                continue
            first, last = (int(address, 16) // mmap.PAGESIZE for address in (start, end))
            entries = memoryview(os.pread(table.fileno(), 8 * (last - first), 8 * first)).cast("Q")
            for number, entry in enumerate(entries):
                is_resident = bool(entry & PRESENT)
                is_copy = is_resident and not entry & FILE_BACKED
                yield Page(file, int(offset, 16) + number * mmap.PAGESIZE, is_resident, " lo" in flags, is_copy)


def within(process, *sections):
    """The pages that lie wholly in these sections of the program, and all others."""
    program = os.readlink(f"/proc/{process}/exe")
    table = subprocess.check_output(["readelf", "--sections", "--wide", program], text=True)
    rows = re.findall(r"\] (\S+) +\S+ +\w{16} (\w+) (\w+)", table)
    spans = [(int(start, 16), int(size, 16)) for name, start, size in rows if name in sections]
    matching, others = [], []
    for page in pages(process):
        fits = any(start <= page.offset <= start + size - mmap.PAGESIZE for start, size in spans)
        (matching if fits and page.file == program else others).append(page)
    return matching, others


def on_disk(process):
    """For each file, how many pages the process may have to read from the disk."""
    _, needed = within(process, *NEVER_READ)
    return collections.Counter(page.file for page in needed if not (page.is_resident and page.is_locked))


@pytest.fixture
def programs(tmp_path):
    """The programs, with a copy of the daemon that was written one page at a time.

    Depending on who has last read the original, the kernel may cache it in folios of up to 2 MiB. One fault can map a
    whole folio, so the resident pages would not show what the daemon has used."""
    daemon = tmp_path / "electd"
    with open(f"{PROGRAMS}/electd", "rb") as original, daemon.open("wb", buffering=0) as copy:
        shutil.copyfileobj(original, copy, mmap.PAGESIZE)
    daemon.chmod(0o755)
    (tmp_path / "electctl").symlink_to(os.path.abspath(f"{PROGRAMS}/electctl"))
    return tmp_path


@pytest.mark.case
@pytest.mark.ci
def memory_is_locked():
    """both processes of `electctl run` lock each page; under a limit they run, and the doctor says so"""
    need("prlimit", "setpriv", "readelf")
    for wrapper in ((), LIMITED):
        with alone(wrapper) as host, started(host, "run", "--", "sh", "-c", "echo on; cat", inside=wrapper) as run:
            hears(run, b"on")
            (guard,) = children(run.pid)
            for process in (run.pid, guard):
                files = on_disk(process)
                assert bool(files) == bool(wrapper), (wrapper, process, files)
            assert not any(page.is_locked for page in pages(children(guard)[0])), "the command has inherited the lock"
            assert ("memory-not-locked" in findings(host)) == bool(wrapper), findings(host)


@pytest.mark.case
@pytest.mark.ci
def locking_wastes_no_memory(programs):
    """a locked process shares its constant data, and keeps neither unwind tables nor relocations in RAM"""
    need("readelf")
    with alone(programs=programs) as host, started(host, "run", "--", "sh", "-c", "echo on; cat") as run:
        hears(run, b"on")
        for process in (host.process.pid, run.pid, *children(run.pid)):
            constants, _ = within(process, ".rodata")
            assert sum(page.is_copy for page in constants) < len(constants) / 10, process
            tables, _ = within(process, *NEVER_READ)
            assert sum(page.is_resident for page in tables) < len(tables) / 10, process


@pytest.mark.case
@pytest.mark.ci
def daemon_locks_only_what_it_uses(programs):
    """each page that the daemon uses stays in RAM, but at least a quarter of its program and libraries is not loaded"""
    need("readelf")
    with alone(programs=programs) as host:
        _, needed = within(host.process.pid, *NEVER_READ)
        assert all(page.is_locked for page in needed)
        assert sum(page.is_resident for page in needed) < 0.75 * len(needed)
