# SPDX-License-Identifier: Apache-2.0
"""The tar file and the RPM package are installed, upgraded and removed, also before and after the Debian package."""

import re
import shutil
import subprocess

import pytest

from harness.paths import ROOT
from harness.releases import previous_package
from harness.systemd.fleet import DIST, fleet, status
from harness.systemd.jobs import runs_on
from harness.systemd.setting_up import become, follow_readme, fresh_hosts, job_began_once, readme_hosts, serves
from harness.systemd.units import INSTALL, edit, installed, invocations, own_processes, transferred, write_own_unit
from harness.waiting import eventually

pytestmark = pytest.mark.machines("installed")

HTTP_STAND_IN = "#!/bin/sh\nsystemd-notify --ready\nexec sleep 1d\n"
# Like the systemctl of systemd 247, this one cannot `try-restart` a masked unit.
OLD_SYSTEMCTL = """#!/bin/sh
/bin/systemctl "$@" || exit
[ "$1" = try-restart ] || exit 0
shift
! /bin/systemctl show -P LoadState "$@" | grep -x masked
"""
# Stands in for the daemon of a release that is too old.
OLD_DAEMON = """#include <stdio.h>
#include <unistd.h>
int main(int count, char **words) { return count > 1 ? puts("0.10.0") < 0 : pause(); }
"""
NEEDRESTART = "/etc/needrestart/conf.d/electd.conf"
# For each kind of installation: its file in dist/, and the commands that install and remove it.
KINDS = {
    "tar": ("electd-*.tar.gz", "tar xf electd-*.tar.gz && electd-*/install.sh", "electd-*/install.sh --uninstall"),
    "rpm": ("electd-[0-9]*.rpm", "rpm --install --nosignature --nodeps electd-[0-9]*.rpm", "rpm --erase electd"),
    "deb": ("electd_*.deb", "dpkg --install electd_*.deb", "dpkg --purge electd"),
}


def newest(pattern, target):
    """The newest file in dist/ with such a name, which `make TARGET` has built."""
    found = sorted(DIST.glob(pattern), key=lambda file: file.stat().st_mtime)
    if not found:
        pytest.skip(f"there is no dist/{pattern}: run 'make {target}'")
    return found[-1]


def does(machine, script):
    return machine.run("sh", "-ec", f"cd /root; {script}", check=True)


def add_http(machine):
    """Installs and removes electd-http with the tar file's script. A stand-in spares us the program's long build."""
    shutil.copy(newest("electd-*.tar.gz", "tar"), machine.root / "root/http.tar.gz")
    does(machine, "mkdir -p http; tar xf http.tar.gz -C http --strip-components 1")
    machine.write("/root/http/electd-http", HTTP_STAND_IN, mode=0o755)
    does(machine, "http/install.sh electd-http; systemctl is-active electd-http; systemctl is-enabled electd-http")
    does(machine, "http/install.sh --uninstall electd-http; test ! -e /usr/sbin/electd-http; electctl wait-leader")


def whole_life(file, install, upgrade, remove):
    """Follows README.md, upgrades all hosts, removes electd from the leader, and installs it with masked helpers."""
    db1, db2, db3 = fresh_hosts(file, install)
    follow_readme()
    for machine in (db2, db3, db1):
        before = invocations(machine)
        does(machine, upgrade)
        after = invocations(machine)
        assert len(after) == 3 and after.isdisjoint(before), "the daemon and its helpers were not all restarted"
        serves([db1])
    job_began_once(db1)
    exception = db1.file(NEEDRESTART)
    assert exception.read_text() == (ROOT / "Packaging/needrestart.conf").read_text()

    does(db1, remove)
    serves([db2, db3])
    left = does(db1, "find /usr /etc/systemd/system/multi-user.target.wants -name '*elect[cd]*'").stdout
    assert not left, f"these files are left: {left}"
    assert not exception.exists()
    running = does(db1, "systemctl list-units --state=running,listening --no-legend 'electd*'").stdout
    assert not running, f"these units still run: {running}"
    db1.run("systemctl", "start", "one-job")
    assert not db1.is_active("one-job"), "the job has lost its gate"

    does(db1, "systemctl mask electd-switch electd-guard")
    does(db1, f"{install}; systemctl is-enabled electd; systemctl start electd")
    eventually("db1 is a member again", lambda: status(db1).get("role") == "follower")
    if file.suffix == ".rpm":
        add_http(db1)
    does(db1, f"{upgrade}; {remove}")
    assert not does(db1, "find /etc/systemd/system/multi-user.target.wants -name 'electd*'").stdout


