# SPDX-License-Identifier: Apache-2.0
"""The programs of the previous release, from `make old-release`."""

import contextlib
import pathlib
import shutil
import subprocess
import tempfile

import pytest

from harness.paths import ROOT

PREVIOUS = (ROOT / "Packaging/previous-release.txt").read_text().strip()


def previous_package(pattern="electd_*.deb"):
    packages = sorted((ROOT / "dist/old" / PREVIOUS).glob(pattern))
    if not packages:
        pytest.skip(f"there is no package of {PREVIOUS}; run 'make old-release'")
    return packages[-1]


def unpack(directory):
    """Unpacks the programs of the previous release into the directory."""
    subprocess.run(["dpkg-deb", "-x", previous_package(), directory / "package"], check=True)
    for name in ("sbin/electd", "bin/electctl"):
        shutil.copy(directory / "package/usr" / name, directory)


@contextlib.contextmanager
def previous_programs():
    """A directory with the programs of the previous release."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as name:
        unpack(pathlib.Path(name))
        yield pathlib.Path(name)
