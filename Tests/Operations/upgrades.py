# SPDX-License-Identifier: Apache-2.0
"""The recipe for unattended upgrades, with Debian's unattended-upgrades, needrestart and nginx, and a local archive."""

import contextlib
import os
import shutil
import threading
import time

import pytest

from harness import pages
from harness.systemd import applications
from harness.systemd.fleet import next_release, package
from harness.systemd.site_lab import VIRTUAL_IP, Site, roles, shell, status
from harness.waiting import eventually

pytestmark = pytest.mark.timeout(1800)

SERVICE = "apt-daily-upgrade.service"
SCRIPT = "/usr/local/sbin/upgrade-in-turn"
# The timer never elapses by itself. A case fires it by making it believe that it has missed this date.
TIMER = "[Timer]\nOnCalendar=\nOnCalendar=2020-01-01\nRandomizedDelaySec=0\nAccuracySec=1ms\n"
FIRE = """systemctl stop apt-daily-upgrade.timer &&
touch -d 2019-01-01 /var/lib/systemd/timers/stamp-apt-daily-upgrade.timer && systemctl start apt-daily-upgrade.timer"""
# The default timeout of `transfer --verify`, in seconds.
DEFAULT_TIMEOUT = 140
UNTIL_RELEASED = "until [ -e /root/released ]; do sleep 1; done"
REPLACE_LIBC = "cd /usr/lib/*-linux-gnu && cp -p libc.so.6 new && mv new libc.so.6"
PUBLISH = """rm -rf /tmp/package
mkdir -p /srv/archive /tmp/package/DEBIAN /tmp/package/etc
cd /tmp/package
printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: root\nDescription: a test\n' "$0" "$1" >DEBIAN/control
echo "$2 # version $1" >"etc/$0.conf"
echo "/etc/$0.conf" >DEBIAN/conffiles
cat >DEBIAN/postinst <<END
#!/bin/sh
systemctl is-active electd nginx >/root/at-installation
trap 'rm /root/installing' EXIT
touch /root/installing
sleep 2
$3
END
printf '#!/bin/sh\n%s\n' "$4" >DEBIAN/preinst
chmod 755 DEBIAN/postinst DEBIAN/preinst
cd /srv/archive
dpkg-deb --build /tmp/package "$0.deb"
sum() { sha256sum <"$1" | cut -d ' ' -f 1; }
for file in *.deb; do
    dpkg-deb --field "$file"
    printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' "$file" "$(wc -c <"$file")" "$(sum "$file")"
done >Packages
printf 'Origin: lab\nDate: %s\nSHA256:\n %s %s Packages\n' "$(date -Ru)" "$(sum Packages)" "$(wc -c <Packages)" >Release
"""


class Presence(threading.Thread):
    """Notes from outside which hosts install the package, or are switched off, at the same time."""

    def __init__(self, site):
        super().__init__(daemon=True)
        self.site = site
        self.seen = set()
        self.done = threading.Event()

    def run(self):
        while not self.done.wait(0.1):
            self.seen.add(frozenset(one.name for one in self.site.machines if is_busy(one)))


def is_busy(machine):
    return machine.file("/root/installing").exists() or not machine.pid()


def publish(site, version, configuration="", script="", preinst="", name="site"):
    """Puts a package into the archive. nginx includes the configuration file of the package `site`."""
    for machine in site.machines:
        machine.run("sh", "-ec", PUBLISH, name, version, configuration, script, preinst, check=True)


def versions(site, name="site"):
    return [machine.run("dpkg-query", "-Wf", "${Version}", name).stdout for machine in site.machines]


def fire(*machines):
    for machine in machines:
        shell(machine, FIRE)


def state(machine):
    return machine.run("systemctl", "is-active", SERVICE).stdout.strip()


def has_turn(machine):
    return machine.file(f"/etc/systemd/system/multi-user.target.wants/{SERVICE}").is_symlink()


def holders(site):
    return [claim["host"] for claim in status(site.server()).get("locks", [])]


def logs(site, machine, text):
    site.wait(f"{machine.name} logs '{text}'", lambda: text in machine.journal("-u", SERVICE))


