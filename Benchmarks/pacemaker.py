# SPDX-License-Identifier: Apache-2.0
"""Measures a client's time without an answer from nginx on a floating address, with electd and with Pacemaker.

    .venv/bin/python Benchmarks/pacemaker.py [ROUNDS]

Each program has three machines. Both clusters run at the same time, and get each fault at the same moment.
Both probe nginx every second, with a limit of 2 s. `MoveAfter=750ms` comes close to Pacemaker, which moves the job
at its first failed restart. The machines have neither a fencing device nor a watchdog. Pacemaker's agent for nginx
waits ten seconds before it kills a hung server.
"""

import concurrent.futures
import math
import random
import signal
import statistics
import sys
import time

from harness.systemd.addresses import has
from harness.systemd.fleet import everywhere, fleet, package, status
from harness.systemd.following import follow
from harness.systemd.lab import NETWORK, Lab
from harness.systemd.network_watch import GET, Answers
from harness.waiting import eventually

PACKAGES = ("nginx", "curl", "pacemaker", "pacemaker-cli-utils", "corosync", "resource-agents")
SITE = "server {\n    listen 80;\n    return 200 up;\n}\n"
BROKEN = "/etc/nginx/conf.d/broken.conf"

# The token lasts as long as the lease that `electctl create` sets. Debian's default is 3.65 s for three hosts.
COROSYNC = """totem {{
    version: 2
    cluster_name: lab
    token: 2000
    token_coefficient: 0
}}
system {{
    move_to_root_cgroup: no
}}
resources {{
    watchdog_device: off
}}
logging {{
    to_syslog: yes
}}
quorum {{
    provider: corosync_votequorum
}}
nodelist {{
{nodes}}}
"""
NODE = "    node {{\n        name: {0.name}\n        nodeid: {1}\n        ring0_addr: {0.address}\n    }}\n"

# The monitor of nginx has the interval and the time limit of the probe in electd-recipes(7).
RESOURCES = """<group id="web">
  <meta_attributes id="web-meta"><nvpair id="stays" name="resource-stickiness" value="100"/></meta_attributes>
  <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
    <instance_attributes id="address-values">
      <nvpair id="ip" name="ip" value="{address}"/>
      <nvpair id="mask" name="cidr_netmask" value="24"/>
    </instance_attributes>
    <operations><op id="address-monitor" name="monitor" interval="10s" timeout="20s"/></operations>
  </primitive>
  <primitive id="nginx" class="ocf" provider="heartbeat" type="nginx">
    <instance_attributes id="nginx-values">
      <nvpair id="file" name="configfile" value="/etc/nginx/nginx.conf"/>
      <nvpair id="url" name="status10url" value="http://127.0.0.1/"/>
      <nvpair id="reply" name="status10regex" value="up"/>
    </instance_attributes>
    <operations>
      <op id="nginx-start" name="start" interval="0" timeout="40s"/>
      <op id="nginx-stop" name="stop" interval="0" timeout="60s"/>
      <op id="nginx-monitor" name="monitor" interval="1s" timeout="2s">
        <instance_attributes id="depth"><nvpair id="level" name="OCF_CHECK_LEVEL" value="10"/></instance_attributes>
      </op>
    </operations>
  </primitive>
</group>
"""

# One signal to the whole group, because the master replaces a worker that dies before it.
KILL = "kill -KILL -$(cat /run/nginx.pid)"
FAULTS = {
    "nginx is killed": lambda machine: everywhere(KILL, [machine]),
    "nginx hangs": lambda machine: everywhere("kill -STOP -$(cat /run/nginx.pid)", [machine]),
    "nginx is killed, and cannot start": lambda machine: everywhere(f"echo wrong >{BROKEN}; {KILL}", [machine]),
    "the power is cut": lambda machine: machine.cut(),
}


class Cluster:
    def __init__(self, machines, address):
        self.machines, self.address = machines, address
        everywhere("systemctl disable --now pacemaker corosync nginx; rm /etc/nginx/sites-enabled/*", machines)
        for machine in machines:
            machine.write("/etc/nginx/conf.d/site.conf", SITE)
        self.set_up()

    def holder(self):
        """Waits until each host could take over, and returns the one with the address."""

        def look():
            time.sleep(1)
            holders = [machine for machine in self.machines if has(machine, self.address)]
            return len(holders) == 1 and self.is_healthy() and holders[0]

        return eventually(f"the cluster of {type(self).__name__} is healthy", look, within=180)

    def repair(self, machine):
        if not machine.pid():
            machine.boot()
        everywhere(f"rm -f {BROKEN}", [machine])
        if not has(machine, self.address):
            # Pacemaker's agent leaves the workers of a hung nginx, and they keep the port.
            machine.run("sh", "-c", "kill -KILL $(pidof nginx)")
        self.forget_failures(machine)


