# SPDX-License-Identifier: Apache-2.0
"""What `import ElectClient` gives a program. A released declaration must stay, so none may become public by accident.

After a deliberate addition, run this case with `REWRITE=1`.
"""

import json
import os
import pathlib
import platform
import subprocess

import pytest

from harness.paths import ROOT
from harness.swift_program import IMPORT_FLAGS

RECORD = pathlib.Path(__file__).with_suffix(".txt")


def public_names(directory):
    swift = subprocess.check_output([ROOT / "Packaging/swift.sh"], text=True).strip()
    extract = pathlib.Path(swift).with_name("swift-symbolgraph-extract")
    options = ["-target", f"{platform.machine()}-unknown-linux-gnu", "-skip-synthesized-members", IMPORT_FLAGS]
    for module in "ElectClient", "Control":
        subprocess.run([extract, "-module-name", module, "-output-dir", directory, *options], cwd=ROOT, check=True)
    symbols = [symbol for file in directory.glob("*.json") for symbol in json.loads(file.read_text())["symbols"]]
    # What the compiler derives has no location, and depends on its version.
    return {".".join(symbol["pathComponents"]) for symbol in symbols if "location" in symbol}


@pytest.mark.case
def public_names_are_the_recorded_ones(tmp_path):
    """nothing has gone, and nothing is new"""
    names = public_names(tmp_path)
    if os.environ.get("REWRITE"):
        RECORD.write_text("".join(f"{name}\n" for name in sorted(names)))
    assert names == set(RECORD.read_text().splitlines())
