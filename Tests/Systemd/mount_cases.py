# SPDX-License-Identifier: Apache-2.0
"""The leader's services and its file systems: none writes beside its disk, and no follower waits for that disk."""

import json
import re
import time

import pytest

from harness.pages import example
from harness.systemd.fleet import everywhere, fleet, status
from harness.systemd.jobs import runs_on
from harness.systemd.lab import Machine
from harness.systemd.units import (
    INSTALL,
    ONESHOT,
    REPORT,
    doctor_says,
    findings,
    installed,
    prints,
    transferred,
    write,
)
from harness.waiting import eventually

MOUNT = "srv-data.mount"
ATTACHED = "electd-leader.target.d/data.conf"
# This kind of file system takes a second to mount, and fails while /run/absent exists.
SLOW = '#!/bin/sh\nsleep 1; [ ! -e /run/absent ] && exec mount --bind "$1" "$2"\n'
# Covers /srv/data for 15 s with a file system whose server answers no request.
HUNG_SERVER = """mknod /root/fuse c 10 229; exec 3<>/root/fuse
mount -ic -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 hung /srv/data; sleep 15"""
CRASH = "umount /srv/data; systemctl kill --signal=KILL app"
WRITER = f"[Service]\nExecStart=sh -c 'while echo >>/srv/data/records; do sleep 0.1; done'\n{INSTALL}"
REPORTS = {
    "report.timer": f"[Timer]\nOnBootSec=1ms\nOnCalendar=*:*:*\nAccuracySec=1ms\n{INSTALL}",
    "report.service": "[Service]\nType=oneshot\nExecStart=sh -c 'echo >>/srv/data/reports'\n",
}
# This timer does not fire during a case.
DUMP = {
    "dump.timer": f"[Timer]\nOnActiveSec=1d\n{INSTALL}",
    "dump.service": "[Unit]\nRequiresMountsFor=/srv/data\n[Service]\nType=oneshot\nExecStart=touch /srv/data/dump\n",
}


def disk(options: str = "noauto", kind: str = "slow") -> dict[str, str]:
    """Prepares a disk for /srv/data on each machine, and returns its fstab."""
    for machine in fleet.machines:
        machine.write(f"/usr/sbin/mount.{kind}", SLOW, mode=0o755)
    everywhere("mkdir -p /srv/disk /srv/data")
    return {"/etc/fstab": f"/srv/disk /srv/data {kind} {options} 0 0\n"}


def attached_disk(options: str = "noauto", kind: str = "slow") -> dict[str, str]:
    return disk(options, kind) | {ATTACHED: example("electd-switch.8", "# systemctl edit electd-leader")}


def wait_for_record(machine: Machine, name: str = "records") -> None:
    file = machine.root / "srv/disk" / name
    before = file.stat().st_size if file.exists() else 0
    eventually(f"{name} grows on {machine.name}", lambda: file.exists() and file.stat().st_size > before, within=20)


def assert_nothing_beside_the_disk() -> None:
    """The machines' mounts are invisible from outside, so this sees what is under each mount point."""
    found = [file for machine in fleet.machines for file in (machine.root / "srv/data").iterdir()]
    assert not found, f"these were written under the mount point: {found}"


def wait_for_job(machine: Machine, state: str, unit: str | None = None) -> dict:
    def look() -> dict | None:
        job = status(machine).get("job", {})
        return job if (job.get("state"), job.get("unit")) == (state, unit) else None

    return eventually(f"the job is {state} because of {unit}", look, within=20)


@pytest.mark.case
@pytest.mark.parametrize("way", ["wants", "fstab"])
def services_wait_for_the_disk(way: str) -> None:
    """a daemon and a timer's oneshot wait for a slow or absent disk, but not for a disabled one"""
    files = attached_disk() if way == "wants" else disk("x-systemd.wanted-by=electd-leader.target")
    files |= {"app.service": WRITER} | REPORTS
    for machine in fleet.machines:
        machine.write("/etc/systemd/system/old.mount", f"[Mount]\nWhat=/gone\nWhere=/old\nType=ext4\n{INSTALL}")
    with installed(files, starts=False) as leader:
        wait_for_record(leader)
        assert "unit-mount-order" not in findings(leader), findings(leader)
        fleet.others(leader)[0].run("touch", "/run/absent", check=True)
        heir = transferred(leader)
        wait_for_job(heir, "failed", MOUNT)
        wait_for_job(heir, "starting", MOUNT)
        heir.run("rm", "/run/absent", check=True)
        wait_for_record(heir)
        wait_for_record(heir, "reports")
    assert_nothing_beside_the_disk()