@pytest.mark.case
@pytest.mark.ci
@pytest.mark.machines("bare")
def installed_from_the_tar_file():
    """three hosts from the tar file follow README; an upgrade keeps the job, a removal keeps gates and state"""
    install = re.search(r"`\+(tar xf .*?)\+`", (ROOT / "man/electd-operations.7.adoc").read_text())[1]
    remove = "electd-*/install.sh --uninstall"
    whole_life(newest("electd-*.tar.gz", "tar"), install, install, remove)


@pytest.mark.case
@pytest.mark.ci
def install_sh_spares_the_package():
    """the script of the tar file refuses to overwrite an installed package"""
    machine = fleet.machines[0]
    copy_files(machine, "tar")
    done = machine.run("sh", "-c", f"cd /root; {KINDS['tar'][1]}")
    assert "use the package manager" in done.stderr, f"the script overwrites a package: {done}"


@pytest.mark.case
@pytest.mark.ci
@pytest.mark.machines("bare")
def installed_from_the_rpm():
    """three hosts from the RPM package follow README; an upgrade keeps the job, a removal keeps gates and state"""
    # The machines have Debian, so the database of rpm knows none of their libraries. Fedora demands signatures.
    options = "--nodeps --define '_pkgverify_level all'"
    command = re.search(r"`\+(rpm --install .*?)\+`", (ROOT / "man/electd-operations.7.adoc").read_text())[1]
    install = f"{command} {options}"
    upgrade = install.replace("--install", "--reinstall")
    whole_life(newest("electd-[0-9]*.rpm", "rpm"), install, upgrade, "rpm --erase electd")


@pytest.mark.case
@pytest.mark.machines("bare")
@pytest.mark.parametrize("kind", KINDS)
def upgraded_and_downgraded(kind):
    """an upgrade and a downgrade keep the job's process, and start no helper on a witness"""
    pattern, install, _ = KINDS[kind]
    # Both releases have the same version until the next one gets its number.
    replace = install.replace("rpm --install", "rpm --upgrade --force")
    db1, db2, witness = fresh_hosts(previous_package(pattern), install)
    follow_readme(witness=True)
    job = does(db1, "systemctl show -P MainPID one-job").stdout
    # COMPAT(0.11.0): in that release, the presets of a first boot enable electd-switch.
    does(witness, "systemctl preset-all")
    for machine in fleet.machines:
        does(machine, "mkdir new")
        shutil.copy(newest(pattern, kind), machine.root / "root/new")

    for directory in ("new", ".", "new"):
        for machine in (witness, db2, db1):
            done = does(machine, f"cd {directory}; {replace}; electctl wait-ready --timeout 1min")
            assert not re.search("(?i)error|failed", done.stdout + done.stderr), done
            assert not does(machine, "systemctl --failed --no-legend").stdout
            serves([db1])
        assert does(db1, "systemctl show -P MainPID one-job").stdout == job
        job_began_once(db1)
        eventually("only the daemon runs on the witness", lambda: own_processes(witness) == [("electd", "electd")])
        assert len(invocations(db1)) == len(invocations(db2)) == 3
    does(db1, "electctl transfer --verify db2")
    serves([db2])


def copy_files(machine, *kinds):
    """Copies the files of these kinds to a machine, for `install_from`."""
    for kind in kinds:
        shutil.copy(newest(KINDS[kind][0], kind), machine.root / "root")


def install_from(machine, kind):
    does(machine, KINDS[kind][1])


def remove_from(machine, kind):
    does(machine, KINDS[kind][2])


