# SPDX-License-Identifier: Apache-2.0
"""Hosts without systemd on which `electctl create`, `join` and `leave` run."""

import contextlib
import pathlib
import shutil
import subprocess

from harness.hosts import Cluster
from harness.paths import PROGRAMS
from harness.waiting import PATIENCE, eventually


def own_paths(host):
    """A command prefix with which `create` and `join` keep the files in the host's directory, and use its address."""
    return [
        "env",
        f"ELECTD_CONF_CLUSTER_KEY={host.directory}/cluster.key",
        f"ELECTD_CONF_NODE_LISTEN={host.endpoint}",
        f"ELECTD_CONF_PATHS_STATE={host.state}",
        f"ELECTD_CONF_PATHS_RUNTIME={host.runtime}",
    ]


@contextlib.contextmanager
def new_hosts():
    """Three hosts without any file. The environment keeps each in its directory, and on loopback."""
    with Cluster(PROGRAMS) as cluster:
        for host in cluster.hosts:
            reinstall(host)
            host.inside = own_paths(host)
        yield cluster.hosts


def reinstall(host):
    host.kill()
    shutil.rmtree(host.directory)
    host.directory.mkdir()


def run(host, line, token="", status=0, under=(), listens=False, **more):
    verb, *words = line.split()
    name = ["--name", host.name] if verb in ("create", "join") else []
    # Otherwise each create listens for a while.
    words += ["--force"] if verb == "create" and not listens else []
    command = [*host.inside, *under, host.programs / "electctl", verb, "--config", host.configuration, *name, *words]
    done = subprocess.run(command, input=token, capture_output=True, text=True, timeout=3 * PATIENCE, **more)
    assert status is None or done.returncode == status, done
    assert "electd_token" not in done.stderr + host.journal, "the token was logged"
    return done


def start(host):
    host.start()
    eventually(f"{host.name} answers", lambda: host.electctl("status")[0] in (0, 4))


def set_up(host, line, token=""):
    run(host, line, token)
    start(host)
    return run(host, line, token)


def files(host):
    """The files that electd does not write by itself, each with its contents, mode and time."""
    found = [*host.directory.glob("**/*.conf"), *host.directory.glob("*.key"), *host.state.glob("identity")]
    return {file.name: (file.read_bytes(), file.stat().st_mode & 0o777, file.stat().st_mtime_ns) for file in found}


def refused(host, line, token, sentence, status=5):
    before = files(host)
    said = run(host, line, token, status).stderr
    assert sentence in said, said
    assert files(host) == before, f"'{line}' has changed a file"


def blank(host, programs=PROGRAMS):
    """Prepares a host for `create` or `join`, which then keep all files in the directory of the host."""
    reinstall(host)
    host.programs = pathlib.Path(programs)
    host.inside = [*host.inside, *own_paths(host)]
    host.configuration.write_text("[Election]\nLease=5s\nHeartbeat=200ms\n")


def assert_left(host, done):
    """Checks that `leave` has succeeded, that the daemon has exited, and that the state and the key are set aside."""
    assert done.returncode == 0, f"leave on {host.name} exits with {done.returncode}: {done.stderr}"
    assert host.ended() == 77, host.journal
    files = [file.name for file in (*host.state.iterdir(), *host.directory.glob("cluster.key*"))]
    assert files and all(".left." in name for name in files), files