@pytest.mark.case
@pytest.mark.ci
def follower_lacks_the_disk() -> None:
    """a follower boots, and restarts an enabled leader service, without asking for the leader's disk"""
    files = attached_disk("noauto,x-systemd.requires=device.service") | {
        # A container has no devices, so this service stands in for one.
        "device.service": f"{ONESHOT}ExecStart=touch /srv/asked\n",
        "app.service": f"{WRITER}WantedBy=multi-user.target\n",
    }
    with installed(files, starts=False) as leader:
        wait_for_record(leader)
        follower = fleet.others(leader)[0]
        follower.run("systemctl", "restart", "app", check=True)
        follower.reboot()
        assert not (follower.root / "srv/asked").exists(), "the follower has asked for the disk"
        assert "ordering cycle" not in follower.journal("-b"), "the boot has an ordering cycle"
    assert_nothing_beside_the_disk()


@pytest.mark.case
def misspelt_mount() -> None:
    """a mount point's hyphen that is not escaped keeps the service down, and status and doctor explain it"""
    files = {
        "/etc/fstab": "tmpfs /srv/app-data tmpfs noauto 0 0\n",
        ATTACHED: "[Unit]\nWants=srv-app-data.mount\n",
        "app.service": f"[Service]\nExecStartPre=touch /srv/started\nExecStart=sleep infinity\n{INSTALL}",
    }
    with installed(files, starts=False) as leader:
        hint = r"no line for /srv/app/data, and a hyphen in a path is written \x2d"
        assert hint in wait_for_job(leader, "failed", "srv-app-data.mount")["reason"]
        doctor_says(fleet.others(leader)[0], hint)
        time.sleep(2)
        assert not (leader.root / "srv/started").exists(), "the service has started"


@pytest.mark.case
def services_follow_the_mount() -> None:
    """a service stops and returns with its mount, and no crash after a plain umount restarts it too early"""
    app = "[Service]\nExecStart=sh -c 'echo >>/srv/data/starts; exec sleep infinity'\n"
    with installed(attached_disk() | {"app.service": app + INSTALL}, starts=False) as leader:
        runs_on(leader, "app.service")
        leader.run("systemctl", "stop", MOUNT, check=True)
        assert leader.run("systemctl", "start", "app").returncode != 0, "the service starts without its disk"
        wait_for_job(leader, "stopped", MOUNT)
        for command in (f"systemctl start {MOUNT}", f"systemctl restart {MOUNT}", CRASH):
            before = (leader.root / "srv/disk/starts").read_text()
            leader.run("sh", "-c", command)
            prints(leader, "wc -l </srv/disk/starts", str(len(before) + 1))
            wait_for_job(leader, "running")
    assert_nothing_beside_the_disk()


@pytest.mark.case
def file_server_hangs() -> None:
    """systemd still starts a leader service, on the leader and on a follower, while a network file system hangs"""
    app = f"[Service]\nExecStart=sleep infinity\n{INSTALL}"
    with installed(attached_disk(kind="sshfs") | {"app.service": app}, starts=False) as leader:
        runs_on(leader, "app.service")
        everywhere(f"systemctl stop {MOUNT}; systemctl start {MOUNT}", [leader])
        runs_on(leader, "app.service")
        server = leader.start("sh", "-ec", HUNG_SERVER)
        prints(leader, "cat /proc/1/mountinfo", "fuse hung")
        everywhere("timeout 5 systemctl restart app")
        runs_on(leader, "app.service")
        assert server.poll() is None, "the file system has stopped hanging too soon"
        server.wait()


@pytest.mark.case
def job_leaves_an_unreachable_file_server() -> None:
    """the job moves if a network file system fails, even if a timer keeps asking for it again"""
    files = attached_disk(kind="sshfs") | {"app.service": WRITER} | REPORTS
    with installed(files, switch="MoveAfter=5s", starts=False) as leader:
        wait_for_record(leader)
        fleet.others(leader)[0].run("touch", "/run/absent", check=True)
        heir = transferred(leader)
        wait_for_job(heir, "starting", MOUNT)
        wait_for_job(heir, "running")
        assert fleet.agreed() is not heir
        wait_for_record(fleet.agreed(), "reports")
    assert_nothing_beside_the_disk()


