# SPDX-License-Identifier: Apache-2.0
"""The recipe of docs/sidecar.adoc, with Podman on three hosts."""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile

import pytest

from harness.machine import Network, command, need
from harness.pages import example
from harness.paths import ROOT
from harness.waiting import eventually

# Podman keeps everything in the directory of the test, and needs no systemd.
ENGINE = """[containers]
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "none"
"""


def make_image(directory):
    """A tar file with the two programs, sleep(1) and their libraries: no shell, no users, no /etc/electd."""
    root = directory / "image"
    (root / "bin").mkdir(parents=True)
    for path in (f"{os.environ['ELECTD_PROGRAMS']}/electd", f"{os.environ['ELECTD_PROGRAMS']}/electctl", "/bin/sleep"):
        program = shutil.copy(path, root / "bin")
        for library in re.findall(r"/\S+", subprocess.run(["ldd", program], capture_output=True, text=True).stdout):
            command("cp", "--parents", library, str(root))
    command("tar", "-C", str(root), "-cf", f"{root}.tar", ".")
    return f"{root}.tar"


@pytest.mark.case
@pytest.mark.example("sidecar", "ELECTD_CONF_", "install -d ", "podman run --rm ", "podman run -d ")
def containers_follow_the_manual():
    """three containers with a read-only root, an unknown user and no configuration file elect and fail over"""
    need("ip")
    command(str(ROOT / "Packaging/need.sh"), "podman", "procps", "runc")
    need("podman")
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp")))
        memory = stack.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm"))
        network = stack.enter_context(Network(3, 4))
        (directory / "containers.conf").write_text(ENGINE)
        engine = ["env", f"CONTAINERS_CONF={directory}/containers.conf", "podman", "--storage-driver=vfs"]
        engine += [f"--root={directory}/storage", f"--runroot={memory}/run", f"--tmpdir={memory}/tmp"]
        # After each container, another process of Podman still writes to the storage.
        search = ["pgrep", "--full", f"{directory}/storage"]
        stack.callback(eventually, "Podman ends", lambda: not subprocess.run(search, capture_output=True).stdout)
        stack.callback(subprocess.run, [*engine, "rm", "--all", "--force", "--time=0"], capture_output=True)
        try:
            command(*engine, "import", make_image(directory), "electd")
            command(*engine, "run", "--rm", "--network=none", "electd", "electctl", "--version")
        except OSError as error:
            pytest.skip(f"Podman does not run here: {error}")

        def on(number, script):
            """Runs lines of the manual with the name, the network and the two directories of a host."""
            settings = example("sidecar", "ELECTD_CONF_").replace("10.0.0.1", network.addresses[0])
            (directory / "electd.env").write_text(settings.replace("10.0.0.2", network.addresses[number]))
            script = example("sidecar", "install -d ") + script
            script = re.sub(r"(?<!:)/var/lib/electd", f"{directory}/db{number}", script)
            script = re.sub(r"(?<!:)/run/electd", f"{memory}/db{number}", script)
            script = script.replace("podman", " ".join(engine)).replace("$(hostname)", f"db{number}")
            space = f"--net=/run/netns/{network.inside[number][-1]}"
            return command("nsenter", space, f"--wd={directory}", "sh", "-ec", script).strip()

        def leader_on(number):
            return on(number, "podman run --rm $options electd electctl wait-leader --timeout 20s")

        create, join, start = example("sidecar", "podman run --rm ").splitlines()
        containers = [on(number, f"{join if number else create}\n{start}") for number in range(3)]
        eventually("three voters", lambda: "1 of 3 hosts may fail" in on(2, f"exec 2>&1\n{join}"))
        assert leader_on(1) == "db0"
        doctor = subprocess.run([*engine, "exec", containers[1], "electctl", "doctor"], capture_output=True, text=True)
        assert "db1, voter of prod-db" in doctor.stdout and "has no address" not in doctor.stdout, doctor

        def process(container):
            return int(command(*engine, "inspect", "--format={{.State.Pid}}", container))

        def jobs():
            tops = [subprocess.run([*engine, "top", app, "comm"], capture_output=True, text=True) for app in apps]
            return [number for number, top in enumerate(tops) if "sleep" in top.stdout.split()]

        command(*engine, "tag", "electd", "app")
        application = example("sidecar", "podman run -d ").replace("the-one-job", "sleep inf")
        # The lab has no network for containers to share, and the application needs none.
        apps = [on(number, application.replace(" -d ", " -d --network none ")) for number in range(3)]
        eventually("the job runs beside the leader", lambda: jobs() == [0])
        crashed = process(containers[2])
        os.kill(crashed, signal.SIGKILL)
        eventually("electd is restarted", lambda: process(containers[2]) not in (0, crashed))
        assert leader_on(2) == "db0"
        command(*engine, "rm", "--force", containers[0])
        eventually("another leader", lambda: leader_on(1) != "db0")
        eventually("the job has moved", lambda: jobs() in ([1], [2]))
        on(0, start)
        assert leader_on(0) == leader_on(1)
        [old] = eventually("the job runs", jobs)
        command(*engine, "rm", "--force", "--time=0", apps[old])
        eventually("the job leaves a healthy host whose application is gone", jobs)
