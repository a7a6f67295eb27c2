# SPDX-License-Identifier: Apache-2.0
"""Measures the outage when HAProxy fails, while electd and keepalived follow the same health check.

  make bench NAME=keepalived ROUNDS=7
"""

import random
import statistics
import sys
import time

from harness.systemd.fleet import everywhere, fleet
from harness.systemd.haproxy import FAULTS, haproxy_pair, outages
from harness.systemd.readiness import ADDRESS, add_service_network, afresh

VRRP_ADDRESS = "10.0.0.101"
VRRP = """vrrp_script haproxy {{
    script "/usr/bin/curl -fs http://127.0.0.1/up"
    user nobody
    interval 1
    fall 2
}}
vrrp_instance web {{
    interface eth1
    virtual_router_id 1
    priority {priority}
    advert_int 1
    virtual_ipaddress {{
        {address}
    }}
    track_script {{
        haproxy
    }}
}}
"""


if __name__ == "__main__":
    fleet.packages = ("haproxy", "keepalived", "curl")
    with fleet:
        add_service_network()
        with haproxy_pair() as pair:
            for fault in FAULTS:
                rounds = []
                for _ in range(int(sys.argv[1])):
                    leader = afresh()
                    # The two programs must not check in the same phase each time.
                    time.sleep(random.random())
                    for machine in pair:
                        text = VRRP.format(priority=150 if machine is leader else 100, address=VRRP_ADDRESS)
                        machine.write("/etc/keepalived/keepalived.conf", text)
                    everywhere("systemctl start keepalived", pair)
                    time.sleep(8)
                    rounds.append(outages(fault, leader, [ADDRESS, VRRP_ADDRESS]))
                    everywhere("systemctl stop keepalived", pair)
                for name, spans in zip(("electd", "keepalived"), zip(*rounds, strict=True), strict=True):
                    median = statistics.median(spans)
                    print(f"  {fault:20} {name:10} {median:.2f} s ({min(spans):.2f} to {max(spans):.2f})")
