# SPDX-License-Identifier: Apache-2.0
"""Creates named instances beside the default cluster of the fleet."""

import contextlib

from harness.systemd.fleet import everywhere, fleet
from harness.systemd.units import UNITS

SLEEPS = "[Service]\nExecStart=sleep 9999\n"
INSTALL = "[Install]\nWantedBy=electd-leader@web.target\n"


@contextlib.contextmanager
def instances(files=None):
    """Writes unit files on all machines. At the end, it removes them and all named instances."""
    fleet.ready()
    files = files or {}
    for machine in fleet.machines:
        for name, text in files.items():
            machine.write(f"{UNITS}/{name}", text)
    try:
        yield
    finally:
        everywhere(f"""
            systemctl stop 'electd-switch@*' 'electd@*'
            systemctl stop 'electd-guard@*' {" ".join(files)} || :
            cd {UNITS}
            rm -rf /etc/electd@* /var/lib/electd@* /run/electd@* electd-*er@* */electd@* */zz-electd@* {" ".join(files)}
            rm -f electd-leader.target.wants/electd-address@*
            find . -xtype l -delete
            systemctl daemon-reload; systemctl reset-failed""")


def create(name="web", port=7379):
    token = None
    for machine in fleet.machines:
        command = "join" if token else f"create --port {port}"
        words = f"electctl --instance {name} {command} --address {machine.address}".split()
        said = machine.run(*words, given=token, check=True).stdout
        token = token or said
    return token
