# SPDX-License-Identifier: Apache-2.0
"""How pytest finds the cases, orders them, and reports their failures."""

import contextlib
import ctypes
import functools
import inspect
import os
import pathlib
import signal
import subprocess

import pytest

# Failed assertions in the harness show their values too. This call must come before the first import.
pytest.register_assert_rewrite("harness")

from harness import pages  # noqa: E402

CLONE_NEWNS, CLONE_NEWUSER, CLONE_NEWNET = 0x20000, 0x10000000, 0x40000000


def pytest_configure():
    # Like Ctrl-C, SIGTERM unwinds the case and its fixtures, which remove their daemons, mounts and machines.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    # A forked child must simply die of SIGTERM, or `Pool.terminate` can wait forever: Python does not run a handler for
    # a signal that arrives just before it blocks. The signal is held back until the child has dropped the handler.
    block = functools.partial(signal.pthread_sigmask, signal.SIG_BLOCK, [signal.SIGTERM])
    unblock = functools.partial(signal.pthread_sigmask, signal.SIG_UNBLOCK, [signal.SIGTERM])
    os.register_at_fork(after_in_child=lambda: signal.signal(signal.SIGTERM, signal.SIG_DFL))
    os.register_at_fork(before=block, after_in_parent=unblock, after_in_child=unblock)


@pytest.hookimpl(tryfirst=True)
def pytest_pycollect_makeitem(collector, name, obj):
    """Adds the functions with the marker `case` to those that pytest finds by their names."""
    if inspect.isfunction(obj) and hasattr(obj, "pytestmark") and not collector.funcnamefilter(name):
        assert pytest.mark.case.mark in obj.pytestmark, f"{name} has markers, but not the marker `case`"
        obj.__test__ = True


def place(item):
    """Cases run in the order of their definitions, and those that share a lab run together."""
    lab = item.get_closest_marker("services")
    return "own_namespaces" in item.fixturenames, lab.kwargs["lab"] if lab else ""


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    optional = ["long", "slow"] if os.environ.get("ELECTD_LONG") == "0" else ["long"]
    unwanted = [marker for marker in optional if marker not in config.option.markexpr]
    left_out = [item for item in items if any(map(item.get_closest_marker, unwanted))]
    config.hook.pytest_deselected(items=left_out)
    items[:] = [item for item in items if item not in left_out]
    items.sort(key=place)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item):
    """A case that claims an example must have taken it from its page."""
    result = yield
    for marker in item.iter_markers("example"):
        page, *beginnings = marker.args
        for beginning in beginnings:
            untaken = set(pages.named(page, beginning)) - pages.taken
            assert not untaken, f"the case has not run these examples of {page}: {untaken}"
    return result


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    """Adds the logs of shared daemons to a failure. A cluster that belongs to one case prints its logs itself."""
    report = yield
    if report.failed and report.when == "call":
        for fixture in item.funcargs.values():
            # Most fixtures have no logs, and an error in reading them must not hide the failure.
            with contextlib.suppress(Exception):
                report.sections.append(("Journals", fixture.journals()))
    return report


def enter_namespaces():
    user = os.geteuid()
    group = os.getegid()
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWNET | (CLONE_NEWUSER if user else 0)) != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    if user:
        for file, text in (("setgroups", "deny"), ("uid_map", f"0 {user} 1"), ("gid_map", f"0 {group} 1")):
            pathlib.Path("/proc/self", file).write_text(text)
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


@pytest.fixture(scope="session")
def own_namespaces():
    """Gives this process its own network and mounts. There is no way back, so the cases that need them run last."""
    try:
        enter_namespaces()
    except (OSError, subprocess.CalledProcessError) as error:
        # Docker refuses unshare(2). Ubuntu's AppArmor policy allows it, but refuses the steps that follow.
        pytest.skip(f"needs namespaces, which this system restricts: {error}")
