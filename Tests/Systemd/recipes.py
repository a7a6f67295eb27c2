# SPDX-License-Identifier: Apache-2.0
"""Follows each recipe of electd-recipes(7) as it is written, with Debian's programs."""

import json
import re
import shutil
import time

import pytest

from harness.pages import example
from harness.paths import ROOT
from harness.systemd.addresses import has, there_alone
from harness.systemd.fleet import everywhere, fleet, page, status
from harness.systemd.following import CURRENT, RECIPES, follow
from harness.systemd.haproxy import FAULTS, haproxy_pair, outages
from harness.systemd.lab import command
from harness.systemd.network_watch import Holders
from harness.systemd.readiness import ADDRESS, UNIT, all_ready, cable, reconfigure, says
from harness.systemd.units import INSTALL
from harness.waiting import eventually

pytestmark = pytest.mark.services(lab="recipes")

OLD_RECIPES = (ROOT / "Tests/Systemd/second-cluster.adoc").read_text()


@pytest.mark.case
@pytest.mark.example(
    "electd-recipes.7",
    "# /etc/haproxy/haproxy.cfg",
    "# /etc/electd/electd.conf.d/haproxy.conf",
    "# /etc/systemd/system/electd-leader.target.d/address.conf",
    "electctl set h3 ",
)
def haproxy_on_an_address():
    """clients get answers again after HAProxy is killed, hangs or loses its cable; the address is on one host"""
    with haproxy_pair():
        for fault in FAULTS:
            print(f"  {fault}: no answer for {outages(fault, all_ready(), [ADDRESS])[0]:.2f} s")


@pytest.mark.case
@pytest.mark.example(
    "electd-recipes.7",
    "# /etc/systemd/system/nginx-probe.service",
    "# /etc/systemd/system/electd-leader.target.d/nginx.conf",
    "systemctl enable nginx-probe",
)
def probe_of_a_hung_job():
    """a job that hangs is restarted, one that keeps failing its probe moves, and the probe runs only beside it"""

    def answers(machine):
        time.sleep(0.2)
        return machine.run("curl", "-sm", "1", "127.0.0.1").returncode == 0

    def probes():
        return [machine for machine in fleet.machines if machine.is_active("nginx-probe")]

    site = "/etc/nginx/sites-enabled/probed"
    leader = reconfigure("[Switch]\nMoveAfter=10s\n")
    everywhere(f"rm -f /etc/nginx/sites-enabled/*; echo 'server {{ listen 80; return 403; }}' >{site}")
    follow("A probe", fleet.machines)
    eventually("nginx answers", lambda: answers(leader))
    process = leader.show("nginx", "MainPID")
    time.sleep(3)
    assert probes() == [leader] and leader.show("nginx", "MainPID") == process, "a healthy job was killed"
    everywhere("systemctl kill -s STOP nginx", [leader])
    eventually("nginx answers again", lambda: answers(leader))
    eventually("the probe runs again", lambda: probes() == [leader])
    assert fleet.agreed() is leader, "one hang has moved the job"
    # With this code nginx closes each connection without an answer.
    everywhere(f"sed -i s/403/444/ {site}; systemctl reload nginx", [leader])
    eventually("the job moves", lambda: any(answers(m) for m in fleet.others(leader)), within=60)
    eventually("the probe has moved too", lambda: probes() == [fleet.agreed()])


ROUTE = """[Unit]
BindsTo={address}
After={address}
[Service]
ExecStart=sh -c 'while ip route replace 192.168.5.0/24 via 10.0.0.4 src 10.0.0.100; do sleep 1; done; exit 1'
[Install]
WantedBy={address}
"""


@pytest.mark.case
def route_with_the_address():
    """the route is only on the leader, returns with its address, and does not delay a move from a dead interface"""

    def routed_on(machine):
        def hosts():
            time.sleep(0.2)
            return [m for m in fleet.machines if "192.168.5.0/24" in m.run("ip", "route").stdout]

        eventually(f"the route is on {machine.name} alone", lambda: hosts() == [machine])

    address = "electd-address@10.0.0.100-24.service"
    for machine in fleet.machines:
        machine.write("/etc/systemd/system/leader-route.service", ROUTE.format(address=address))
        wants = f"[Unit]\nWants={address} leader-route.service\n"
        machine.write("/etc/systemd/system/electd-leader.target.d/route.conf", wants)
    everywhere("systemctl enable leader-route")
    leader = all_ready()
    routed_on(leader)
    for fault in (f"systemctl restart {UNIT}", f"systemctl kill -s KILL {UNIT}", "ip route del 192.168.5.0/24"):
        everywhere(f"{fault}; sleep 0.5", [leader])
        routed_on(leader)
    everywhere("ip link set eth1 down", [leader])
    eventually("another host leads", lambda: fleet.agreed() is not leader)
    routed_on(fleet.agreed())