@pytest.mark.case
def oneshot_attaches_the_disk() -> None:
    """a service that is ordered before the mount does not wait for it"""
    files = attached_disk() | {
        "attach.service": f"[Unit]\nBefore={MOUNT}\n{ONESHOT}ExecStart=rm /run/absent\n{INSTALL}",
        "app.service": WRITER,
    }
    everywhere("touch /run/absent")
    with installed(files, starts=False) as leader:
        wait_for_record(leader)
        wait_for_record(transferred(leader))
    assert_nothing_beside_the_disk()


def mounted() -> list[Machine]:
    return [machine for machine in fleet.machines if machine.run("mountpoint", "/srv/data").returncode == 0]


@pytest.mark.case
@pytest.mark.example("electd-switch.8", "electctl set jobs=off")
def disk_is_restored() -> None:
    """with jobs=off, the leader's disk stays under another mount point, and the journal says why it leaves its own"""
    # A container has no block device, and the pause gives electd time to interfere.
    mounting = "mount --bind /srv/disk /mnt; sleep 2; if mountpoint /srv/data; then exit 1; fi"
    steps = example("electd-switch.8", "electctl set jobs=off").replace("mount /dev/sdb1 /mnt", mounting)
    with installed(attached_disk() | {"app.service": WRITER}, starts=False) as leader:
        wait_for_record(leader)
        everywhere("cd /etc; tar -cf /root/backup.tar fstab", [leader])
        everywhere(steps, [leader])
        wait_for_record(leader)
        everywhere("test -e /srv/data/fstab; electctl set jobs=off; mount /srv/data", [leader])
        prints(leader, "journalctl -u electd-switch", f"{MOUNT} runs although jobs=off")
        eventually("the disk is unmounted", lambda: not mounted())
    assert_nothing_beside_the_disk()


@pytest.mark.case
def follower_keeps_its_own_disk() -> None:
    """a script on a follower can use a disk that a leader unit requires, and that nobody has attached"""
    with installed(disk() | DUMP) as leader:
        runs_on(leader, "dump.timer")
        follower = fleet.others(leader)[0]
        prints(follower, REPORT, "member dump.timer")
        everywhere("mount /srv/data; sleep 2; touch /srv/data/copy", [follower])
        assert (follower.root / "srv/disk/copy").exists(), "the script has lost its disk"


@pytest.mark.case
def own_disk_delays_no_transfer() -> None:
    """a busy disk that a leader unit requires, and that nobody has attached, stays mounted while the job moves"""
    with installed(disk() | DUMP) as leader:
        runs_on(leader, "dump.timer")
        everywhere("systemctl start dump; systemd-run --working-directory=/srv/data sleep infinity", [leader])
        fleet.job_runs_on(transferred(leader))
        assert mounted() == [leader] and "Unmounting srv-data" not in leader.journal("-b")


@pytest.mark.case
def replicas_keep_their_disks() -> None:
    """the leader's backup of a replicated database takes neither the disk nor the database from a follower"""
    requires = "[Unit]\nRequiresMountsFor=/srv/data\n"
    files = disk() | {
        "db.service": "[Service]\nWorkingDirectory=/srv/data\nExecStart=sleep infinity\n"
        "[Install]\nWantedBy=multi-user.target\n",
        "backup.timer": f"[Timer]\nOnCalendar=*:*:*\nAccuracySec=1ms\n{INSTALL}",
        "backup.service": f"{requires}[Service]\nType=oneshot\nExecStart=sh -c 'echo >>/srv/data/backups'\n",
    }
    with installed(files) as leader:
        wait_for_record(leader, "backups")
        before = [machine.show("db", "MainPID") for machine in fleet.machines]
        wait_for_record(transferred(leader), "backups")
        assert mounted() == fleet.machines
        assert [machine.show("db", "MainPID") for machine in fleet.machines] == before, "a database was stopped"
        doctor_says(leader, f"{MOUNT}, which stays mounted on every host, because it is also needed by db.service")
        assert not any(disk_faults(machine) for machine in fleet.machines)


def disk_faults(machine: Machine) -> list[dict]:
    done = machine.run("electctl", "doctor", "--json")
    found = [one for group in json.loads(done.stdout)["examinations"] for one in group["findings"]]
    faults = [one for one in found if one["word"] == "unit-outside" and one["fault"]]
    assert not faults or done.returncode != 0, "the doctor passes despite a fault"
    return faults


