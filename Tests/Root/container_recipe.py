# SPDX-License-Identifier: Apache-2.0
"""The recipe of docs/sidecar.adoc, with Podman on four hosts. It needs the package of `make deb`."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile

import pytest

from harness.machine import Network, need
from harness.pages import example
from harness.paths import ROOT
from harness.systemd.fleet import package
from harness.systemd.lab import CACHE, command, mirror
from harness.waiting import eventually

# Podman keeps everything in the directory of the test, and needs no systemd, registry or network of its own.
ENGINE = """[containers]
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
log_driver = "k8s-file"
netns = "none"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "none"
pull_policy = "never"
"""


def base_image():
    """A tar file with a minimal Debian 12, which is built at the first call."""
    image = CACHE / "bookworm-minbase.tar"
    if not image.exists():
        CACHE.mkdir(parents=True, exist_ok=True)
        fresh = image.with_suffix(f".{os.getpid()}.tar")
        words = ["mmdebstrap", "--quiet", "--variant=minbase", "bookworm", fresh, f"deb {mirror()} bookworm main"]
        subprocess.run(words, check=True, env={"http_proxy": os.environ.get("ELECTD_LAB_PROXY", ""), **os.environ})
        fresh.rename(image)
    return image


class Hosts:
    """The hosts db1 to db4. They share one Podman, so the names of containers, volumes and paths get a number."""

    def __init__(self, stack):
        self.directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp")))
        self.memory = stack.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm"))
        self.network = stack.enter_context(Network(4, 4))
        (self.directory / "containers.conf").write_text(ENGINE)
        self.engine = ["env", f"CONTAINERS_CONF={self.directory}/containers.conf", "podman"]
        self.engine += ["--storage-driver=overlay", "--storage-opt=overlay.skip_mount_home=true"]
        self.engine += [f"--root={self.directory}/storage", f"--runroot={self.memory}/run", f"--tmpdir={self.memory}/t"]
        # After each container, another process of Podman still writes to the storage.
        search = ["pgrep", "--full", f"{self.directory}/storage"]
        stack.callback(eventually, "Podman ends", lambda: not subprocess.run(search, capture_output=True).stdout)
        stack.callback(self.podman, "rm --all --force --time=0", check=False)

    def podman(self, line, check=True):
        done = subprocess.run([*self.engine, *line.split()], capture_output=True, text=True)
        assert done.returncode == 0 or not check, done
        return done

    def electctl(self, number, line, check=True):
        return self.podman(f"exec db{number} electctl {line}", check)

    def status(self, number):
        return json.loads(self.electctl(number, "status --json", check=False).stdout)

    def run(self, number, script):
        """Runs lines of the guide on a host, in a shell that has the variable `options`."""
        script = "".join(example("sidecar", "install -D ").partition("options=")[1:]) + script
        for pattern, own in {
            r"(?<=--name )electd|(?<=podman exec )electd|electd-state|\$\(hostname\)": f"db{number}",
            r"(?<!:)/run/electd": f"{self.memory}/db{number}",
            r"/etc/electd": f"{self.directory}/db{number}",
            r"10\.0\.0\.": "10.77.0.",
            r"podman build": "podman build --network=none --pull-never",
            r"podman": " ".join(self.engine),
        }.items():
            script = re.sub(pattern, own, script)
        space = f"--net=/run/netns/{self.network.inside[number - 1][-1]}"
        words = ["nsenter", space, f"--wd={self.directory}", "sh", "-ec", script]
        return subprocess.run(words, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()

    def start(self, number):
        self.run(number, example("sidecar", "podman run -d $options").splitlines()[0])

    def probe(self, number):
        self.run(number, example("sidecar", "podman run -d $options").splitlines()[1])


@contextlib.contextmanager
def prepared_hosts(setting=""):
    """Follows the guide until the first three containers can start."""
    need("ip")
    command(ROOT / "Packaging/need.sh", "mmdebstrap", "podman", "procps", "runc")
    need("podman")
    with contextlib.ExitStack() as stack:
        hosts = Hosts(stack)
        for line in (f"import {base_image()} debian:12", "run --rm debian:12 /bin/true"):
            if (done := hosts.podman(line, check=False)).returncode != 0:
                pytest.skip(f"Podman does not run here: {done.stderr}")
        shutil.copy(package("electd"), hosts.directory)
        (hosts.directory / "Containerfile").write_text(example("sidecar", "FROM "))
        (hosts.directory / "electd.env").write_text(
            example("sidecar", "MEMBERS=").replace("10.0.0.", "10.77.0.") + setting
        )
        hosts.run(1, example("sidecar", "podman build "))
        hosts.podman("tag electd app")
        for number in (1, 2, 3):
            hosts.run(number, example("sidecar", "install -D "))
        yield hosts


@contextlib.contextmanager
def started_cluster():
    with prepared_hosts() as hosts:
        for number in (1, 2, 3):
            hosts.start(number)
        yield hosts


@pytest.mark.case
@pytest.mark.example("sidecar", "FROM ", "podman build ", "MEMBERS=", "install -D ", "podman run -d $options")
@pytest.mark.example("sidecar", "podman run --rm ", "podman run -d -e ")
def containers_follow_the_manual():
    """identical containers with a read-only root elect, survive a crash, an update and a lost volume, and grow"""
    with started_cluster() as hosts:
        for number in (1, 2, 3):
            hosts.probe(number)
        first = hosts.status(1)
        assert first["settings"]["lease_ms"] == 2000
        assert hosts.run(2, example("sidecar", "podman run --rm ")) == first["leader"]
        doctor = hosts.electctl(2, "doctor", check=False).stdout
        assert "db2, voter of prod-db" in doctor and "has no address" not in doctor, doctor

        def process():
            return int(hosts.podman("inspect --format={{.State.Pid}} db3").stdout)

        crashed = process()
        assert crashed > 0
        os.kill(crashed, signal.SIGKILL)
        eventually("electd is restarted", lambda: process() not in (0, crashed))
        hosts.probe(3)

        hosts.run(4, example("sidecar", "install -D ") + example("sidecar", "podman run -d -e "))
        hosts.probe(4)
        assert [member["role"] for member in hosts.status(4)["members"]] == ["voter"] * 3 + ["observer"]

        for number in (1, 2, 3):
            hosts.podman(f"rm --force db{number}")
            hosts.start(number)
            hosts.probe(number)
        updated = hosts.status(3)
        assert updated["cluster_id"] == first["cluster_id"] and updated["epoch"] > first["epoch"]

        for loss in ("volume rm db3", "run --rm -v db3:/var/lib/electd electd rm /var/lib/electd/record"):
            hosts.podman("rm --force db3")
            hosts.podman(loss)
            hosts.start(3)
            assert hosts.electctl(3, "wait-ready --timeout 5s", check=False).returncode == 124
            eventually("db3 is replaced", lambda: not hosts.electctl(1, "replace db3 --by db3", check=False).returncode)
            hosts.probe(3)

        hosts.podman("rm --force db1 db2 db3 db4")
        hosts.podman("volume rm db1 db2 db3")
        for number in (1, 2, 3):
            hosts.start(number)
        hosts.probe(1)
        new = hosts.status(1)
        assert new["cluster_id"] != first["cluster_id"] and new["epoch"] == 1


@pytest.mark.case
@pytest.mark.example("sidecar", "podman run -d --restart ")
def job_beside_the_sidecar():
    """the job in the application's container moves when its sidecar or the application is gone"""
    with started_cluster() as hosts:
        application = example("sidecar", "podman run -d --restart ").replace("the-one-job", "sleep inf")
        apps = {number: hosts.run(number, application) for number in (1, 2, 3)}

        def jobs():
            tops = {number: hosts.podman(f"top {app} comm", check=False).stdout for number, app in apps.items()}
            return [number for number, top in tops.items() if "sleep" in top.split()]

        for number in apps:
            hosts.probe(number)
        [first] = eventually("the job runs", jobs)
        assert hosts.status(first)["role"] == "leader"
        hosts.podman(f"rm --force db{first}")
        [second] = eventually("the job has moved", jobs)
        assert second != first
        hosts.start(first)
        hosts.probe(first)
        hosts.podman(f"rm --force --time=0 {apps[second]}")
        eventually("the job leaves a healthy host whose application is gone", jobs)