@pytest.mark.case
def gateway_behind_a_dead_port():
    """the address leaves a port that has a carrier and forwards nothing, and stays if the gateway itself fails"""

    def port(machine, *words):
        command("ip", "-n", machine.lab.switch, "link", "set", f"{machine.name}s", *words)

    with Holders(fleet.machines, ADDRESS):
        check = re.search(r"`(Command=ping .*?)`", RECIPES)[1]
        for machine in fleet.machines:
            machine.write("/etc/electd/electd.conf.d/gateway.conf", f"[Ready]\n{check}\n")
        everywhere(f"systemctl reload electd; systemctl enable --now {UNIT}")
        old = all_ready()
        port(old, "nomaster")
        says(old, "Command=ping")
        eventually("another host leads", lambda: fleet.agreed() is not old)
        eventually("the client reaches it", lambda: not fleet.client.run("ping", "-c1", "-W1", ADDRESS).returncode)
        # A follower that notices this later than the leader is still ready, and may take over once.
        port(fleet.client, "nomaster")
        for machine in fleet.machines:
            says(machine, "Command=ping")
        time.sleep(2)
        leader = fleet.agreed()
        time.sleep(3)
        there_alone(leader, address=ADDRESS)


def redis(machine, *words):
    time.sleep(0.1)
    return machine.run("timeout", "2", "redis-cli", *words).stdout.strip()


@pytest.mark.case
@pytest.mark.example(
    "electd-recipes.7",
    "# /etc/redis/redis.conf",
    "# /etc/electd/electd.conf.d/redis.conf",
    "# /etc/systemd/system/redis-primary.service",
    "# /etc/systemd/system/redis-replica.service",
    "systemctl restart redis-server",
    "runuser -u redis ",
)
def redis_with_promotion():
    """each replicated key survives when Redis, electd or the host fails; only the leader accepts writes"""
    keys = 0

    def writer(machines):
        found = [machine for machine in machines if redis(machine, "set", "key", "value") == "OK"]
        assert len(found) < 2 or redis(found[0], "set", "key", "value") != "OK", "two hosts accept writes"
        return found and found[-1]

    def replicated():
        """Checks that no key is lost, adds 100, waits until all hosts have them, and returns the primary."""
        nonlocal keys
        all_ready()
        primary = eventually("a host accepts writes", lambda: writer(fleet.machines), within=30)
        assert redis(primary, "hlen", "keys") == str(keys), f"{redis(primary, 'hlen', 'keys')} of {keys} keys are left"
        redis(primary, "hset", "keys", *(str(word) for key in range(keys, keys + 100) for word in (key, 1)))
        keys += 100
        for machine in fleet.others(primary):
            eventually("a copy", lambda m=machine: redis(m, "hlen", "keys") == str(keys), within=30)
            eventually("a current copy", lambda m=machine: not m.run("test", "-e", "/run/redis/current").returncode)
        return primary

    faults = {
        "Redis crashes": lambda machine: everywhere("systemctl kill -s KILL redis-server", [machine]),
        "Redis hangs": lambda machine: everywhere("systemctl kill -s STOP redis-server", [machine]),
        "Redis is stopped": lambda machine: everywhere("systemctl stop redis-server", [machine]),
        "electd hangs, and is killed": lambda machine: everywhere("systemctl kill -s STOP electd", [machine]),
        "the host crashes": lambda machine: machine.cut(),
    }
    follow("Redis", fleet.machines)
    everywhere(example("electd-recipes.7", CURRENT), fleet.others(fleet.agreed())[:1])
    # electd is usually back within its lease.
    everywhere("systemctl kill -s KILL electd", [replicated()])
    for name, fault in faults.items():
        old = replicated()
        fault(old)
        eventually(f"another primary after: {name}", lambda m=old: writer(fleet.others(m)), within=30)
        fleet.ready()
        everywhere("systemctl start redis-server; systemctl restart electd", [old])
    # One replica has been cut off for two minutes, and the other two hosts have only their snapshots.
    best, stale = fleet.others(replicated())
    redis(best, "save")
    everywhere(f"systemctl stop redis-replica; {CURRENT} -d -2min", [stale])
    everywhere("systemctl stop redis-server", [best, *fleet.others(best, stale)])
    everywhere("systemctl start redis-server", fleet.others(stale))
    time.sleep(4)
    assert not writer(fleet.machines), "a Redis with old data is promoted"
    everywhere(CURRENT, [best])
    everywhere("systemctl start redis-replica")
    assert replicated() is best, "another host is promoted"


