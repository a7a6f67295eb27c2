# SPDX-License-Identifier: Apache-2.0
"""Debian's own services, unchanged and set up as electd-switch(8) says, run on exactly one host."""

import pathlib
import statistics
import time

import pytest

from harness.pages import example
from harness.systemd import effects, following
from harness.systemd.daemon import led_since
from harness.systemd.fleet import everywhere, fleet, page
from harness.systemd.services import add, wait_until_all_on
from harness.systemd.units import INSTALL, cut_off, doctor_says, findings, installed, prints, transferred, write
from harness.waiting import eventually

pytestmark = [pytest.mark.services(lab="services"), pytest.mark.timeout(1800)]

ADDRESS = "10.88.0.100"


def longest_start(machine, since):
    """The seconds of the slowest start of a service since then. After a crash, a database recovers first."""
    eventually("all starts have finished", lambda: not machine.run("systemctl", "list-jobs", "--no-legend").stdout, 60)
    times = "InactiveExitTimestampMonotonic,ActiveEnterTimestampMonotonic"
    seconds = [int(word) / 1e6 for word in machine.run("systemctl", "show", "-P", times, "*.service").stdout.split()]
    starts = zip(seconds[::2], seconds[1::2], strict=True)
    return max([0, *(end - begin for begin, end in starts if begin >= since)])


def survive(units, packages, probes, settle=lambda: None):
    """Causes each event in turn. Nothing may be on two hosts, or be away for longer than it must."""

    def own_stop_and_start(leader):
        leader.run("sh", "-ec", f"systemctl stop electd-leader.target {units}; systemctl start electd-leader.target")

    def start_on_every_host(_):
        everywhere(f"systemctl start {units}")

    def cut_cable(leader):
        wait_until_all_on(cut_off(leader), watch)
        leader.plug_in()

    def power_cut(leader):
        epoch = page(leader).epoch
        leader.cut()
        wait_until_all_on(fleet.agreed(fleet.others(leader), above=epoch), watch)
        leader.boot()

    def reboot_of_the_leader(leader):
        leader.reboot()

    def reboot_of_a_follower(leader):
        fleet.others(leader)[0].reboot()

    def install_packages(machine, check=True):
        files = " ".join(f"/root/packages/{name}_*" for name in packages.split())
        return machine.run("sh", "-c", f"DEBIAN_FRONTEND=noninteractive dpkg -i {files}", check=check)

    def reinstall(leader):
        follower = fleet.others(leader)[0]
        install_packages(follower)
        for machine in (follower, leader):
            fleet.install(machine)
            fleet.agreed()

    events = [own_stop_and_start, start_on_every_host, transferred, cut_cable, power_cut]
    events += [reboot_of_the_leader, reboot_of_a_follower, reinstall]
    with effects.Effects(fleet.machines, probes) as watch:
        wait_until_all_on(fleet.agreed(), watch)
        # Before the set-up, the packages ran on every host.
        watch.overlaps.clear()
        lease = page(fleet.agreed())
        failover = 1.5 * (lease.valid_until - lease.written_at) / 1e9
        by_hand = None
        for event in events:
            settle()
            watch.gaps, began = {}, time.monotonic()
            event(fleet.agreed())
            wait_until_all_on(fleet.agreed(), watch)
            gap, name = max((gap, name) for name, gap in watch.gaps.items())
            by_hand = by_hand or gap
            # The first event bounds the time to stop. A leftover process has another second.
            limit = failover + by_hand + 1 + longest_start(fleet.agreed(), began)
            print(f"  {event.__name__.replace('_', ' ')}: longest gap {gap:.1f} s ({name}), limit {limit:.1f} s")
            assert not watch.overlaps, f"on two hosts at once: {watch.overlaps}"
            assert gap <= limit, "the gap is too long"
        # On the leader, the scripts of the packages decide for how long their services are down. A check may fail
        # meanwhile and move the job. A script then fails if it starts its service during the hand-over.
        leader = fleet.agreed()
        if install_packages(leader, check=False).returncode != 0:
            eventually("dpkg completes", lambda: leader.run("dpkg", "--configure", "-a").returncode == 0, within=60)
        eventually("the job runs", lambda: fleet.agreed().run("electctl", "job").returncode == 0, within=60)
        wait_until_all_on(fleet.agreed(), watch)
        assert not watch.overlaps, f"on two hosts at once: {watch.overlaps}"


@pytest.mark.case
def many_units():
    """measures the cost of an idle PID 1 and the start of the job, alone and beside 50 timers"""

    def used(machine):
        return int(pathlib.Path(f"/proc/{machine.pid()}/schedstat").read_text().split()[0])

    def began(machine):
        time.sleep(1.5)
        fleet.job_runs_on(machine)
        return int(machine.show("job", "ExecMainStartTimestampMonotonic").popitem()[1])

    def measure(title):
        by_electd, by_hand = [], []
        for _ in range(5):
            leader = transferred(fleet.agreed())
            by_electd.append((began(leader) - led_since(leader)) / 1000)
            leader.run("systemctl", "stop", "electd-leader.target", "job", check=True)
            time.sleep(0.5)
            asked = int(leader.run("sh", "-c", "date +%s%N; systemctl start electd-leader.target").stdout)
            asked -= time.time_ns() - time.monotonic_ns()
            by_hand.append((began(leader) - asked / 1000) / 1000)
        before = {machine: used(machine) for machine in (leader, fleet.others(leader)[0])}
        time.sleep(10)
        shares = [(used(machine) - start) / 1e8 for machine, start in before.items()]
        print(
            f"  {title}: PID 1 uses {shares[0]:.2f} % of a core on the leader, {shares[1]:.2f} % on a follower; "
            f"job after {statistics.median(by_electd):.0f} ms, by systemctl {statistics.median(by_hand):.0f} ms"
        )

    fleet.ready()
    measure("1 unit")
    files = {f"idle{n}.timer": f"[Timer]\nOnCalendar=yearly\n{INSTALL}" for n in range(50)}
    files |= {f"idle{n}.service": "[Service]\nExecStart=/bin/true\n" for n in range(50)}
    with installed(files):
        measure("50 timers more")


