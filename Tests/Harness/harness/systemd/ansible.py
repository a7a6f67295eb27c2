# SPDX-License-Identifier: Apache-2.0
"""Runs the playbooks with the real Ansible, over SSH, on the machines of a site."""

import os
import re
import shutil
import subprocess
import time

import yaml

from harness import pages
from harness.paths import ROOT
from harness.systemd.fleet import package
from harness.systemd.lab import command

PAGE = (ROOT / "Packaging/ansible/README.md").read_text()


class Controller:
    """A copy of Packaging/ansible, with the inventory from its README."""

    def __init__(self, site, directory):
        self.site = site
        self.directory = shutil.copytree(ROOT / "Packaging/ansible", directory / "ansible")
        example = pages.example("Packaging/ansible", "electd:")
        self.inventory = yaml.safe_load(example)
        self.hosts = self.inventory["electd"]["hosts"]
        self.variables = self.inventory["electd"]["vars"]
        self.log = ""
        self.reboots = []
        shutil.copy(package("electd"), self.directory / self.variables["electd_package"])
        command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.directory / "key")
        lines = [f"Host {machine.name}\nHostName {machine.address}" for machine in site.machines]
        lines += ["Host *", "IdentityFile key", "UserKnownHostsFile known_hosts", "StrictHostKeyChecking accept-new"]
        lines += ["ControlMaster auto", "ControlPersist 20", "ControlPath control-%h", "ServerAliveInterval 5"]
        (self.directory / "ssh.conf").write_text("\n".join(lines) + "\n")

    def run(self, arguments, fails_with=None):
        """Runs a playbook, and returns the number of changes. A machine that reboots meanwhile is switched on again."""
        (self.directory / "hosts.yml").write_text(yaml.safe_dump(self.inventory))
        running = [machine for machine in self.site.machines if machine.pid()]
        for machine in running:
            machine.write("/root/.ssh/authorized_keys", (self.directory / "key.pub").read_text())
        environment = {
            **os.environ,
            "PATH": f"{ROOT}/.venv/bin:{os.environ['PATH']}",
            "ANSIBLE_HOME": str(self.directory / "home"),
            "ANSIBLE_SSH_ARGS": "-F ssh.conf",
            "ANSIBLE_REMOTE_USER": "root",
            "ANSIBLE_PIPELINING": "1",
            "ANSIBLE_PYTHON_INTERPRETER": "/usr/bin/python3",
            "ANSIBLE_TIMEOUT": "30",
        }
        line = f"exec ansible-playbook -vvv -i hosts.yml {arguments} >output 2>&1 </dev/null"
        words = ["ip", "netns", "exec", self.site.switch, "sh", "-c", line]
        process = subprocess.Popen(words, cwd=self.directory, env=environment)
        try:
            while process.poll() is None:
                time.sleep(0.2)
                for machine in running:
                    if not machine.pid():
                        self.reboots.append(machine)
                        self.site.boot(machine)
        finally:
            process.kill()
        output = (self.directory / "output").read_text()
        self.log += output
        errors = "\n".join(re.findall(r"(?ms)^(?:fatal|failed|ERROR).*?^}?$", output))
        assert (process.returncode != 0) == bool(fails_with), errors or output[-2000:]
        assert not fails_with or fails_with in errors, errors
        return sum(map(int, re.findall(r" changed=(\d+) ", output)))

    def run_as_printed(self, arguments):
        assert f"ansible-playbook -i hosts.yml {arguments}" in PAGE
        return self.run(arguments)
