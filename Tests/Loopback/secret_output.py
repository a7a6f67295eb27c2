# SPDX-License-Identifier: Apache-2.0
"""The files into which an operator redirects a token or a key."""

import pathlib
import stat
import subprocess

import pytest

from harness.hosts import Cluster, free_ports
from harness.paths import PROGRAMS


@pytest.mark.case
def redirected_secrets_are_private(tmp_path: pathlib.Path) -> None:
    """under the usual umask, a file that receives the cluster key gets mode 0600, and other output is left alone"""

    def mode_after(*words: str) -> int:
        output = tmp_path / "output"
        output.touch()
        output.chmod(0o644)
        with output.open("w") as file:
            subprocess.run([f"{PROGRAMS}/electctl", *words], stdout=file, check=True)
        assert output.read_text()
        return stat.S_IMODE(output.stat().st_mode)

    with Cluster(PROGRAMS, [f"127.0.0.1:{free_ports(1)[0]}"]) as cluster:
        configuration = str(cluster.hosts[0].configuration)
        assert mode_after("create", "test", "--config", configuration) == 0o600
        assert mode_after("token", "--config", configuration) == 0o600
    assert mode_after("key", "generate", "-") == 0o600
    assert mode_after("key", "generate", "-", "--json") == 0o600
    assert mode_after("key", "generate", str(tmp_path / "key"), "--json") == 0o644