def standby_first(site):
    leader = site.server()
    return sorted(site.machines, key=lambda machine: machine is leader)


@contextlib.contextmanager
def upgraded_in_turn(site, version):
    """What the block has begun must bring all hosts to this version without help, and one host at a time."""
    presence = Presence(site)
    presence.start()
    try:
        yield
        site.wait("all turns end", lambda: not any(map(has_turn, site.machines)) and is_finished(site, version))
    finally:
        presence.done.set()
        presence.join()
    assert presence.seen - {frozenset()} == {frozenset([machine.name]) for machine in site.machines}
    assert holders(site) == []
    for machine in site.machines:
        assert machine.is_active("electd")
        is_voter = roles(machine)[machine.name] == "voter"
        logs(site, machine, f"{machine.name} {'leads, and the job has run there' if is_voter else 'may not lead'}")
    applications.check(site.machines)


def is_finished(site, version):
    return set(versions(site)) == {version} and all(state(machine) == "inactive" for machine in site.machines)


@pytest.mark.case
@pytest.mark.example("electd-operations.7", "cd /usr/share/doc/electd/examples")
def hosts_upgrade_and_reboot_in_turn(site):
    """each host reboots once; a day without upgrades neither moves the job nor starts an electd that was stopped"""
    publish(site, "2", script="touch /run/reboot-required")
    with upgraded_in_turn(site, "2"):
        fire(*site.machines)
    assert sorted(site.rebooted) == ["db1", "db2", "db3"]

    leader = site.server()
    stopped = standby_first(site)[0]
    shell(stopped, "systemctl stop electd")
    for machine in site.machines:
        shell(machine, f"systemctl start {SERVICE}")
    assert site.server() is leader and holders(site) == []
    assert stopped.show("electd", "ActiveState", "Job") == {"ActiveState": "inactive", "Job": ""}


@pytest.mark.case
def a_first_boot_starts_no_turn(site):
    """systemd's presets enable neither the service nor apt's other timer in an image that has the recipe"""
    image = standby_first(site)[0]
    # systemd-firstboot would ask for a password on the console.
    shell(image, "electctl leave --force --yes && systemctl mask systemd-firstboot")
    image.cut()
    image.write("/etc/machine-id", "uninitialized\n")
    site.boot(image)
    assert image.is_active("first-boot-complete.target") and image.is_active("apt-daily-upgrade.timer")
    assert not image.is_active("apt-daily.timer")
    assert not has_turn(image) and image.show(SERVICE, "ExecMainPID") == {"ExecMainPID": "0"}


@pytest.mark.case
@pytest.mark.parametrize("site", ["observer"], indirect=True)
def an_observer_is_upgraded_too(site):
    """all four hosts have the same files, and the one that electd has made an observer does not hold up the others"""
    *voters, observer = site.machines
    assert roles(observer)[observer.name] == "observer"
    publish(site, "2", script="touch /run/reboot-required")
    with upgraded_in_turn(site, "2"):
        fire(observer)
        site.wait("its turn begins", lambda: has_turn(observer))
        fire(*voters)
    assert sorted(site.rebooted) == ["db1", "db2", "db3", "db4"]


@pytest.mark.case
@pytest.mark.parametrize("site", ["witness"], indirect=True)
@pytest.mark.parametrize("beginner", ["leader", "standby"])
def a_broken_standby_costs_one_short_outage(site, beginner):
    """the job returns at once and the turn fails, whichever server begins; after the repair, all hosts are upgraded"""
    leader, standby, _ = site.machines
    first = leader if beginner == "leader" else standby
    others = [machine for machine in site.machines if machine is not first]
    standby.write("/etc/nginx/conf.d/broken.conf", "include /etc/missing.conf;\n")
    publish(site, "2", script="touch /run/reboot-required")
    epoch = status(leader)["epoch"]
    with upgraded_in_turn(site, "2"):
        with site.watched("a patch night with a broken standby", limit=10):
            fire(first)
            site.wait("its turn begins", lambda: has_turn(first))
            fire(*others)
            logs(site, first, f"the job does not work on {standby.name}")
            site.wait("its turn fails", lambda: state(first) == "failed")
            for machine in others:
                logs(site, machine, "waiting for the lock")
        assert status(leader)["epoch"] == epoch + 2, "the job should have moved away and back once"
        assert holders(site) == [first.name] and versions(site)[0] == "1"
        standby.file("/etc/nginx/conf.d/broken.conf").unlink()
        fire(first)