@pytest.mark.case
def doctor_reports_unattached_disks() -> None:
    """each local disk that systemd mounts only for a leader unit is a fault, however the unit asks for it"""
    requires = "[Unit]\nRequiresMountsFor=/srv/{}"
    # For each name: the rest of its line in fstab, and the setting of its service.
    local = {
        "required": ("tmpfs noauto", requires),
        "wanted": ("tmpfs noauto", "[Unit]\nWantsMountsFor=/srv/{}"),
        "directory": ("tmpfs noauto", "[Service]\nWorkingDirectory=/srv/{}"),
        "optional": ("tmpfs noauto", "[Service]\nWorkingDirectory=-/srv/{}"),
        "overlay": ("tmpfs noauto,x-systemd.requires=/srv/lower", requires),
        "grown": ("tmpfs noauto,x-systemd.growfs", requires),
    }
    harmless = {"nfs": ("nfs4 noauto", requires), "auto": ("tmpfs noauto,x-systemd.automount", requires)}
    files = {"/etc/fstab": "tmpfs /srv/lower tmpfs noauto\n"}
    for name, (line, setting) in (local | harmless).items():
        files["/etc/fstab"] += f"server:/ /srv/{name} {line}\n"
        files[f"{name}.timer"] = DUMP["dump.timer"]
        files[f"{name}.service"] = f"{setting.format(name)}\n[Service]\nType=oneshot\nExecStart=true\n"
    with installed(files) as leader:
        for machine in fleet.machines:
            doctor_says(machine, "nfs.service needs srv-nfs.mount")
            doctor_says(machine, "auto.service needs srv-auto.mount")
        named = [{one["sentence"].partition(".")[0] for one in disk_faults(machine)} for machine in fleet.machines]
        # systemd 252 mounts nothing for two of the settings.
        leader.run("systemctl", "start", *local, check=True)
        expected = {name for name in local if leader.is_active(f"srv-{name}.mount")}
        assert expected >= local.keys() - {"wanted", "optional"}
        assert named == [expected] * 3


@pytest.mark.case
@pytest.mark.parametrize("definition", ["fstab", "unit"])
def remedies_end_the_fault(definition: str) -> None:
    """each remedy for an unattached disk ends the fault, and the service still gets its disk"""
    mount = r"srv-app\x2ddata.mount"
    service = "[Service]\nType=oneshot\nExecStart=mountpoint /srv/app-data\n"

    def defined(option: str) -> dict[str, str]:
        if definition == "fstab":
            return {"/etc/fstab": f"tmpfs /srv/app-data tmpfs {option}\n"}
        return {mount: f"[Mount]\nWhat=tmpfs\nWhere=/srv/app-data\nType=tmpfs\nOptions={option}\n"}

    mistake = defined("noauto") | {
        "dump.service": f"[Unit]\nRequiresMountsFor=/srv/app-data\n{service}",
        "db.service": f"{service}[Install]\nWantedBy=multi-user.target\n",
        ATTACHED: "",
    }
    with installed(DUMP | mistake, starts=False) as leader:
        advice = eventually("the doctor reports the disk", lambda: disk_faults(leader), within=15)[0]["step"]
        wants, needs, starts = (re.search(rf"{key}=.*?(?= to |;)", advice)[0] for key in ("Wants", "For", "Pre"))
        enabled = {"local-fs.target.d/disk.conf": f"[Unit]\nWants={mount}\n"} if definition == "unit" else {}
        mistake |= dict.fromkeys(enabled, "")
        for remedy in (
            {ATTACHED: f"[Unit]\n{wants}\n"},
            {"db.service": f"[Unit]\nRequiresMounts{needs}\n{mistake['db.service']}"},
            defined("nofail") | enabled,
            {"dump.service": f"{service}ExecStart{starts}\n"},
        ):
            write(remedy)
            everywhere("systemctl daemon-reload")
            eventually(f"{remedy} helps", lambda: not any(map(disk_faults, fleet.machines)), within=15)
            everywhere("systemctl start dump", [leader])
            write(mistake)
            everywhere("systemctl daemon-reload; systemctl stop /srv/app-data")
            eventually("the fault is back", lambda: all(map(disk_faults, fleet.machines)), within=15)