def attach_a_unit(machine):
    machine.write("/etc/systemd/system/work.service", "[Service]\nExecStart=sleep infinity\n")
    edit(machine, "electd-leader.target", "[Unit]\nWants=work.service\n")


def check_complete(machine):
    """The installation starts at the boot, and has its exception for needrestart."""
    states = machine.run("systemctl", "is-enabled", "electd.service", "electd.socket").stdout.split()
    assert states == ["enabled", "enabled"]
    assert machine.file(NEEDRESTART).read_text() == (ROOT / "Packaging/needrestart.conf").read_text()


@pytest.mark.case
@pytest.mark.machines("bare")
@pytest.mark.parametrize("kind", [pytest.param("deb", marks=pytest.mark.ci), "tar", "rpm"])
def helpers_start_only_with_the_daemon(kind):
    """neither the installation, the presets nor `systemctl enable` makes a helper start at boot without electd"""
    machine = fleet.machines[0]
    copy_files(machine, kind)
    install_from(machine, kind)
    # The first boot of an image applies the presets.
    does(machine, "systemctl preset-all; electctl create prod-db")
    assert not does(machine, "find /etc/systemd/system -name 'electd-switch*'").stdout
    eventually("only the daemon runs", lambda: own_processes(machine) == [("electd", "electd")])
    attach_a_unit(machine)
    eventually("the helpers start with the first unit", lambda: len(invocations(machine)) == 3)
    does(machine, "systemctl enable --now electd-switch; systemctl disable --now electd")
    machine.reboot()
    assert not own_processes(machine)
    does(machine, "systemctl enable electd")
    machine.reboot()
    eventually("the helpers start at boot with the daemon", lambda: len(invocations(machine)) == 3)


@pytest.mark.case
@pytest.mark.machines("bare")
@pytest.mark.parametrize("kind", [pytest.param("deb", marks=pytest.mark.ci), "tar", "rpm"])
def own_unit_gets_the_helpers(kind):
    """an electd.service that does not want the helpers starts them at boot, and a removal leaves no link of theirs"""
    machine = fleet.machines[0]
    copy_files(machine, kind)
    install_from(machine, kind)
    write_own_unit(machine)
    does(machine, "electctl create prod-db")
    attach_a_unit(machine)
    machine.reboot()
    eventually("the helpers start at boot with the daemon", lambda: len(invocations(machine)) == 3)
    does(machine, "systemctl enable electd-switch electd-switch@web")
    remove_from(machine, kind)
    assert not does(machine, "find /etc/systemd/system -name 'electd-switch*.service'").stdout


@pytest.mark.case
@pytest.mark.machines("bare")
@pytest.mark.parametrize("kind", KINDS)
def helpers_are_masked_in_advance(kind):
    """a first installation reports no error if the helpers are masked already, as they are after a purge"""
    machine = fleet.machines[0]
    copy_files(machine, kind)
    done = does(machine, f"systemctl mask electd-switch electd-guard; {KINDS[kind][1]}")
    assert not re.search("(?i)error|failed", done.stdout + done.stderr), done
    does(machine, "electctl create prod-db")
    eventually("only the daemon runs", lambda: own_processes(machine) == [("electd", "electd")])


def replace_package(leader, kind):
    """Removes the Debian package from the leader, installs electd in another way, and moves the job back there."""
    does(leader, "apt-get remove --yes electd")
    install_from(leader, kind)
    does(leader, "systemctl start electd; electctl wait-ready --timeout 1min")
    eventually("it leads again", lambda: leader.run("electctl", "transfer", "--to", "db1").returncode == 0, within=60)
    serves([leader])


def check_failover_and_return(leader):
    leader.pull_out()
    serves(fleet.others(leader))
    leader.reboot()
    become(leader, "db1", "10.0.0.1")
    eventually("db1 is back by itself", lambda: status(leader).get("role") == "follower")


