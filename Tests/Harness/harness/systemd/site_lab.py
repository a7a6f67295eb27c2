# SPDX-License-Identifier: Apache-2.0
"""The site that the manual describes: db1 at 10.0.0.1 and so on, a web server on a virtual IP, and its client."""

import contextlib
import ctypes
import http.client
import itertools
import json
import os
import subprocess
import threading
import time

from harness.systemd.lab import Lab, command
from harness.systemd.units import edit
from harness.waiting import eventually

PACKAGES = ("busybox", "openssh-server", "python3", "python3-apt")
VIRTUAL_IP = "10.0.0.100"
INSTANCE_IP = "10.0.0.101"
# In seconds. It outlasts the stalls of a busy machine, and sets a failover clearly apart from a hand-over.
LEASE = 10
CLONE_NEWNET = 0x40000000

# The page changes with each start, so the client also notices a restart between two requests.
WEB_SERVICE = """[Service]
RuntimeDirectory=web
ExecStart=/bin/sh -c 'echo %H $INVOCATION_ID >/run/web/index.html; exec busybox httpd -f -h /run/web'
"""


def shell(machine, line, given=None):
    return machine.run("sh", "-c", line, check=True, given=given).stdout


def status(machine, instance=None):
    return json.loads(shell(machine, f"electctl status --json {f'--instance {instance}' if instance else ''}"))


def roles(machine, instance=None):
    return {member["name"]: member["role"] for member in status(machine, instance)["members"]}


def install_job(machine, address=f"electd-address@{VIRTUAL_IP}-24.service"):
    machine.write("/etc/systemd/system/web.service", WEB_SERVICE)
    edit(machine, "electd-leader.target", f"[Unit]\nWants=web.service {address}\n")


def install_instance_job(machine):
    """Gives the instance `web` a second web server, with its own virtual IP."""
    service = WEB_SERVICE.replace("web", "shop").replace("httpd", "httpd -p 8080")
    machine.write("/etc/systemd/system/shop.service", service)
    edit(machine, "electd-leader@web.target", f"[Unit]\nWants=shop.service electd-address@{INSTANCE_IP}-24.service\n")


@contextlib.contextmanager
def broken(machine, service, script):
    """A bad patch: the service runs this script instead of its program."""
    path = f"/etc/systemd/system/{service}.service.d/patch.conf"
    machine.write(path, f"[Service]\nExecStart=\nExecStart=sh -c '{script}'\n")
    shell(machine, "systemctl daemon-reload")
    try:
        yield
    finally:
        shell(machine, f"rm {path} && systemctl daemon-reload")


class Client(threading.Thread):
    """Fetches the page every 50 ms from the switch, and gives up a request after 0.5 s. It knows nothing of electd."""

    def __init__(self, namespace):
        super().__init__(daemon=True)
        self.namespace = namespace
        self.replies = []
        self.done = threading.Event()

    def run(self):
        with open(f"/run/netns/{self.namespace}") as namespace:
            if ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) != 0:
                raise OSError(f"cannot enter {self.namespace}")
        while not self.done.wait(0.05):
            connection = http.client.HTTPConnection(VIRTUAL_IP, timeout=0.5)
            with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
                connection.request("GET", "/")
                response = connection.getresponse()
                if response.status == 200:
                    self.replies.append((time.monotonic(), response.read().decode()))

    def next_reply(self):
        """Waits for a reply, and returns its index."""
        index = len(self.replies)
        eventually("the client gets a reply", lambda: len(self.replies) > index, within=120)
        return index


class Site(Lab):
    def __init__(self, count):
        super().__init__(count, os.environ.get("ELECTD_LAB_SUITE", "bookworm"), PACKAGES)
        for number, machine in enumerate(self.machines, 1):
            machine.name = f"db{number}"
            machine.address = f"10.0.0.{number}"
        self.client = Client(self.switch)

    def __enter__(self):
        super().__enter__()
        # By default a bridge borrows the MAC address of a port, which changes when that machine reboots.
        command("ip", "-n", self.switch, "link", "set", "br0", "address", "02:00:00:00:00:01")
        command("ip", "-n", self.switch, "address", "add", "10.0.0.254/24", "dev", "br0")
        self.client.start()
        return self

    def __exit__(self, *_):
        self.client.done.set()
        super().__exit__()

    def journals(self):
        return "\n".join(machine.journal("-n", "30", "-o", "short", "-u", "electd*") for machine in self.machines)

    def server(self):
        """The machine that answers the client now."""
        name = self.client.replies[self.client.next_reply()][1].split()[0]
        return next(machine for machine in self.machines if machine.name == name)

    def ask_instance(self):
        """The page of the instance's web server; empty if it does not answer."""
        fetch = ["chroot", self.base, "busybox", "timeout", "1", "busybox", "wget", "-Y", "off", "-qO-"]
        return command("ip", "netns", "exec", self.switch, *fetch, f"{INSTANCE_IP}:8080", check=False).stdout

    def instance_server(self):
        """The machine that answers for the instance now."""
        name = eventually("the instance answers", self.ask_instance, within=120).split()[0]
        return next(machine for machine in self.machines if machine.name == name)

    def boot(self, machine, waits=True):
        machine.cut()
        machine.boot(waits)
        # Unlike a real host, it returns with another MAC address.
        for namespace in [self.switch, *(other.namespace for other in self.machines)]:
            subprocess.run(["ip", "-n", namespace, "neighbour", "flush", "to", machine.address], capture_output=True)

    def reinstall(self, machine):
        machine.erase()
        self.boot(machine)

    @contextlib.contextmanager
    def watched(self, title, starts=0, limit=LEASE / 2):
        """Checks how often the job starts during the block, and the client's longest gap in seconds."""
        first = self.client.next_reply()
        yield
        replies = self.client.replies[first : self.client.next_reply() + 1]
        gap = max(later[0] - earlier[0] for earlier, later in itertools.pairwise(replies))
        hosts = [page.split()[0] for page, _ in itertools.groupby(page for _, page in replies)]
        print(f"\n  {title}: longest gap {gap:.2f} s, served by {', then '.join(hosts)}", end=" ")
        assert len(hosts) == starts + 1, f"{title}: the job ran on {hosts}"
        assert limit is None or gap < limit, f"{title}: no reply for {gap:.1f} s"