@pytest.mark.case
@pytest.mark.example("electd-operations.7", "systemctl disable --now apt-daily-upgrade.service")
@pytest.mark.parametrize("site", ["observer"], indirect=True)
def a_former_member_is_upgraded_alone(site):
    """upgrades continue after `remove`, `leave` and a purge, despite the cluster's lock, and also without the recipe"""
    leader, *_, former = site.machines
    shell(leader, "electctl lock upgrade")
    for version, machine, step in (
        ("2", leader, f"electctl remove {former.name}"),
        ("3", former, "electctl leave"),
        ("4", former, "dpkg --purge electd"),
        ("5", former, pages.example("electd-operations.7", "systemctl disable --now apt-daily-upgrade.service")),
    ):
        shell(machine, f"set -e\n{step}")
        site.wait("electd has ended", lambda: not former.is_active("electd"))
        publish(site, version)
        shell(former, f"apt-get update && systemctl start {SERVICE}")
        assert versions(site) == ["1", "1", "1", version] and not has_turn(former), step
    assert former.is_active("apt-daily.timer") and holders(site) == [leader.name]


@pytest.mark.case
def needrestart_spares_the_turn(site):
    """after an upgrade of the C library, needrestart restarts services by itself, but not the one that upgrades"""
    before = {machine: machine.show("electd-switch", "InvocationID") for machine in site.machines}
    *standbys, leader = standby_first(site)
    publish(site, "2", script=REPLACE_LIBC)
    with upgraded_in_turn(site, "2"):
        # The leader begins, so that a turn has to move the job away.
        fire(leader)
        site.wait("its turn begins", lambda: has_turn(leader))
        fire(*standbys)
    for machine in site.machines:
        electd, job = machine.file("/root/at-installation").read_text().split()
        assert (electd, job) == ("active", "inactive")
        log = machine.file("/var/log/unattended-upgrades/unattended-upgrades-dpkg.log").read_text()
        restarted, deferred = log.split("Service restarts being deferred")
        assert "electd-switch.service" in restarted and "app-waits.service" in restarted and SERVICE in deferred
        assert machine.show("electd-switch", "InvocationID") != before[machine]


@pytest.mark.case
def an_upgrade_of_electd_interrupts_no_work(site, tmp_path):
    """needrestart leaves a locked command, a job of `run` and the virtual IP alone, although electctl was replaced"""
    newer = next_release(package("electd"), tmp_path)
    leader = site.server()
    work = {"migration": "lock migration", "worker": "run --forever"}
    for unit, command in work.items():
        script = f"echo start >>/root/{unit}; exec sleep infinity"
        shell(leader, f"systemd-run --unit {unit} electctl {command} -- sh -c '{script}'")
        site.wait(f"the {unit} begins", leader.file(f"/root/{unit}").exists)
    # Otherwise `ok-to-stop` on the leader would say that no standby has the worker.
    for machine in site.machines:
        if machine is not leader:
            shell(machine, "systemd-run --unit worker electctl run --forever -- sleep infinity")
    units = [*work, f"electd-address@{VIRTUAL_IP}-24", "nginx", "app-follows", "app-waits"]
    before = {unit: leader.show(unit, "InvocationID", "ActiveState") for unit in units}
    for machine in standby_first(site):
        shutil.copy(newer, machine.root / "root/newer.deb")
        said = shell(machine, "electctl ok-to-stop --wait && apt-get install /root/newer.deb 2>&1")
        assert "No services need to be restarted" in said, said
        shell(machine, "electctl wait-ready")
    assert {unit: leader.show(unit, "InvocationID", "ActiveState") for unit in units} == before
    assert [leader.file(f"/root/{unit}").read_text() for unit in work] == ["start\n"] * 2
    applications.check(site.machines)

    listed = shell(leader, "rm /etc/needrestart/conf.d/electd.conf && needrestart -b -r l")
    assert "migration.service" in listed, "needrestart would have spared the work anyway"


