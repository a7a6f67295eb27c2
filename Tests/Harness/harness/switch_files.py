# SPDX-License-Identifier: Apache-2.0
"""Imitates electd-switch for a `Host`: its files, and its signs of life."""

import contextlib
import json
import socket
import threading

from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.waiting import eventually

ADDRESS = "electd-address@192.0.2.1-24.service"


def install(host, *members):
    directory = host.runtime.with_name(f"{host.runtime.name}-switch")
    directory.mkdir(exist_ok=True)
    draft = directory / "report.new"
    draft.write_text("target electd-leader.target\n" + "".join(f"member {member}\n" for member in members))
    draft.rename(directory / "report")


def set_ready(host, *statements):
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(str(host.socket))
        for statement in statements:
            connection.sendall(json.dumps({"method": "io.electd.SetReady", "parameters": statement}).encode() + b"\0")
            connection.recv(4096)


@contextlib.contextmanager
def attended(names=None):
    """A cluster and its leader. Each daemon gets the signs of life that it expects of electd-switch."""
    done = threading.Event()
    alive = {"name": "electd:companion", "ready": True}

    def report():
        while not done.wait(0.2):
            for host in cluster.hosts:
                with contextlib.suppress(OSError):
                    set_ready(host, alive, alive)

    with Cluster(PROGRAMS, election=LONG_LEASE, names=names) as cluster:
        thread = threading.Thread(target=report)
        thread.start()
        try:
            yield cluster, cluster.start()
        finally:
            done.set()
            thread.join()


def all_say(hosts, key, value):
    eventually(f"{key} is {value}", lambda: all(host.status().get(key) == value for host in hosts))


def directory(host):
    return host.runtime.with_name(f"{host.runtime.name}-switch")


def write(host, name, text=""):
    """Replaces a file atomically, as electd-switch does."""
    directory(host).mkdir(exist_ok=True)
    draft = directory(host) / f"{name}.new"
    draft.write_text(text)
    return draft.rename(directory(host) / name)
