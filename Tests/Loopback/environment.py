# SPDX-License-Identifier: Apache-2.0
"""The programs of Tests/Harness through which each suite runs, and the set-up of pytest."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

import pytest

from harness.injection import injecting
from harness.paths import ROOT
from harness.processes import children, has_ended
from harness.waiting import PATIENCE

HARNESS = ROOT / "Tests/Harness"


@pytest.mark.case
def the_caller_does_not_matter():
    """a suite inherits no ignored signal, no umask and no variable of electd, but gets its options"""
    report = "grep SigIgn /proc/self/status; umask; echo $SEED $ELECTD_SOCKET $ELECTD_CONF_NODE_NAME $NOTIFY_SOCKET"
    caller = 'umask 077; SEED=7 ELECTD_SOCKET=a ELECTD_CONF_NODE_NAME=b NOTIFY_SOCKET=c "$0" sh -c "$1" & wait'
    seen = subprocess.check_output(["sh", "-c", caller, HARNESS / "known-environment.sh", report], text=True)
    _, ignored, *rest = seen.split()
    # The C library keeps the signals from 32 on for itself.
    assert int(ignored, 16) % 2**31 == 0 and rest == ["0022", "7"], seen


@pytest.fixture
def behind_swiftly(tmp_path):
    """A mock of a toolchain, and the environment of a user who reaches it only through the stand-in for swiftly."""
    toolchain = tmp_path / "toolchain/usr"
    for directory in ("bin", "share/swift"):
        (toolchain / directory).mkdir(parents=True)
    (toolchain / "share/swift/LICENSE.txt").write_text("the licence of this toolchain\n")
    answers = f'Swift version 6.3.1\n"runtimeResourcePath": "{toolchain}/lib/swift"'
    (toolchain / "bin/swift").write_text(f"#!/bin/sh\necho '{answers}'\n")
    (toolchain / "bin/swift").chmod(0o755)
    swiftly = tmp_path / "swiftly"
    subprocess.run([HARNESS / "Programs/swiftly.sh", swiftly, toolchain.parent], check=True)
    return toolchain, {"PATH": f"{swiftly}/bin:{os.environ['PATH']}", "SWIFTLY_HOME_DIR": str(swiftly)}


@pytest.mark.case
@pytest.mark.parametrize("under", [[], [HARNESS / "known-environment.sh"]], ids=["in a script", "in a suite"])
def swift_is_found_behind_a_proxy(behind_swiftly, under):
    """the path leads into the toolchain, even in a suite, which lacks the variables that the proxy needs"""
    toolchain, environment = behind_swiftly
    found = subprocess.check_output([*under, ROOT / "Packaging/swift.sh"], env=environment, text=True)
    assert found == f"{toolchain}/bin/swift\n"


@pytest.mark.case
def the_licence_of_swift_is_found_behind_a_proxy(behind_swiftly):
    """the notices of the packages have the licence file of the toolchain"""
    _, environment = behind_swiftly
    done = subprocess.run([ROOT / "Packaging/notices.sh"], env=environment, capture_output=True, text=True)
    assert "the licence of this toolchain" in done.stdout, done.stderr


@pytest.mark.case
def a_failed_suite_leaves_no_process():
    """a daemon in another session ends when its suite fails or is interrupted"""
    for ending, status in (("exit 3", 3), ("kill $PPID; wait", 143)):
        script = f"setsid sleep 600 >/dev/null & echo $!; {ending}"
        done = subprocess.run([HARNESS / "reap.py", "sh", "-c", script], stdout=subprocess.PIPE, timeout=PATIENCE)
        assert done.returncode == status and not pathlib.Path(f"/proc/{int(done.stdout)}").exists(), done


def test_a_process_may_have_any_name():
    """the harness can list processes while another suite runs one whose name is not UTF-8"""
    script = r"printf 'odd\377) S 1\n' >/proc/$$/comm && echo renamed && read line"
    with subprocess.Popen(["sh", "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout.readline() == b"renamed\n"
        assert process.pid in children(os.getpid())
        assert not has_ended(process.pid)


def test_a_temporary_name_spells_nothing():
    """a case that looks for a word or a number in a message cannot find it in a random path"""
    for _ in range(20):
        with tempfile.TemporaryDirectory(prefix="") as directory:
            name = os.path.basename(directory)
        assert not re.search("[a-z0-9AEIOU_]", name), name


def run_pytest(directory, text, under=()):
    """Runs pytest, as this project sets it up, on a file with this text. Its report is `report.xml`."""
    for file in ("pytest.ini", "Tests/conftest.py"):
        shutil.copy(ROOT / file, directory)
    (directory / "sample.py").write_text(text)
    command = [*under, sys.executable, "-B", "-m", "pytest", "sample.py", "--capture=no", "--junitxml=report.xml"]
    return subprocess.run(command, cwd=directory, capture_output=True, text=True)


def run_cases(directory, under=(), **bodies):
    """Runs one case for each body."""
    text = "import os, pytest, signal, time\nfrom harness.electctl import alone\n"
    text += "".join(f"@pytest.mark.case\ndef {name}(request):\n    {body}\n" for name, body in bodies.items())
    return run_pytest(directory, text, under)


@pytest.mark.case
def usual_names_need_no_marker(tmp_path):
    """pytest runs what it would run in any project, and the marked cases, but no helper"""
    lines = [
        "import pytest",
        "def test_plain(): assert False",
        "@pytest.mark.ci\ndef test_with_a_marker(): assert False",
        "class TestGroup:\n    def test_method(self): assert False",
        "@pytest.mark.case\ndef marked(): pass",
        "def helper(): pass",
    ]
    assert "3 failed, 1 passed" in run_pytest(tmp_path, "\n".join(lines)).stdout


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize("ending", ["signal.alarm(1)", "os.kill(os.getpid(), 15)"], ids=["timeout", "sigterm"])
def a_hanging_case_is_cleaned_up(tmp_path, ending):
    """the daemon and its files are removed, and its log is printed"""
    note = "open('paths', 'w').write(f'/proc/{host.process.pid} {host.directory}')"
    done = run_cases(tmp_path, hangs=f"with alone() as host: {note}; {ending}; time.sleep(600)")
    assert done.returncode in (pytest.ExitCode.TESTS_FAILED, pytest.ExitCode.INTERRUPTED), done
    assert "journal of n1:" in done.stdout
    assert [pathlib.Path(path).exists() for path in (tmp_path / "paths").read_text().split()] == [False, False]


@pytest.mark.case
@pytest.mark.slow
def a_check_that_did_not_run_is_no_pass(tmp_path):
    """the total rejects a skip that is not listed with a reason, and a suite without a report"""

    def total(*words, skips=""):
        (tmp_path / "skips").write_text(skips)
        command = [sys.executable, HARNESS / "total.py", "report.xml", *words]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
        return done.returncode, done.stdout.splitlines()[-1]

    run_cases(tmp_path, passes="pass", skips="pytest.skip('needs a tape drive')")
    assert total() == (0, "1 passed, 0 failed, 1 skipped")
    assert total("--skips=skips", skips="sample.skips: CI has no tape drive") == (0, "1 passed, 0 failed, 1 skipped")
    assert total("--skips=skips", skips="sample.skips") == (1, "1 passed, 1 failed, 0 skipped")
    assert total("missing.xml") == (1, "1 passed, 1 failed, 1 skipped")
    run_cases(tmp_path, passes="pass", fails="assert False")
    assert total() == (1, "1 passed, 1 failed, 0 skipped")


@pytest.mark.case
@pytest.mark.parametrize(
    ("name", "left_to", "status"),
    [
        ("large_slow(seed:)", "test-slow", 0),
        ("large(seed:)", "test-slow", 1),
        ("large_slow(seed:)", None, 1),
        ("large_slow(seed:)", "test-long", 1),
        ("large(seed:)", "test-long", 0),
    ],
)
def a_slow_swift_test_needs_both_marks(tmp_path, name, left_to, status):
    """the quick suite fails if a test has the trait `.slow` without the suffix `_slow`, or the reverse"""
    skipped = f"<skipped>left to 'make {left_to}'</skipped>" if left_to else ""
    report = tmp_path / "report.xml"
    report.write_text(f'<testsuite><testcase name="quick()"/><testcase name="{name}">{skipped}</testcase></testsuite>')
    done = subprocess.run([sys.executable, HARNESS / "total.py", "--quick", report], capture_output=True, text=True)
    assert done.returncode == status, done
    assert ("needs both" in done.stdout) == bool(status), done


@pytest.mark.case
@pytest.mark.slow
def restricted_namespaces_are_a_skip(tmp_path):
    """a case is skipped whether the system refuses unshare(2), as Docker does, or a later step, as Ubuntu does"""
    for restriction in (injecting("unshare:error=EPERM"), [*injecting("/^mount:error=EACCES"), "-f"]):
        done = run_cases(tmp_path, under=restriction, isolated="request.getfixturevalue('own_namespaces')")
        assert done.returncode == 0 and "needs namespaces, which this system restricts" in done.stdout, done


@pytest.mark.case
@pytest.mark.parametrize(
    ("command", "suite"),
    [
        ("make test", "test"),
        ("make test-slow", "slow"),
        ("make test-long", "long"),
    ],
)
def commands_choose_their_suite(tmp_path, command, suite):
    """each command begins the suite that it asks for"""
    (tmp_path / "Tests").mkdir()
    for file in ("Makefile", "Tests/run.sh"):
        shutil.copy(ROOT / file, tmp_path / file)
    built = "--assume-old=test-tools --assume-old=test-programs --assume-old=.venv/ready"
    make = f'make() {{ command make --include-dir="$0" {built} "$@"; }}'
    # This copy has no tests, so the run ends as soon as it has made the directory for the suite's reports.
    done = subprocess.run(["sh", "-c", f"{make}; {command}", ROOT], cwd=tmp_path, capture_output=True, text=True)
    assert [path.name for path in tmp_path.glob(".build/reports/*")] == [suite], done


@pytest.mark.case
def without_apt_the_command_for_dnf_is_printed(tmp_path):
    """the build continues, and the packages have their names of Fedora"""
    for program in ("dirname", "sed"):
        (tmp_path / program).symlink_to(shutil.which(program))
    command = [ROOT / "Packaging/need.sh", "g++", "git", "libsystemd-dev"]
    done = subprocess.run(command, env={"PATH": str(tmp_path)}, capture_output=True, text=True, check=True)
    assert done.stderr.endswith("dnf install gcc-c++ glibc-static libstdc++-static git systemd-devel\n")


@pytest.mark.case
@pytest.mark.parametrize(("user", "missing"), [(0, "unknown"), (1000, "unknown jq")], ids=["root", "without sudo"])
def a_missing_package_is_only_a_warning(tmp_path, user, missing):
    """the build continues, and the other packages are installed if the user may do that"""
    for program in ("env", "flock", "sed", "tr"):
        (tmp_path / program).symlink_to(shutil.which(program))
    mocks = {"id": f"echo {user}", "dpkg-query": "echo installed git", "apt-get": "case $* in *unknown*) exit 9; esac"}
    for name, script in mocks.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o755)
    command = [ROOT / "Packaging/need.sh", "git", "unknown", "jq"]
    done = subprocess.run(command, env={"PATH": str(tmp_path)}, capture_output=True, text=True, check=True)
    assert done.stderr.endswith(f"run as root: apt-get install {missing}\n")
