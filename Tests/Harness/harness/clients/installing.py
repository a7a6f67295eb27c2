# SPDX-License-Identifier: Apache-2.0
"""Installs the packages of Clients outside the checkout, with the commands of their READMEs."""

import atexit
import functools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from harness import pages
from harness.paths import ROOT

GO_SCHEDULER = "github.com/robfig/cron/v3"


def example(language, part, readme=None):
    """The code block of a client's README that contains this text. `readme` is the text of an earlier one."""
    blocks = re.findall(pages.FENCED, readme) if readme else pages.named(f"Clients/{language}", "")
    [found] = pages.take([block for block in blocks if part in block])
    return found


def run(script, directory, **variables):
    environment = {**os.environ, **variables}
    done = subprocess.run(["sh", "-ec", script], cwd=directory, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, f"{script}: {done.stdout}{done.stderr}"


def lasting_directory():
    directory = pathlib.Path(tempfile.mkdtemp(dir="/var/tmp"))
    atexit.register(shutil.rmtree, directory)
    return directory


@functools.cache
def python_package():
    """Returns the directory for `PYTHONPATH`."""
    directory = lasting_directory()
    shutil.copytree(ROOT / "Clients/Python", directory / "Clients/Python")
    command = example("Python", "pip install").strip()
    run(f"'{sys.executable}' -m {command} --no-index --no-build-isolation --target installed", directory)
    return directory / "installed"


def go_program(directory, *sources, package=ROOT / "Clients/Go"):
    """Builds these files in a new module, and returns the command."""
    shutil.copytree(package, directory / "third_party/electd")
    for source in sources:
        shutil.copy(source, directory)
    scheduler = f"-require={GO_SCHEDULER}@v3.0.1 -replace={GO_SCHEDULER}=/usr/share/gocode/src/github.com/robfig/cron"
    script = f"go mod init app\ngo mod edit {scheduler}\n{example('Go', 'go mod')}go build"
    run(script, directory, GOCACHE=f"{ROOT}/.build-outside/go", CGO_ENABLED="0", GOPROXY="off")
    return [directory / "app"]


def empty_node_project() -> pathlib.Path:
    directory = lasting_directory()
    (directory / "package.json").write_text("{}")
    (directory / ".npmrc").write_text("offline=true\naudit=false\nupdate-notifier=false\ncache=cache\n")
    return directory


@functools.cache
def node_project():
    directory = empty_node_project()
    run(example("Node", "npm install").replace("path/to/electd", f"'{ROOT}'"), directory)
    return directory


def node_program(directory, source):
    """Puts this file into a new project, and returns the command."""
    shutil.copytree(node_project(), directory)
    return ["node", shutil.copy(source, directory)]
