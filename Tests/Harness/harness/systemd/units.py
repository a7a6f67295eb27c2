# SPDX-License-Identifier: Apache-2.0
"""Installs any units on the fleet, and observes where they run."""

import contextlib
import json
import pathlib
import re
import time

from harness.lease_page import boottime
from harness.systemd import ticks
from harness.systemd.fleet import everywhere, fleet, page
from harness.systemd.jobs import WANTED
from harness.waiting import eventually

REPORT = "cat /run/electd-switch/report"
UNITS = "/etc/systemd/system"
CONFIGURATION = "/etc/electd/electd.conf"
ONESHOT = "[Service]\nType=oneshot\nRemainAfterExit=yes\n"
INSTALL = f"[Install]\n{WANTED}\n"
TICKS = f"/usr/bin/perl {ticks.PROGRAM}"
# A service that runs everywhere and starts as a replica. It ticks while it is the primary.
STORE = {
    "/usr/local/bin/store": f"""
        trap '{TICKS} primary & primary=$!' USR1
        trap 'kill $primary' USR2
        systemd-notify --ready
        sleep infinity &
        while :; do wait; done
    """,
    "store.service": "[Service]\nType=notify\nNotifyAccess=all\nExecStart=/bin/sh /usr/local/bin/store\n"
    "Restart=always\n[Install]\nWantedBy=multi-user.target\n",
    "/usr/local/bin/before-demotion": "",
    "promote.service": f"[Unit]\nWants=store.service\nAfter=store.service\n{ONESHOT}"
    f"ExecStart=/bin/sh -c 'pgrep -f [t]icks.primary || systemctl kill --kill-whom=main -s USR1 store'\n"
    "ExecStop=/bin/sh /usr/local/bin/before-demotion\n"
    f"ExecStop=/bin/sh -c 'systemctl kill --kill-whom=main -s USR2 store; pidwait -f [t]icks.primary; :'\n{INSTALL}",
}


def instances(**services):
    """A member that only stands for its instances, as postgresql.service does. These have no Restart= of electd."""
    files = {
        "db.service": f"[Unit]\nWants={' '.join(f'db@{name}.service' for name in services)}\n"
        f"{ONESHOT}ExecStart=/bin/true\n{INSTALL}",
        "db@.service": ticks.unit("%i", more="PartOf=db.service"),
    }
    return files | {f"db@{name}.service.d/own.conf": f"[Service]\n{lines}\n" for name, lines in services.items()}


def edit(machine, target, text):
    """Has the effect of `systemctl edit`, which needs a terminal."""
    machine.write(f"{UNITS}/{target}.d/override.conf", text)
    machine.run("systemctl", "daemon-reload", check=True)


def write_own_unit(machine):
    """Overrides electd.service with a unit of the operator's, which does not mention the helpers."""
    packaged = machine.file("/usr/lib/systemd/system/electd.service").read_text()
    assert " electd-helpers.path" in packaged
    machine.write(f"{UNITS}/electd.service", packaged.replace(" electd-helpers.path", ""))
    machine.run("systemctl", "daemon-reload", check=True)


def assert_silent(machine, *names, seconds=3):
    since = boottime()
    time.sleep(seconds)
    ticked = {run.name for run in ticks.runs([machine], since)} & set(names)
    assert not ticked, f"{ticked} ran: {machine.journal('-n', '30')}"


def write(files):
    """Writes files on every host. A relative name is below /etc/systemd/system."""
    for machine in fleet.machines:
        for name, text in files.items():
            machine.write(str(pathlib.Path(UNITS, name)), text)


@contextlib.contextmanager
def installed(files, switch="", waits=True, starts=True):
    """Writes files, enables and starts their units on every host, and yields the leader.

    Without `starts`, the units are only enabled, which leaves their start to electd-switch.
    `switch` is added to [Switch] of electd.conf. At the end, no two hosts may have ticked at once.
    """
    leader = fleet.ready()
    enabled = " ".join(name for name, text in files.items() if "[Install]" in text)
    restart = "systemctl restart electd-switch" if switch else ":"
    write({ticks.PROGRAM: ticks.SCRIPT, **files})
    for machine in fleet.machines:
        machine.write(CONFIGURATION, machine.file(CONFIGURATION).read_text() + f"[Switch]\n{switch}\n")
    began = boottime()
    everywhere(f"{restart}; systemctl enable {'--now' if starts else ''} {'' if waits else '--no-block'} {enabled}")
    yield leader
    ticks.never_at_once(fleet.machines, began)


def findings(machine):
    """What `electctl doctor` says about units: `word: sentence` on each line."""
    groups = json.loads(machine.run("electctl", "doctor", "--json").stdout)["examinations"]
    found = [one for group in groups if group["group"] == "units" for one in group["findings"]]
    return "".join(f"{one['word']}: {one['sentence']}\n" for one in found)


def doctor_findings(machine):
    """All findings of `electctl doctor`, by their words."""
    groups = json.loads(machine.run("electctl", "doctor", "--json").stdout)["examinations"]
    return {one["word"]: one for group in groups for one in group["findings"]}


def run_quoted(message, machines):
    """Runs the commands that a message quotes."""
    commands = re.findall("'(.*?)'", message)
    assert commands, f"there is no command in: {message}"
    everywhere("\n".join(commands), machines)


def own_processes(machine):
    """The unit and the user of each process of electd's services."""
    listed = machine.run("ps", "-eo", "unit:60=,user=", check=True).stdout
    return sorted(re.findall(r"(?m)^(electd\S*)\.service +(\S+)", listed))


def invocations(machine):
    """An ID for the present run of the daemon and of each helper, if it is active."""
    units = ("electd.service", "electd-switch.service", "electd-guard.service")
    return {machine.show(unit, "InvocationID")["InvocationID"] for unit in units if machine.is_active(unit)}


def doctor_says(machine, text):
    eventually(f"the doctor of {machine.name} says {text!r}", lambda: text in findings(machine), within=15)


def prints(machine, command, text):
    eventually(
        f"{command} on {machine.name} prints {text!r}",
        lambda: text in machine.run("sh", "-c", command).stdout,
        within=15,
    )


def wait_until_ticking(machine, *names):
    since = boottime()
    eventually(
        f"{names} tick on {machine.name}",
        lambda: set(names) <= {run.name for run in ticks.runs([machine], since)},
        within=15,
    )


def transferred(leader):
    heir = fleet.others(leader)[0]
    fleet.transfer(heir)
    return heir


def cut_off(leader):
    epoch = page(leader).epoch
    leader.pull_out()
    return fleet.agreed(fleet.others(leader), above=epoch)


def wait_until_promoted(machine):
    wait_until_ticking(machine, "primary")
    prints(machine, "cat /run/electd-switch/undo/*", "finished")
    return machine.show("store", "MainPID")