@pytest.mark.case
def an_edited_file_holds_back_only_its_package(site):
    """the other package is upgraded, the edit stays, and the journal names the package that was skipped"""
    publish(site, "1", name="edited")
    for machine in site.machines:
        shell(machine, "dpkg -i /srv/archive/edited.deb && echo mine >/etc/edited.conf")
    publish(site, "2", name="edited")
    publish(site, "2")
    with upgraded_in_turn(site, "2"):
        fire(*site.machines)
    assert versions(site, "edited") == ["1"] * 3
    for machine in site.machines:
        assert machine.file("/etc/edited.conf").read_text() == "mine\n"
        logs(site, machine, "Package edited has conffile prompt")

    # The skipped package alone is no reason for another turn.
    leader = site.server()
    shell(standby_first(site)[0], f"systemctl start {SERVICE}")
    assert site.server() is leader


@pytest.mark.case
def a_dead_archive_does_not_stop_the_others(site):
    """`apt-get update` fails, but the upgrades of the remaining archive are installed"""
    for machine in site.machines:
        machine.write("/etc/apt/sources.list.d/dead.list", "deb file:/srv/gone stable main\n")
        assert machine.run("apt-get", "update").returncode == 100
    publish(site, "2")
    with upgraded_in_turn(site, "2"):
        fire(*site.machines)


@pytest.mark.case
def an_inhibitor_only_delays_the_reboot(site):
    """electd runs while the reboot is refused, and the turn continues when the inhibitor ends"""
    if site.suite == "bookworm":
        pytest.skip("before systemd 257, an inhibitor does not block root")
    first, *others = standby_first(site)
    shell(first, f"systemd-run systemd-inhibit --what=shutdown --why=copying sh -c '{UNTIL_RELEASED}'")
    site.wait("the inhibitor is active", lambda: "copying" in shell(first, "systemd-inhibit --list"))
    publish(site, "2", script="touch /run/reboot-required")
    with upgraded_in_turn(site, "2"):
        fire(first)
        site.wait("the reboot is refused twice", lambda: first.journal("-u", SERVICE).count("Reboot failed") >= 2)
        fire(*others)
        assert first.is_active("electd") and holders(site) == [first.name] and not site.rebooted
        first.write("/root/released", "")
    assert sorted(site.rebooted) == ["db1", "db2", "db3"]


@pytest.mark.case
def a_long_backup_only_delays_the_verification(site):
    """a timer's service on the leader outlasts the default timeout of `transfer`, and is not interrupted"""
    backup = f"[Service]\nType=oneshot\nExecStart=sh -c '{UNTIL_RELEASED}; touch /root/complete'\n"
    for machine in site.machines:
        machine.write("/etc/systemd/system/backup.service", backup)
        machine.write("/etc/systemd/system/backup.timer", "[Timer]\nOnActiveSec=1d\n")
        shell(machine, "systemctl add-wants electd-leader.target backup.timer && systemctl start backup.timer")
    first, second, leader = standby_first(site)
    shell(leader, "systemctl start --no-block backup")
    site.wait("the backup is known", lambda: status(first).get("runs"))
    publish(site, "2")
    with upgraded_in_turn(site, "2"):
        fire(first)
        logs(site, first, f"is at work on {leader.name}")
        fire(second, leader)
        time.sleep(DEFAULT_TIMEOUT + 10)
        assert state(first) == "activating" and first.is_active("electd") and site.server() is leader
        leader.write("/root/released", "")
    assert leader.file("/root/complete").exists()


