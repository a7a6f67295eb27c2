# SPDX-License-Identifier: Apache-2.0
"""Creates named instances beside the default cluster of the fleet."""

from harness.systemd.fleet import fleet

SLEEPS = "[Service]\nExecStart=sleep 9999\n"
INSTALL = "[Install]\nWantedBy=electd-leader@web.target\n"


def create(name="web", port=7379):
    token = None
    for machine in fleet.machines:
        command = "join" if token else f"create --port {port}"
        words = f"electctl --instance {name} {command} --address {machine.address}".split()
        said = machine.run(*words, given=token, check=True).stdout
        token = token or said
    return token
