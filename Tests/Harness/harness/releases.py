# SPDX-License-Identifier: Apache-2.0
"""The programs of earlier releases, from `make old-release`."""

import contextlib
import pathlib
import shutil
import subprocess
import tempfile

import pytest

from harness.hosts import Cluster
from harness.paths import ROOT

RELEASES = (ROOT / "Packaging/releases.txt").read_text().split()


def unpack(release, directory):
    """Unpacks the programs of an earlier release into the directory."""
    packages = sorted((ROOT / "dist/old" / release).glob("electd_*.deb"))
    if not packages:
        pytest.skip(f"there is no package of {release}; run 'make old-release'")
    subprocess.run(["dpkg-deb", "-x", packages[-1], directory / "package"], check=True)
    for name in ("sbin/electd", "bin/electctl"):
        shutil.copy(directory / "package/usr" / name, directory)


@contextlib.contextmanager
def old_cluster(election):
    """Three hosts of release 0.2.0 that have not been started."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as name:
        unpack("176cabd3", pathlib.Path(name))
        with Cluster(name, election=election) as cluster:
            yield cluster
