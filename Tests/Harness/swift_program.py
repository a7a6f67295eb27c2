# SPDX-License-Identifier: Apache-2.0
"""Compiles a small program against the ElectClient of a debug build, which is much faster than building a package."""

import pathlib
import subprocess

import pytest
from hosts import ROOT, Failed


def build(source, program, programs):
    """Compiles the text `source` into the file `program`, and returns that. `programs` is the build's directory."""
    programs = pathlib.Path(programs)
    linked = programs / "electctl.product/Objects.LinkFileList"
    if not linked.exists():
        pytest.skip(f"{programs} is not where 'make test' puts its modules")
    program.with_suffix(".swift").write_text(source)
    # electctl is linked with everything that the library needs.
    objects = [one for one in linked.read_text().split() if "/electctl.build/" not in one]
    words = ["-I", programs / "Modules", "-lstdc++", "-o", program, program.with_suffix(".swift")]
    for directory in (programs / "CLinux.build", ROOT / ".build/checkouts/swift-system/Sources/CSystem/include"):
        words += ["-Xcc", f"-fmodule-map-file={directory}/module.modulemap"]
    swift = subprocess.run([ROOT / "Packaging/swift.sh"], capture_output=True, text=True).stdout.strip()
    built = subprocess.run([f"{swift}c", *words, *objects], capture_output=True, text=True)
    if built.returncode != 0:
        raise Failed(built.stderr)
    return program
