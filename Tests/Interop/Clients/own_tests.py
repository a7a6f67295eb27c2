# SPDX-License-Identifier: Apache-2.0
"""Runs the tests in each library's own folder. Swift's are part of `make test`."""

import sys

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
