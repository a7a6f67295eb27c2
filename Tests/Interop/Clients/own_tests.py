# SPDX-License-Identifier: Apache-2.0
"""Runs the tests in each library's own folder. Swift's are part of `make test`."""

import json
import shutil
import sys
from pathlib import Path

import pytest

from harness.clients import installing
from harness.paths import ROOT

COMMANDS: dict[str, str] = {
    "Python": f"'{sys.executable}' -Bm pytest -p no:cacheprovider",
    # Go's cache of results does not notice a change of the table, which is outside the module.
    "Go": f"GOCACHE='{ROOT}/.build-outside/go' CGO_ENABLED=0 go test -count=1",
    "Node": "npm test --no-update-notifier",
}


@pytest.mark.case
@pytest.mark.parametrize("language", COMMANDS)
def the_usual_command_passes(language: str) -> None:
    """without a daemon"""
    installing.run(COMMANDS[language], ROOT / "Clients" / language)


@pytest.mark.case
def the_packages_contain_no_tests() -> None:
    """because those need the table in the source tree"""
    for installed in installing.python_package(), installing.node_project() / "node_modules/electd":
        assert not list(installed.rglob("*readers*"))


@pytest.mark.case
def pytest_passes_in_the_source_package(tmp_path: Path) -> None:
    """although it lacks the table"""
    shutil.copytree(ROOT / "Clients/Python", tmp_path / "source")
    build = "from setuptools import build_meta; build_meta.build_sdist('..')"
    installing.run(f"'{sys.executable}' -c \"{build}\"", tmp_path / "source")
    installing.run(f"tar -xf electd-*.tar.gz; cd electd-*/; {COMMANDS['Python']}", tmp_path)


@pytest.mark.case
def each_library_has_the_licence() -> None:
    """because users copy or install it without the rest of the tree"""
    for folder in ROOT / "Clients/Python", ROOT / "Clients/Go", installing.node_project() / "node_modules/electd":
        assert (folder / "LICENSE").read_text() == (ROOT / "LICENSE").read_text()


@pytest.mark.case
def npm_installs_from_a_git_url(tmp_path: Path) -> None:
    """npm looks only in the root of a repository, so a second package.json there describes the same library"""
    source = tmp_path / "electd"
    shutil.copytree(ROOT / "Clients", source / "Clients")
    for name in "package.json", "LICENSE", ".gitignore":
        shutil.copy(ROOT / name, source)
    installing.run("git init; git add .; git -c user.name=test -c user.email=test@localhost commit -m test", source)
    project = installing.empty_node_project()
    installing.run(f"npm install 'git+file://{source}'", project)
    installing.run("node --input-type=module -e 'import { follow, getView, lead } from \"electd\"'", project)

    installed = project / "node_modules/electd"
    packed = installing.node_project() / "node_modules/electd"
    for pattern in "*.js", "*.ts":
        assert {file.name for file in installed.rglob(pattern)} == {file.name for file in packed.rglob(pattern)}
    outer, inner = (json.loads((folder / "package.json").read_text()) for folder in (installed, packed))
    assert (installed / outer["types"]).is_file()
    for key in "name", "version", "description", "license", "engines":
        assert outer[key] == inner[key], f"the two files package.json differ in '{key}'"