@pytest.mark.case
@pytest.mark.example(
    "electd-recipes.7",
    "# /usr/local/lib/worker.sh",
    "# /etc/systemd/system/worker.service",
    "systemctl enable --now worker",
)
def worker_with_a_fence():
    """the worker moves to the only host where its service is left, and a write with the old epoch is rejected"""
    redis(fleet.client, "config", "set", "bind", "*", "protected-mode", "no")
    everywhere("systemctl disable --now job")
    follow("A worker", fleet.machines)
    leader = all_ready()
    epoch = page(leader).epoch
    eventually("the worker writes", lambda: redis(fleet.client, "get", "fence") == str(epoch))
    second, third = fleet.others(leader)
    everywhere("systemctl stop worker", [second, leader])
    eventually("the last host leads", lambda: fleet.agreed() is third)
    eventually("its worker writes", lambda: redis(fleet.client, "get", "fence") == str(page(third).epoch))
    late = leader.run("env", f"ELECTD_EPOCH={epoch}", "timeout", "10", "sh", "/usr/local/lib/worker.sh")
    assert late.returncode == 1 and "fenced" in late.stdout + late.stderr, f"a late worker writes: {late}"


def create_second_cluster():
    first, key = fleet.machines[0], "etc/electd/reports.key"
    for machine in fleet.machines:
        machine.write("/usr/local/bin/reports", "#!/bin/sh\nexec flock /run/reports.lock sleep inf\n", mode=0o755)
        if machine is not first:
            shutil.copy(first.root / key, machine.root / key)
        follow("A second, independent job", [machine], page=OLD_RECIPES)


@pytest.mark.case
def second_job():
    """the job of a second cluster runs on one host, and moves without the job of the first one"""

    def hosts():
        time.sleep(0.2)
        return [m for m in fleet.machines if m.run("flock", "-n", "/run/reports.lock", "true").returncode]

    leader = fleet.ready()
    lines = fleet.job_lines(leader)
    create_second_cluster()
    for _ in range(2):
        running = eventually("the second job runs", hosts)
        assert len(running) == 1, "it runs on two hosts"
        everywhere("systemctl stop reports", running)
    eventually("it runs on the last host", hosts)
    fleet.job_went_on(leader, lines)


@pytest.mark.case
def second_address():
    """the address of a second cluster moves after a cut, a hang and a kill, and is never on two hosts"""
    address = "10.0.0.101"

    def holder(machines):
        time.sleep(0.2)
        return next((machine for machine in machines if has(machine, address)), None)

    def are_ready():
        socket = ("--socket", "/run/reports/electd.sock")
        replies = [json.loads(m.run("electctl", "status", "--json", *socket).stdout or "{}") for m in fleet.machines]
        return all(reply.get("leader") and not reply.get("unready") for reply in replies)

    faults = {
        "the cable is pulled": lambda machine: cable(machine, "down"),
        "electd hangs": lambda machine: everywhere("systemctl kill -s STOP reports-election", [machine]),
        "the holder is killed": lambda machine: machine.run("systemctl", "kill", "-s", "KILL", "reports"),
    }
    create_second_cluster()
    with Holders(fleet.machines, address):
        # On a busy host, the removal after a kill takes longer than a hand-over.
        for machine in fleet.machines:
            machine.write("/etc/systemd/system/reports.service.d/10-busy.conf", "[Service]\nExecStopPost=sleep 2\n")
        follow("A second, independent address", fleet.machines, page=OLD_RECIPES)
        for name, fault in faults.items():
            eventually("all hosts of the second cluster are ready", are_ready, within=60)
            old = eventually("a host has the address", lambda: holder(fleet.machines), within=30)
            fault(old)
            eventually(f"the address moves after {name}", lambda m=old: holder(fleet.others(m)), within=30)
            assert not has(old, address), f"{old.name} still has the address after {name}"
            cable(old, "up")
            everywhere("systemctl kill -s CONT reports-election || :; systemctl start reports-election reports", [old])


def listed(machine):
    time.sleep(0.2)
    return {member["name"]: member["up"] for member in status(machine)["members"]}


MEMBER_HOOK = """electctl members --watch | while read -r event name; do
    case $event in
    join | up) logger -t member-hook -- "$name is available" ;;
    down | leave) logger -t member-hook -- "$name is gone" ;;
    esac
done
"""


@pytest.mark.case
@pytest.mark.example("autoscaling", "electctl join --observer ")
def autoscaling_group_with_a_hook():
    """an instance joins, is forgotten after its stop and returns; a hook on the leader logs that, and a crash"""

    def logged(text):
        eventually(f"the hook logs '{text}'", lambda: text in leader.journal("-t", "member-hook"))

    new = fleet.client
    for machine in fleet.machines:
        machine.write("/usr/local/bin/member-hook", MEMBER_HOOK)
        unit = "[Service]\nExecStart=/bin/sh /usr/local/bin/member-hook\nRestart=always\n"
        machine.write("/etc/systemd/system/member-hook.service", unit + INSTALL)
    everywhere("systemctl enable --now member-hook")
    leader = fleet.agreed()
    fleet.install(new)
    new.write("/root/token", leader.run("electctl", "token", check=True).stdout, mode=0o600)
    follow("Hosts of an autoscaling", [new])
    logged(f"{new.name} is available")
    everywhere(f"electctl set {new.name} label=electd.forget-after=1s", [leader])
    everywhere("systemctl stop electd", [new])
    logged(f"{new.name} is gone")
    eventually("it is forgotten", lambda: new.name not in listed(leader))
    everywhere("systemctl start electd", [new])
    eventually("it is back", lambda: listed(leader).get(new.name))
    everywhere(f"electctl remove {new.name}", [leader])
    lost = fleet.others(leader)[0]
    lost.cut()
    logged(f"{lost.name} is gone")