@pytest.mark.case
@pytest.mark.parametrize("kind", ["tar", "rpm"])
def purge_spares_a_later_installation(kind):
    """the purge of a removed package changes nothing on a leader that has been installed in another way since"""
    everything = """
        find /etc/electd /etc/systemd/system /var/lib/electd/identity /run/electd/lease /run/electd-switch/pid
        grep ^electd /etc/passwd /etc/group; systemctl show -P MainPID electd electd-switch electd-guard one-job"""
    db1, _, _ = readme_hosts()
    copy_files(db1, kind)
    follow_readme()
    replace_package(db1, kind)
    before = does(db1, everything).stdout
    assert "so they stay" in does(db1, "apt-get purge --yes '~c'").stdout
    assert does(db1, everything).stdout == before
    check_complete(db1)
    check_failover_and_return(db1)


@pytest.mark.case
def package_returns_after_install_sh():
    """a removed package is complete again if install.sh has installed and uninstalled electd in the meantime"""
    db1, _, _ = readme_hosts()
    copy_files(db1, "tar")
    does(db1, "electctl create prod-db; apt-get remove --yes electd")
    install_from(db1, "tar")
    remove_from(db1, "tar")
    fleet.install(db1)
    check_complete(db1)
    does(db1, "electctl wait-leader --timeout 1min")


@pytest.mark.case
@pytest.mark.parametrize("kind", ["deb", "rpm"])
def package_replaces_install_sh(kind):
    """install.sh leaves a package alone that has replaced its files, and works again when that package is gone"""
    db1, _, _ = readme_hosts()
    copy_files(db1, kind, "tar")
    remove_from(db1, "deb")
    for last_step in (install_from, remove_from):
        install_from(db1, "tar")
        install_from(db1, kind)
        refusal = db1.run("sh", "-c", f"cd /root; {KINDS['tar'][2]}")
        assert "use the package manager" in refusal.stderr, refusal
        check_complete(db1)
        remove_from(db1, kind)
        last_step(db1, "tar")
        if last_step is install_from:
            check_complete(db1)
    assert not does(db1, "find /usr -name '*elect[cd]*'").stdout


@pytest.mark.case
def old_systemctl_meets_masked_helpers():
    """with masked helpers and an older systemctl, install.sh upgrades a member, and brings it back after a removal"""
    db1, _, _ = readme_hosts()
    copy_files(db1, "tar")
    remove_from(db1, "deb")
    db1.write("/usr/local/bin/systemctl", OLD_SYSTEMCTL, mode=0o755)
    install_from(db1, "tar")
    does(db1, "systemctl mask electd-switch electd-guard")
    does(db1, "electctl create prod-db; electctl --instance web create --port 7379")
    eventually("only the daemons run", lambda: own_processes(db1) == [("electd", "electd"), ("electd@web", "electd")])
    edit(db1, "electd-leader@web.target", "[Unit]\nWants=one-job.service\n")
    eventually("the guard runs", lambda: db1.is_active("electd-guard@web"))
    # Unlike a stopped unit, a failed one matches a pattern such as electd-guard@*.service.
    does(db1, "systemctl mask electd-switch@web electd-guard@web; systemctl kill -s KILL electd-guard@web")
    eventually("the guard has failed", lambda: db1.show("electd-guard@web", "ActiveState")["ActiveState"] == "failed")
    daemons = [db1.show(unit, "MainPID") for unit in ("electd", "electd@web")]
    install_from(db1, "tar")
    assert not [unit for unit in ("electd", "electd@web") if db1.show(unit, "MainPID") in daemons]
    remove_from(db1, "tar")
    install_from(db1, "tar")
    check_complete(db1)
    does(db1, "electctl wait-leader --timeout 1min; electctl --instance web wait-leader --timeout 1min")


@pytest.mark.case
def presets_disable_no_member():
    """where the presets disable all units, as on Fedora, the RPM enables electd only on a member"""
    db1, _, _ = readme_hosts()
    copy_files(db1, "rpm", "tar")
    remove_from(db1, "deb")
    db1.write("/etc/systemd/system-preset/99-default.preset", "disable *\n")
    install_from(db1, "rpm")
    assert db1.run("systemctl", "is-enabled", "electd.service").stdout == "disabled\n"
    remove_from(db1, "rpm")

    install_from(db1, "tar")
    does(db1, "electctl create prod-db")
    install_from(db1, "rpm")
    check_complete(db1)
    remove_from(db1, "rpm")
    install_from(db1, "rpm")
    check_complete(db1)
    db1.reboot()
    become(db1, "db1", "10.0.0.1")
    eventually("db1 leads again by itself", lambda: status(db1).get("role") == "leader")