class Electd(Cluster):
    STATUS = "electctl status; journalctl -n 20"

    def set_up(self):
        token = ""
        for machine in self.machines:
            fleet.install(machine, package("electd"))
            # Pacemaker restarts a failed service in place, and moves it if that start fails. So does this time,
            # because systemd restarts after 250 ms.
            machine.write("/etc/electd/electd.conf.d/move.conf", "[Switch]\nMoveAfter=750ms\n")
            words = ["join"] if token else ["create", "lab"]
            token = machine.run("electctl", *words, given=token, check=True).stdout or token
        follow("A probe", self.machines)
        everywhere(f"systemctl enable --now electd-address@{self.address}-24", self.machines)

    def is_healthy(self):
        seen = [status(machine) for machine in self.machines]
        probes = sum(machine.is_active("nginx-probe") for machine in self.machines)
        return probes == 1 and all(one and one["quorum"]["reachable"] == 3 and not one.get("unready") for one in seen)

    def forget_failures(self, machine):
        everywhere("systemctl restart electd-switch electd", [machine])


class Pacemaker(Cluster):
    STATUS = "crm_mon --one-shot --failcounts; journalctl -n 20"

    def set_up(self):
        nodes = "".join(NODE.format(machine, number) for number, machine in enumerate(self.machines, 1))
        for machine in self.machines:
            machine.write("/etc/corosync/corosync.conf", COROSYNC.format(nodes=nodes))
        everywhere("rm -f /var/lib/pacemaker/cib/*; systemctl enable --now corosync pacemaker", self.machines)
        first = self.machines[0]
        eventually("Pacemaker starts", self.is_idle, within=180)
        # The lab has no device for fencing. Its machines share one load, which must not slow Pacemaker down.
        for name, value in (("stonith-enabled", "false"), ("load-threshold", "0")):
            first.run("crm_attribute", "--name", name, "--update", value, check=True)
        resources = RESOURCES.format(address=self.address)
        first.run("cibadmin", "--create", "--scope", "resources", "--xml-pipe", given=resources, check=True)

    def is_idle(self):
        time.sleep(0.5)
        # crmadmin waits forever while there is no controller.
        return "S_IDLE" in self.machines[0].run("sh", "-c", "timeout 5 crmadmin -S $(timeout 5 crmadmin -qD)").stdout

    def is_healthy(self):
        text = self.machines[0].run("crm_mon", "--one-shot", "--output-as", "xml").stdout
        is_whole = text.count('online="true"') == 3 and text.count('role="Started"') == 2
        return is_whole and "<failure " not in text and self.is_idle()

    def forget_failures(self, machine):
        next(other for other in self.machines if other is not machine).run("crm_resource", "--cleanup")


def outage(cluster, fault, victim, client):
    """The longest time without an answer, from the fault until answers have come for two seconds."""
    with Answers(client, cluster.address, GET) as answers:
        eventually("the client gets answers", answers.times)
        since = time.time()
        FAULTS[fault](victim)
        broken = time.time() + 0.1

        def is_over():
            time.sleep(0.5)
            return sum(moment > broken for moment in answers.times()) > 80

        try:
            eventually(f"{type(cluster).__name__} answers", is_over, within=60)
        except AssertionError as failed:
            print(failed, *(m.run("sh", "-c", cluster.STATUS).stdout for m in cluster.machines), sep="\n")
            return math.inf
        return answers.longest_silence(since)


def measure(lab, rounds):
    clusters = [Electd(lab.machines[:3], f"{NETWORK}.100"), Pacemaker(lab.machines[3:6], f"{NETWORK}.101")]
    spans = {fault: [] for fault in FAULTS}
    with concurrent.futures.ThreadPoolExecutor() as pool:
        for fault in [*FAULTS] * rounds:
            victims = list(pool.map(Cluster.holder, clusters))
            # The fault must not meet the checks in the same phase each time.
            time.sleep(1 + random.random())
            spans[fault].append(list(pool.map(outage, clusters, [fault] * 2, victims, lab.machines[6:] * 2)))
            print(f"{fault}: electd {spans[fault][-1][0]:.2f} s, Pacemaker {spans[fault][-1][1]:.2f} s", flush=True)
            list(pool.map(Cluster.repair, clusters, victims))
    print(f"\nmedians of {rounds} in seconds, with the least and the most\n{'':34} {'electd':22} Pacemaker")
    for fault, pairs in spans.items():
        cells = [f"{statistics.median(s):.1f} ({min(s):.1f} to {max(s):.1f})" for s in zip(*pairs, strict=True)]
        print(f"{fault:34} {cells[0]:22} {cells[1]}")


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with Lab(7, "bookworm", PACKAGES) as machines:
        measure(machines, int(sys.argv[1]) if sys.argv[1:] else 7)