@pytest.mark.case
@pytest.mark.parametrize(
    ("patch", "reason"),
    [({"configuration": "nonsense;"}, "the job does not work"), ({"script": "exit 1"}, "only half configured")],
    ids=["job", "installation"],
)
def a_bad_patch_stops_at_the_first_host(site, patch, reason):
    """that host keeps the lock and its vote, also on the next day, until a corrected package appears"""
    publish(site, "2", **patch)
    with upgraded_in_turn(site, "3"):
        fire(*site.machines)
        [broken] = site.wait("a turn fails", lambda: [one for one in site.machines if state(one) == "failed"])
        logs(site, broken, reason)
        assert broken.run("systemctl", "start", SERVICE).returncode == 1
        assert broken.is_active("electd") and site.server() is not broken and holders(site) == [broken.name]
        assert versions(site) == ["2" if machine is broken else "1" for machine in site.machines]
        assert all(state(machine) == "activating" for machine in site.machines if machine is not broken)
        publish(site, "3")
        fire(broken)


@pytest.mark.case
@pytest.mark.parametrize("site", ["voter", "witness"], indirect=True)
def a_bad_patch_is_found_despite_preemption(site):
    """the job returns to the preferred host during the installation, and still runs there with its old configuration"""
    *others, preferred = standby_first(site)
    shell(preferred, f"electctl set {preferred.name} priority=200 && electctl set preempt-after=20s")
    publish(site, "2", configuration="nonsense;", preinst=f"touch /root/unpacking; {UNTIL_RELEASED}")
    with upgraded_in_turn(site, "3"):
        epoch = status(preferred)["epoch"]
        fire(preferred)
        site.wait("the installation begins", preferred.file("/root/unpacking").exists)
        fire(*others)
        site.wait("the job returns", lambda: site.server() is preferred)
        assert status(preferred)["epoch"] >= epoch + 2
        preferred.write("/root/released", "")
        site.wait("the turn ends", lambda: state(preferred) != "activating")
        assert state(preferred) == "failed" and holders(site) == [preferred.name]
        logs(site, preferred, "the job does not work")
        assert site.server() is not preferred and sorted(versions(site)) == ["1", "1", "2"]
        publish(site, "3")
        fire(preferred)


@pytest.mark.case
def a_rollback_by_dpkg_stops_the_turn(site):
    """a package that cannot be unpacked is a failure too, and the host does not reboot only to try it again"""
    first, _, leader = standby_first(site)
    publish(site, "2", preinst="touch /run/reboot-required; exit 1")
    assert first.run("systemctl", "start", SERVICE).returncode == 1
    logs(site, first, "pre-installation script")
    assert versions(site) == ["1"] * 3 and shell(first, "dpkg --audit") == "" and not site.rebooted
    assert first.is_active("electd") and site.server() is leader and holders(site) == [first.name]


@pytest.mark.case
def a_missing_script_fails_the_turn(site):
    """the upgrades do not end in silence"""
    machine = site.machines[0]
    machine.file(SCRIPT).unlink()
    assert machine.run("systemctl", "start", SERVICE).returncode == 1 and state(machine) == "failed"


@pytest.mark.case
def a_hanging_installation_ends_the_turn(site):
    """the turn fails after the timeout, which this case shortens, and the host keeps the lock"""
    first = standby_first(site)[0]
    shell(first, f"sed -i 's/-k 15m 2h/-k 1s 1m/' /etc/systemd/system/{SERVICE}.d/* && systemctl daemon-reload")
    publish(site, "2", script="sleep infinity")
    assert first.run("systemctl", "start", SERVICE).returncode == 1
    assert first.is_active("electd") and holders(site) == [first.name]


@pytest.mark.case
def a_patch_that_ends_electd_fails_the_turn(site):
    """the turn fails after the timeout, which this case shortens, instead of waiting in silence"""
    first = standby_first(site)[0]
    shell(first, f"sed -i 's/--timeout 1h/--timeout 5s/' {SCRIPT}")
    publish(site, "2", script="systemctl stop electd")
    for attempt in ("the turn of the patch", "the next day's turn"):
        assert first.run("systemctl", "start", SERVICE).returncode == 1, attempt
        assert not first.is_active("electd")
    shell(first, "systemctl start electd && electctl wait-leader")
    assert holders(site) == [first.name]