@pytest.mark.case
@pytest.mark.example("electd-recipes.7", "cd /usr/share/doc/electd/examples")
def nginx_upstreams():
    """nginx sends requests to the hosts that are up, and keeps its list while there is no majority"""
    h1, h2, h3 = fleet.machines

    def servers():
        return set(h1.run("sh", "-c", "for i in 1 2 3 4 5 6; do curl -sm 1 127.0.0.1:8000; done").stdout.split())

    # The script gets each list two seconds late, so that the members change while it is at work.
    slow = '#!/bin/sh\n[ "$2" != --ready ] || trap "sleep 2" EXIT\n/usr/bin/electctl "$@"\n'
    h1.write("/opt/slow/electctl", slow, mode=0o755)
    h1.write("/etc/systemd/system/upstreams.service.d/slow.conf", "[Service]\nEnvironment=PATH=/opt/slow:/sbin:/bin\n")
    follow("An nginx", [h1])
    eventually("the list is written", (h1.root / "etc/nginx/conf.d/web.conf").exists)
    h1.write("/etc/nginx/conf.d/test.conf", "server { listen 8000; location / { proxy_pass http://web; } }")
    for machine in (h2, h3):
        machine.write("/etc/nginx/conf.d/test.conf", f'server {{ listen 8080; return 200 "{machine.name} "; }}')
    everywhere("rm -f /etc/nginx/sites-enabled/default; systemctl restart nginx")
    eventually("both servers answer", lambda: servers() == {"h2", "h3"})
    everywhere("electctl set h3 label=web=10.0.0.3:99999", [h1])
    eventually("nginx rejects the list", lambda: "invalid port" in h1.journal("-u", "upstreams"))
    h1.run("nginx", "-t", check=True)
    assert servers() == {"h2", "h3"}, "a wrong label has broken nginx"
    h1.write("/etc/nginx/conf.d/typo.conf", "typo;")
    everywhere(f"electctl set h3 label=web={h3.address}:8080", [h1])
    eventually("the reload fails", lambda: "typo" in h1.journal("-u", "nginx"))
    reloads = h1.journal("-u", "nginx").count("Reloaded")
    h1.file("/etc/nginx/conf.d/typo.conf").unlink()
    eventually("the reload is repeated", lambda: h1.journal("-u", "nginx").count("Reloaded") > reloads)
    time.sleep(1)
    # As on a full disk, the new list cannot be written.
    draft = h1.file("/etc/nginx/conf.d/web.conf.new")
    draft.symlink_to("/dev/full")
    # Their web servers continue, so only the list decides.
    everywhere("systemctl stop electd", [h3])
    eventually("the write fails", lambda: "I/O error" in h1.journal("-u", "upstreams"))
    time.sleep(1)
    h1.run("nginx", "-t", check=True)
    draft.unlink()
    eventually("only h2 answers", lambda: servers() == {"h2"})
    everywhere("systemctl stop electd", [h2])
    eventually("the list is old", lambda: h1.run("electctl", "members", "--up").returncode == 4)
    everywhere("systemctl restart upstreams", [h1])
    time.sleep(4)
    assert servers() == {"h2"}, "nginx has lost its list"
    fleet.ready()
    eventually("both servers answer again", lambda: servers() == {"h2", "h3"})
    # nginx has read its list, but systemd ignores `try-reload-or-restart` until the start is complete.
    delay = "/etc/systemd/system/nginx.service.d/slow.conf"
    h1.write(delay, f"[Service]\nExecStartPost=sh -c 'while [ -e {delay} ]; do sleep 0.1; done'\n")
    everywhere("systemctl daemon-reload; systemctl restart --no-block nginx", [h1])
    eventually("nginx is starting", lambda: "start-post" in h1.run("systemctl", "status", "nginx").stdout)
    everywhere("systemctl stop electd", [h3])
    eventually("the list changes", lambda: h3.address not in h1.file("/etc/nginx/conf.d/web.conf").read_text())
    time.sleep(1)
    h1.file(delay).unlink()
    eventually("nginx gets the change that came during its start", lambda: servers() == {"h2"})
