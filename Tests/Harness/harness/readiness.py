# SPDX-License-Identifier: Apache-2.0
"""A cluster whose hosts have health checks that a case can make fail."""

import signal
import subprocess

from harness.hosts import LONG_LEASE, Cluster
from harness.lease_page import boottime
from harness.paths import PROGRAMS
from harness.socket_calls import status
from harness.waiting import eventually

CHECK = "Command=. {directory}/check\nInterval=1s\nFailures=2"
# The reason in a decree after the leader's program was told to stop.
PLANNED_STOP = "unready: this host is shutting down"


class Checked(Cluster):
    """Three hosts with these lines in [Ready]. The script `check` of each succeeds at first."""

    def __init__(self, lines, election=LONG_LEASE):
        super().__init__(PROGRAMS, election=election)
        self.processes = []
        for host in self.hosts:
            set_check(host, "true")
            with host.configuration.open("a") as file:
                file.write(f"[Ready]\n{lines.format(directory=host.directory)}\n")

    def __exit__(self, *failure):
        for process in self.processes:
            process.terminate()
            process.send_signal(signal.SIGCONT)
            process.wait()
        super().__exit__(*failure)

    def electctl(self, *words):
        self.processes.append(subprocess.Popen([f"{PROGRAMS}/electctl", *words], stderr=subprocess.DEVNULL))
        return self.processes[-1]

    def run(self, host, script, *options):
        return self.electctl("run", "--socket", host.socket, *options, "--", "sh", "-c", script)

    def start_checked(self):
        """Starts daemons and checkers, and returns the leader when all hosts are ready."""
        self.start()
        self.checkers = {host: self.electctl("check", "--config", host.configuration) for host in self.hosts}
        self.shows_unready()
        return self.agreed()

    def shows_unready(self, *hosts):
        names = sorted(host.name for host in hosts)
        eventually(
            f"all hosts show {names} as not ready",
            lambda: all(status(host).get("unready", []) == names for host in self.hosts),
        )

    def led_by(self, host):
        eventually(f"{host.name} leads", lambda: self.agreed() is host)


def set_check(host, script):
    new = host.directory / "check.new"
    new.write_text(script)
    new.chmod(0o644)
    new.rename(host.directory / "check")


def says(host, reason):
    eventually(f"{host.name} says '{reason}'", lambda: status(host).get("unready_reasons") == [reason])


def restart(host):
    host.send(signal.SIGUSR1)
    host.ended()
    began = boottime()
    host.start()
    eventually(f"{host.name} is back", lambda: (page := host.page()) and page.written_at > began)