@pytest.mark.case
@pytest.mark.parametrize("event", ["stop", "disable", "kill", "power-cut"])
def an_interrupted_turn_leaves_electd_running(site, event):
    """the applications keep running if the installation is interrupted, and the next run finishes the turn"""
    first, second, _ = standby_first(site)
    publish(site, "2", script=UNTIL_RELEASED)
    fire(first)
    site.wait("the installation begins", first.file("/root/installing").exists)
    assert first.is_active("electd")
    if event == "stop":
        # apt's service has KillMode=process. A waiter that survived the stop would take the lock, and keep it.
        fire(second)
        logs(site, second, "waiting for the lock")
        shell(second, f"systemctl stop {SERVICE} && ! pgrep -f '^electctl lock'")
        shell(first, f"systemctl stop --no-block {SERVICE}")
    elif event == "disable":
        shell(first, f"systemctl disable --now --no-block {SERVICE}")
    elif event == "kill":
        shell(first, f"systemctl kill --signal=KILL {SERVICE}")
    else:
        first.cut()
    first.write("/root/released", "")
    site.wait("the service has ended", lambda: state(first) in ("inactive", "failed") and first.is_active("electd"))
    if event == "stop":
        assert shell(first, "dpkg --audit") == "" and holders(site) == [first.name]
    if event == "disable":
        shell(first, f"systemctl add-wants multi-user.target {SERVICE}")
    if event != "power-cut":
        fire(first)
    site.wait("the turn ends", lambda: not has_turn(first))
    assert site.server() is first and holders(site) == [] and shell(first, "dpkg --audit") == ""
    applications.check(site.machines)


class UpgradeSite(Site):
    def __init__(self, last_role):
        super().__init__(4 if last_role == "observer" else 3)
        self.servers = self.machines[:2] if last_role == "witness" else self.machines
        self.suite = os.environ.get("ELECTD_LAB_SUITE", "trixie")
        self.packages = ("busybox", "needrestart", "nginx-light", "unattended-upgrades")
        self.rebooted = []

    def journals(self):
        units = ("-u", "electd*", "-u", SERVICE)
        return "\n".join(machine.journal("-n", "60", "-o", "short", *units) for machine in self.machines)

    def wait(self, what, condition):
        """Waits for the condition. A machine of the lab stays off after `reboot`, so this also switches it on."""

        def poll():
            for machine in self.machines:
                if not machine.pid():
                    self.rebooted.append(machine.name)
                    # systemd reports the end of the boot only after the turn.
                    self.boot(machine, waits=False)
                    eventually("it boots", lambda machine=machine: machine.is_active("multi-user.target"), within=120)
            return condition()

        return eventually(what, poll, within=900, longest_pause=1)


@pytest.fixture
def site(request):
    with UpgradeSite(getattr(request, "param", "voter")) as site:
        first = site.machines[0]
        publish(site, "1")
        for machine in site.machines:
            shutil.copy(package("electd"), machine.root / "root/electd.deb")
            machine.write("/etc/apt/sources.list", "deb [trusted=yes] file:/srv/archive ./\n")
            machine.write("/etc/apt/apt.conf.d/60lab", 'Unattended-Upgrade::Origins-Pattern { "o=lab"; };\n')
            machine.write("/etc/nginx/conf.d/site.conf", "include /etc/site.conf;\n")
            machine.write("/var/www/html/index.html", machine.name)
            machine.write("/etc/needrestart/conf.d/automatic.conf", "$nrconf{restart} = 'a';\n")
            machine.write("/etc/systemd/system/apt-daily-upgrade.timer.d/lab.conf", TIMER)
            shell(machine, "dpkg -i /root/electd.deb /srv/archive/site.deb && systemctl disable --now nginx")
            if machine is first:
                shell(first, "electctl create prod-db && electctl set lease=5s")
            else:
                option = "" if machine in site.servers else "--witness"
                shell(machine, f"electctl join {option}", given=shell(first, "electctl token"))
        for machine in site.servers:
            shell(machine, "systemctl add-wants electd-leader.target nginx")
            shell(machine, f"systemctl enable --now electd-address@{VIRTUAL_IP}-24 && systemctl start nginx")
        applications.install(site.machines)
        for machine in site.machines:
            shell(machine, "set -e\n" + pages.example("electd-operations.7", "cd /usr/share/doc/electd/examples"))
        site.server()
        yield site