@pytest.mark.case
@pytest.mark.ci
@pytest.mark.machines("bare")
def harmful_upgrade_is_refused():
    """each installer refuses beside a running daemon that is too old, and goes on once it has stopped"""
    for machine, kind in zip(fleet.machines, KINDS, strict=True):
        copy_files(machine, kind)
        install_from(machine, kind)
        upgrade = KINDS[kind][1].replace("rpm --install", "rpm --upgrade --replacepkgs")
        daemon = machine.root / "usr/sbin/electd"
        daemon.unlink()
        subprocess.run(["cc", "-xc", "-o", daemon, "-"], input=OLD_DAEMON, text=True, check=True)
        does(machine, "systemd-run --unit=old --service-type=exec /usr/sbin/electd")
        refuses(machine, upgrade, "cannot replace release 0.10.0 while it runs")
        does(machine, "systemctl stop old")
        does(machine, upgrade)
        assert does(machine, "electd --version").stdout == does(machine, "electctl --version").stdout


def refuses(machine, upgrade, reason):
    done = machine.run("sh", "-ec", f"cd /root; {upgrade}")
    assert done.returncode != 0 and reason in done.stdout + done.stderr, done
    assert does(machine, "electd --version").stdout == "0.10.0\n", "the daemon was replaced"


# COMPAT(0.11.0): only that release keeps an unattached disk to the leader.
@pytest.mark.case
@pytest.mark.machines("bare")
def upgrade_waits_for_the_disk():
    """each installer refuses while the leader has a disk that is not attached; once it is, no other host mounts it"""
    kinds = dict(zip(fleet.machines, KINDS, strict=True))
    for machine, kind in kinds.items():
        shutil.copy(previous_package(KINDS[kind][0]), machine.root / "root")
        install_from(machine, kind)
        does(machine, "rm -r electd*")
        copy_files(machine, kind)

    def upgrade(machine):
        command = KINDS[kinds[machine]][1].replace("rpm --install", "rpm --upgrade --force")
        return machine.run("sh", "-ec", f"cd /root; {command}")

    def is_refused(machine):
        before = (machine.root / "usr/sbin/electd").read_bytes()
        done = upgrade(machine)
        assert (machine.root / "usr/sbin/electd").read_bytes() == before, "the daemon was replaced"
        return done.returncode != 0 and f"'systemctl edit electd-leader.target', add {wants} " in done.stderr

    mount = r"srv-app\x2ddata.mount"
    wants = f"Wants={mount}"
    files = {
        "/etc/fstab": "tmpfs /srv/app-data tmpfs noauto\n",
        "app.service": f"[Unit]\nRequiresMountsFor=/srv/app-data\n[Service]\nExecStart=sleep infinity\n{INSTALL}",
    }
    with installed(files) as leader:
        runs_on(leader, "app.service")
        before = [leader.show(unit, "InvocationID") for unit in ("app", "job", mount)]
        followers = fleet.others(leader)
        assert all(map(is_refused, fleet.machines))
        does(followers[0], "systemctl stop electd")
        assert is_refused(followers[0])
        does(followers[0], "systemctl start electd")

        for machine in (leader, *followers):
            edit(machine, "electd-leader.target", f"[Unit]\n{wants}\n")
        for machine in (*followers, leader):
            done = upgrade(machine)
            assert done.returncode == 0, done
            does(machine, "electctl wait-ready --timeout 1min; systemctl start app")
        assert [leader.show(unit, "InvocationID") for unit in ("app", "job", mount)] == before, "the job was stopped"
        assert not any("Mounting " + mount in machine.journal() for machine in followers), "a follower had the disk"
        assert "Mounting " + mount in leader.journal()
        heir = transferred(leader)
        runs_on(heir, "app.service")
        runs_on(heir, mount)
