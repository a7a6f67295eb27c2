# SPDX-License-Identifier: Apache-2.0
"""With ELECTD_LAB_NAMED=1, the cases that are marked `ci` run in a named instance.

The machines then translate the default cluster's names in each command and file. Meanwhile the default cluster has a
job of its own, the bystander, which no case may disturb. Each machine is the only member of its default cluster, so
that the bystander survives a pulled cable.
"""

import os
import re

# This is the name of the cluster in README.md.
INSTANCE = "prod-db" if os.environ.get("ELECTD_LAB_NAMED") else None
# These cases are about the default cluster itself.
SKIPPED = {
    "installed_unconfigured",
    "independent_job",
    "commands_survive_starts",
    "install_sh_spares_the_package",
    "joined_at_the_first_boot",
    "only_the_daemon_runs",
    "running_service_is_attached_and_detached",
    "host_is_in_no_cluster",
    "helpers_start_only_with_the_daemon[deb]",
    "own_unit_gets_the_helpers[deb]",
}
# These cases end all jobs of a host, by rescue mode, a shutdown or removing the package.
END_ALL_JOBS = {
    "isolated",
    "follower_shuts_down",
    "removed_and_purged",
    "newcomer_follows_the_readme",
    "installed_from_the_tar_file",
    "installed_from_the_rpm",
}
BYSTANDER = """
unset ELECTD_INSTANCE
cd /etc/systemd/system
printf '[Service]\\nExecStart=sleep 99999\\n[Install]\\nWantedBy=electd-leader.target\\n' >bystander.service
electctl create bystander --force --address 127.0.0.1:7390
systemctl enable --runtime bystander
electctl job --wait --timeout 20s
"""


def translate(text):
    """A command, a path or a unit file, with the names of the instance."""
    if not INSTANCE:
        return text
    text = text.replace(f"create {INSTANCE}", f"create {INSTANCE} --port 7377")
    text = re.sub(r"\b(etc|run|var/lib)/electd(?!@)", rf"\g<0>@{INSTANCE}", text)
    unit = r"electd(-check|-switch|-guard|-leader|-follower|-gate)?"
    text = re.sub(rf"\b{unit}(?=\.(service|socket|target)\b)", rf"\g<0>@{INSTANCE}", text)

    def command(found):
        return re.sub(rf"(?<=[ \0]){unit}(?=[ \0]|$)", rf"\g<0>@{INSTANCE}", found[0])

    return re.sub(r"(systemctl|journalctl)[^;|&\n]*", command, text)


def words(command):
    """The words of a command that runs in the instance."""
    if not INSTANCE:
        return command
    if command[0] in ("systemctl", "sh") and re.search(r"enable.* electd-address@", " ".join(command)):
        # While this drop-in exists, `systemctl enable` links an address to the instance.
        file = "/run/systemd/system/electd-address@.service.d/named.conf"
        text = r"[Install]\nWantedBy=\nWantedBy=electd-leader.target\n"
        script = f'mkdir -p "${{0%/*}}"; printf "{text}" >"$0"; "$@" && rm "$0" && systemctl daemon-reload'
        command = ["sh", "-c", script, file, *command]
    return [f"ELECTD_INSTANCE={INSTANCE}", *translate("\0".join(command)).split("\0")]


def start_bystander(machine):
    if INSTANCE and not machine.is_active("bystander"):
        machine.run("sh", "-e", given=BYSTANDER, check=True)


def bystanders(machines):
    """The bystander's process on each machine, by the PID 1 of that boot."""
    return {m.pid(): m.show("bystander", "MainPID")["MainPID"] for m in machines if m.pid()}