@pytest.mark.case
@pytest.mark.example("sidecar", "install -d -o 4711 /run/electd\npodman")
def single_container_for_development():
    """it leads without a mounted key or a network, and keeps its cluster at a restart"""
    with prepared_hosts() as hosts:
        hosts.run(4, example("sidecar", "install -d -o 4711 /run/electd\npodman"))
        assert hosts.run(4, example("sidecar", "podman run --rm ")) == "dev"
        first = hosts.status(4)
        hosts.podman("restart db4")
        assert hosts.run(4, example("sidecar", "podman run --rm ")) == "dev"
        assert hosts.status(4)["cluster_id"] == first["cluster_id"]


@pytest.mark.case
def containers_with_a_token():
    """without a secret, create and join set up containers that keep the key in their volumes"""
    settings = "CREDENTIALS_DIRECTORY=/none\nELECTD_CONF_CLUSTER_KEY=/var/lib/electd/cluster.key\n"
    with prepared_hosts(settings + "ELECTD_CONF_CLUSTER_JOIN=10.77.0.1\n") as hosts:
        for number, setup in enumerate(("create prod-db </dev/null >token", "join <token", "join <token"), 1):
            run = f"podman run $options -e ELECTD_CONF_NODE_ADDRESS=10.0.0.{number}"
            hosts.run(number, f"{run} --rm --restart no -i electd electctl {setup}")
            hosts.run(number, f"{run} -d electd electd")
            hosts.probe(number)
        eventually("three voters", lambda: hosts.status(3)["quorum"]["voters"] == 3)
