# SPDX-License-Identifier: Apache-2.0
"""Each setting of systemd.exec(5) and each type of service behaves in a member as it does in a plain unit.

The machine's own systemd lists the settings, so a new one needs a value here before the case passes.
"""

import re

import pytest

from harness.systemd.fleet import fleet
from harness.systemd.units import UNITS, transferred
from harness.waiting import eventually

PREPARE = """
    mkdir -p /srv/jail/usr /srv/there; ln -sfn usr/lib /srv/jail/lib; ln -sfn usr/lib64 /srv/jail/lib64
    echo A=b >/srv/there/file
"""

# Values by the kind that systemd names for a setting. `absent` makes a start fail before exec.
BY_KIND = {
    "BOOLEAN": ["yes"],
    "LIMIT": ["infinity"],
    "MODE": ["0700"],
    "SECONDS": ["30"],
    "LEVEL": ["info"],
    "PATH [...]": ["/srv/there", "/srv/absent"],
    "PATH[:PATH[:OPTIONS]] [...]": ["/srv/there:/run", "/srv/absent"],
    "OUTPUT": ["null", "append:/srv/absent/log"],
    "BOUNDINGSET": ["CAP_KILL"],
}
BY_NAME = {
    "WorkingDirectory": ["/srv/there", "/srv/absent"],
    "RootDirectory": ["/srv/jail\nBindReadOnlyPaths=/usr", "/srv/absent"],
    "User Group SupplementaryGroups": ["daemon", "absent"],
    "TemporaryFileSystem": ["/run", "/:ro\nBindReadOnlyPaths=/usr /lib /lib64"],
    "InaccessiblePaths": ["/run", "/usr/bin/test /usr/bin/rm /usr/bin/truncate"],
    "NoExecPaths": ["/\nExecPaths=/usr/bin/sleep /usr/bin/true /usr/lib"],
    "ExecSearchPath": ["/srv/there"],
    "EnvironmentFile": ["/srv/there/file", "/srv/absent"],
    "Environment": ["A=b", "LD_PRELOAD=/srv/absent"],
    "PassEnvironment UnsetEnvironment": ["PATH"],
    "NetworkNamespacePath": ["/proc/1/ns/net", "/srv/absent"],
    "IPCNamespacePath": ["/proc/1/ns/ipc"],
    "LoadCredential": ["a:/srv/there/file", "a:/srv/absent"],
    "SetCredential": ["a:b"],
    "SetCredentialEncrypted": ["a:YQ=="],
    "LoadCredentialEncrypted": ["a:/srv/there/file"],
    "RuntimeDirectory StateDirectory CacheDirectory LogsDirectory ConfigurationDirectory": ["%N"],
    "ImportCredential SyslogIdentifier UtmpIdentifier LogFilterPatterns StandardInputText": ["a"],
    "AppArmorProfile SELinuxContext SmackProcessLabel": ["-a"],
    "PrivateTmp PrivateUsers PrivateMounts PrivatePIDs ProtectControlGroups ProtectHome MountAPIVFS BindLogSockets "
    "RuntimeDirectoryPreserve SetLoginEnvironment MemoryKSM": ["yes"],
    "Nice OOMScoreAdjust IOSchedulingPriority TTYRows TTYColumns LogRateLimitBurst TimerSlackNSec": ["5"],
    "CPUAffinity NUMAMask CPUSchedulingPriority": ["0"],
    "IOSchedulingClass CPUSchedulingPolicy": ["idle"],
    "RootImagePolicy MountImagePolicy ExtensionImagePolicy": ["*"],
    "ProtectSystem": ["strict"],
    "ProtectProc": ["invisible"],
    "ProcSubset": ["pid"],
    "KeyringMode MountFlags": ["private"],
    "CoredumpFilter NUMAPolicy": ["default"],
    "StandardInput": ["file:/srv/there/file", "file:/srv/absent"],
    "StandardInputData": ["YQ=="],
    "LogExtraFields": ["A=b"],
    "SyslogFacility": ["daemon"],
    "UtmpMode": ["user"],
    "PAMName": ["runuser\nUser=daemon"],
    "SecureBits": ["noroot"],
    "SystemCallFilter": ["@system-service", "~@file-system"],
    "SystemCallLog": ["@clock"],
    "SystemCallArchitectures": ["native"],
    "SystemCallErrorNumber": ["EPERM"],
    "RestrictNamespaces": ["yes"],
    "RestrictAddressFamilies": ["none"],
    "RestrictFileSystems": ["~btrfs"],
    "Personality": ["x86-64"],
    # The lab has no loop device and no terminal, and a namespace of the journal would outlast the case.
    "RootImage RootImageOptions RootHash RootHashSignature RootVerity MountImages ExtensionImages TTYPath "
    "LogNamespace": [],
    "Type": [],
}

