# SPDX-License-Identifier: Apache-2.0
"""Compiles a small program against the ElectClient of a debug build, which is much faster than building a package."""

import pathlib
import subprocess

import pytest

from harness.paths import ROOT

# The compiler reads its options from this file, which `make client-library` writes. Their paths are relative to ROOT.
IMPORT_FLAGS = "@.build/debug/ElectClient.flags"


def build(source, program, programs):
    """Compiles the text `source` into the file `program`, and returns that. `programs` is the build's directory."""
    archive = pathlib.Path(programs, "lib_ElectClientArchive.a").resolve()
    if not archive.exists():
        pytest.skip(f"needs {archive}, which 'make test' builds")
    program.with_suffix(".swift").write_text(source)
    swift = subprocess.check_output([ROOT / "Packaging/swift.sh"], text=True).strip()
    command = [f"{swift}c", IMPORT_FLAGS, "-o", program, program.with_suffix(".swift"), archive]
    built = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    assert built.returncode == 0, built.stderr
    return program
