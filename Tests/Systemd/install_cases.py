# SPDX-License-Identifier: Apache-2.0
"""The tar file and the RPM package are installed, upgraded and removed."""

import re
import shutil

import pytest

from harness.paths import ROOT
from harness.systemd.fleet import DIST, fleet, status
from harness.systemd.setting_up import UNITS, follow_readme, fresh_hosts, job_began_once, serves
from harness.waiting import eventually

pytestmark = pytest.mark.order(60)

HTTP_STAND_IN = "#!/bin/sh\nsystemd-notify --ready\nexec sleep 1d\n"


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
    with fresh_hosts(file, install) as (db1, db2, db3):
        try:
            follow_readme()
            for machine in (db2, db3, db1):
                daemon = machine.show("electd.service", "MainPID")
                does(machine, upgrade)
                assert machine.show("electd.service", "MainPID") != daemon, "the old daemon still runs"
                serves([db1])
            job_began_once(db1)
            exception = db1.file("/etc/needrestart/conf.d/electd.conf")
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
        finally:
            does(db1, "systemctl unmask electd-switch electd-guard")
            # Only the Debian package has a script that deletes the state.
            purge = (ROOT / "Packaging/debian/electd.postrm").read_text()
            for machine in fleet.machines:
                machine.run("systemctl", "disable", "--now", *UNITS)
                machine.run("sh", "-c", f"cd /root; {remove}")
                machine.run("sh", "-s", "purge", given=purge)


@pytest.mark.case
@pytest.mark.ci
def installed_from_the_tar_file():
    """three hosts from the tar file follow README; an upgrade keeps the job, a removal keeps gates and state"""
    install = re.search(r"`\+(tar xf .*?)\+`", (ROOT / "man/electd-operations.7.adoc").read_text())[1]
    remove = "electd-*/install.sh --uninstall"
    whole_life(newest("electd-*.tar.gz", "tar"), install, install, remove)

    machine = fleet.machines[0]
    fleet.install(machine)
    done = machine.run("sh", "-c", f"cd /root; {install}")
    assert "use the package manager" in done.stderr, f"the script overwrites a package: {done}"


@pytest.mark.case
@pytest.mark.ci
def installed_from_the_rpm():
    """three hosts from the RPM package follow README; an upgrade keeps the job, a removal keeps gates and state"""
    # The machines have Debian, so the database of rpm knows none of their libraries. Fedora demands signatures.
    options = "--nodeps --define '_pkgverify_level all'"
    command = re.search(r"`\+(rpm --install .*?)\+`", (ROOT / "man/electd-operations.7.adoc").read_text())[1]
    install = f"{command} {options}"
    upgrade = install.replace("--install", "--reinstall")
    whole_life(newest("electd-[0-9]*.rpm", "rpm"), install, upgrade, "rpm --erase electd")