@pytest.mark.case
@pytest.mark.example("electd-switch.8", "# systemctl edit electd-leader")
def named_services():
    """PostgreSQL, Redis, nginx on an address, cron, a mount, a socket and a timer are never on two hosts"""
    write(
        {
            "/etc/fstab": "tmpfs /srv/data tmpfs noauto 0 0\n",
            "electd-leader.target.d/data.conf": example("electd-switch.8", "# systemctl edit electd-leader"),
            "/etc/nginx/sites-available/default": f"server {{ listen {ADDRESS}:80; return 200; }}\n",
            # Without its stamp, cron runs this line at each start.
            "/etc/cron.d/long": "@reboot root rm /run/crond.reboot; /usr/local/bin/cron-job 999\n",
            "timed.timer": f"[Timer]\nOnCalendar=*:*:*\nAccuracySec=1ms\n{INSTALL}",
            "timed.service": "[Service]\nExecStart=/usr/local/bin/timed-job 999\n",
        }
    )
    everywhere(r"""
        ln -s /bin/sleep /usr/local/bin/cron-job; ln -s /bin/sleep /usr/local/bin/timed-job; rm -f /run/crond.reboot
        runuser -u postgres -- psql -c 'CREATE ROLE root SUPERUSER LOGIN' -c 'CREATE TABLE writes (n int)'
        echo unixsocket /run/redis/redis.sock >>/etc/redis/redis.conf
        systemctl restart cron
    """)
    following.follow("Redis", fleet.machines)
    fleet.agreed().run("sh", "-c", following.CURRENT, check=True)
    own = f"electd-address@{ADDRESS}-24 timed.timer redis-primary redis-replica"
    everywhere(f"systemctl enable --now {own}")
    packaged = "postgresql.service nginx.service cron.service uuidd.socket"
    add(packaged)
    # PostgreSQL has started without its mount. On the other hosts electd-switch is stopping these units.
    fleet.agreed().run("systemctl", "restart", *packaged.split(), check=True)
    probes = {name: effects.process(name) for name in ("postgres", "nginx", "cron", "cron-job", "timed-job")}
    probes |= {
        "writes to PostgreSQL": effects.postgresql_write,
        "writes to Redis": effects.redis_write,
        "mount": effects.listed("mountinfo", " /srv/data "),
        "address": effects.listed("net/fib_trie", f" {ADDRESS}\n"),
        "port 80": effects.listed("net/tcp", ":0050 00000000:0000 0A"),
        "socket": effects.listed("net/unix", "/run/uuidd/request"),
    }

    # The recipe promotes no Redis that has restarted and has not yet copied the data.
    def replicas_follow():
        leader = fleet.agreed()
        for machine in fleet.others(leader):
            prints(machine, "redis-cli role", f"slave\n{leader.address}\n6379\nconnected")
            prints(machine, "ls /run/redis", "current")

    units = f"{packaged} {own} srv-data.mount timed.service"
    survive(units, "postgresql-common redis-server nginx cron uuid-runtime", probes, replicas_follow)
    replicas_follow()
    leader = fleet.agreed()
    doctor_says(leader, "unit-mount: if srv-data.mount")
    print(findings(leader), end="")


@pytest.mark.case
def more_services():
    """Postfix, Mosquitto, memcached, atd and vsftpd are never on two hosts"""
    units = "postfix.service mosquitto.service memcached.service atd.service vsftpd.service"
    add(units)
    probes = {name: effects.process(name) for name in ("mosquitto", "memcached", "atd", "vsftpd")}
    # Postfix's scripts run `master -t` on every host, so the name of its process shows nothing.
    probes["port 25"] = effects.listed("net/tcp", ":0019 00000000:0000 0A")
    survive(units, "postfix mosquitto memcached at vsftpd", probes)
    print(findings(fleet.agreed()), end="")


@pytest.mark.case
def host_unharmed():
    """sshd and OpenVPN keep their processes although a member reaches them"""
    files = {
        "work.service": f"[Service]\nExecStart=sleep infinity\n{INSTALL}",
        "ssh.service.d/work.conf": "[Unit]\nRequires=work.service\n",
        "openvpn@.service.d/work.conf": "[Unit]\nPartOf=work.service\n",
        "/etc/openvpn/lab.conf": "dev null\nlocal 127.0.0.1\n",
    }

    def processes():
        return [m.show(unit, "MainPID")["MainPID"] for m in fleet.machines for unit in ("ssh", "openvpn@lab")]

    with installed(files) as leader:
        everywhere("systemctl restart ssh openvpn@lab")
        before = processes()
        for text in ("needs ssh.service", "openvpn@lab.service may carry"):
            doctor_says(leader, text)
        cut_off(transferred(leader))
        assert "0" not in before and processes() == before, f"{before} became {processes()}"