# With PrivatePIDs= the program is process 1, and ignores SIGTERM.
DAEMON = "Type=exec\nTimeoutStopSec=2\nExecStart=/usr/bin/sleep 9999"
PROMOTION = "Type=oneshot\nRemainAfterExit=yes\nExecStart=/usr/bin/true\nExecStop=/usr/bin/true"
NOTIFIES = "NotifyAccess=all\nExecStart=/bin/sh -c 'systemd-notify --ready; exec sleep 9999'"
TYPES = [
    *(f"Type={name}\nExecStart=/usr/bin/sleep 9999" for name in ("simple", "idle")),
    *(f"Type={name}\n{NOTIFIES}" for name in ("notify", "notify-reload")),
    "Type=forking\nExecStart=/bin/sh -c 'sleep 9999 &'",
    "Type=oneshot\nRemainAfterExit=yes\nExecStart=/usr/bin/true",
    "Type=oneshot\nExecStart=/usr/bin/false",
    # The lab has no program that takes a name on the bus, so this start times out.
    "Type=dbus\nBusName=test.%N\nTimeoutStartSec=1\nExecStart=/usr/bin/sleep 9999",
]
COMMANDS = ["ExecCondition", "ExecStartPre", "ExecStart", "ExecStartPost", "ExecReload", "ExecStop", "ExecStopPost"]


def settings(machine):
    """A line for each value of each setting. Scopes have all other settings that services share with mounts."""
    text = machine.run("/lib/systemd/systemd", "--dump-configuration-items", check=True).stdout
    parts = [part.split("\n") for part in text.strip().split("\n\n")]
    kinds = {part[0]: dict(line.split("=", 1) for line in part[1:]) for part in parts}
    named = {name: values for names, values in BY_NAME.items() for name in names.split()}
    for name, kind in kinds["[Service]"].items():
        if name in kinds["[Mount]"] and name not in kinds["[Scope]"]:
            assert name in named or kind in BY_KIND, f"{name}= has no value to try"
            yield from (f"{name}={value}" for value in named.get(name, BY_KIND.get(kind)))


def outcomes(machine, units):
    """How the start of each unit has ended, and the commands that systemd knows for it."""

    def look():
        wanted = ["ActiveState", "Result", "ExecMainStatus", "InvocationID", *COMMANDS]
        text = machine.run("systemctl", "show", "-p", ",".join(wanted), *units, check=True).stdout
        if re.search(r"(?m)^InvocationID=$|^ActiveState=(de)?activating", text):
            return None
        return re.sub(r" ; ignore_errors.*|\nInvocationID.*", "", text).strip().split("\n\n")

    return eventually("all starts have ended", look, within=60)


def compare(leader, bodies):
    """Returns how many of these services have started."""
    plain, members = ([f"{kind}-{n}.service" for n in range(len(bodies))] for kind in ("plain", "member"))
    files = {unit: f"[Service]\nRestart=no\n{body}\n" for unit, body in zip(plain + members, bodies * 2, strict=True)}
    files["electd-leader.target.d/members.conf"] = f"[Unit]\nWants={' '.join(members)}\n"
    leader.run("sh", "-ec", PREPARE, check=True)
    for name, text in files.items():
        leader.write(f"{UNITS}/{name}", text)
    leader.run("systemctl", "daemon-reload", check=True)
    leader.run("systemctl", "start", *plain)

    def differences():
        rows = zip(bodies, outcomes(leader, plain), outcomes(leader, members), strict=True)
        return [row for row in rows if row[1] != row[2]]

    # A program that has just started may fail in the next moment.
    assert not differences() or not differences(), "\n\n".join("\n--\n".join(r) for r in differences())
    started = sum("ActiveState=active" in one for one in outcomes(leader, members))
    # A promotion whose demotion is not recognised would call this off.
    transferred(leader)
    # The next batch has the same names.
    leader.run("systemctl", "stop", *plain, *members)
    leader.run("sh", "-c", f"cd {UNITS}; rm -r {' '.join(files)}; systemctl daemon-reload; systemctl reset-failed")
    return started


@pytest.mark.case
@pytest.mark.timeout(1800)
def members_start_as_plain_units():
    """with each setting and each type, a member starts or fails as a plain unit does, and has no added command"""
    lines = list(settings(fleet.ready()))
    bodies = TYPES + [f"{service}\n{line}" for line in lines for service in (DAEMON, PROMOTION)]
    started = sum(compare(fleet.ready(), bodies[at : at + 40]) for at in range(0, len(bodies), 40))
    print(f"  {len(bodies)} services: {started} start in both ways, and the others fail in both")
    assert len(bodies) / 2 < started < len(bodies), "the lab must start most of them, but not all"
