# SPDX-License-Identifier: Apache-2.0
"""A leader on a kernel of its own: after memory pressure its root disk hangs, and its cable is cut.

    .venv/bin/python Tests/Systemd/kernel.py [PACKAGE]      needs root; by default the package of `make deb`

The first machine of the lab is set up as a container, and then its disk boots in qemu. The disk is served by a process,
which SIGSTOP makes hang. The job ignores SIGTERM and writes to the serial port, so its end is timed outside the guest.
"""

import contextlib
import pathlib
import signal
import subprocess
import sys
import threading
import time

import ticks
from fleet import expect, fleet, page
from hosts import eventually
from lab import command
from lease_page import boottime

# The guest is emulated, and may be a hundred times slower than this machine.
PATIENCE = 300
KERNEL = (
    "root=/dev/nvme0n1 rw nvme_core.io_timeout=3600 console=ttyS0 quiet tsc=reliable mitigations=off"
    " systemd.debug_shell=ttyS0 systemd.mask=serial-getty@ttyS0.service systemd.mask=systemd-logind.service"
)


@contextlib.contextmanager
def running(*words, **options):
    with subprocess.Popen(words, **options) as process:
        try:
            yield process
        finally:
            process.kill()


class Guest:
    """The serial port of the guest: a shell, and the lines of the job."""

    def __init__(self, qemu):
        self._qemu = qemu
        self.lines = []
        self.last_tick = 0
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self._qemu.stdout:
            if "runs ticking" in line:
                self.last_tick = boottime()
            else:
                self.lines.append(line.strip())

    def runs_job(self):
        time.sleep(0.1)
        expect(self._qemu.poll() is None, lambda: "\n".join(["qemu has ended", *self.lines]))
        return boottime() - self.last_tick < 1e9

    def run(self, line):
        mark = len(self.lines)
        print(f"{line}; echo DONE$((6 * 7))", file=self._qemu.stdin, flush=True)
        eventually(line, lambda: time.sleep(0.1) or "DONE42" in "".join(self.lines[mark:]), PATIENCE)


@contextlib.contextmanager
def on_its_own_kernel(machine):
    """Boots the disk of a container in qemu. Yields the guest, and the server of its disk."""
    machine.write("/etc/modules-load.d/lab.conf", "virtio_pci\nvirtio_net\n")
    network = f"ip link set lo up; ip address add {machine.address}/24 dev eth0; ip link set eth0 up"
    machine.write(
        "/etc/systemd/system/network.service",
        f"[Unit]\nBefore=electd.service\n[Service]\nType=oneshot\nExecStart=sh -ec '{network}'\n",
    )
    machine.run("systemctl", "add-wants", "multi-user.target", "network.service", check=True)
    machine.run("systemctl", "stop", "electd", check=True)
    machine.run("ln", "-sf", "/dev/ttyS0", ticks.LOG, check=True)
    machine.cut()
    image, socket, switch = machine.directory / "image", machine.directory / "disk.sock", machine.lab.switch
    command("mke2fs", "-q", "-t", "ext4", "-E", "lazy_itable_init=0", "-d", machine.root, image, "1G")
    command("ip", "-n", switch, "tuntap", "add", machine.name, "mode", "tap")
    command("ip", "-n", switch, "link", "set", machine.name, "master", "br0", "up")
    with running("qemu-nbd", "--format=raw", "--cache=unsafe", f"--socket={socket}", image) as disk:
        eventually("the server of the disk", socket.exists)
        words = f"""ip netns exec {switch} qemu-system-x86_64 -accel tcg -cpu Westmere -m 256 -nodefaults
            -display none -serial stdio -kernel {next(machine.root.glob("boot/vmlinuz-*"))}
            -drive id=root,if=none,format=raw,file=nbd:unix:{socket} -device nvme,drive=root,serial=root
            -netdev tap,id=net,ifname={machine.name},script=no,downscript=no -device virtio-net-pci,netdev=net,romfile=
            -device virtio-rng-pci"""
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "errors": "replace"}
        with running(*words.split(), "-append", KERNEL, **pipes) as qemu:
            yield Guest(qemu), disk


def trial():
    first, *others = fleet.machines
    if fleet.ready() is first:
        fleet.transfer(others[0])
    first.run("electctl", "set", "lease=10s", "heartbeat=1s", check=True)
    for machine in fleet.machines:
        machine.write(ticks.PROGRAM, ticks.SCRIPT)
        job = ticks.unit("ticking", "WantedBy=electd-leader.target", stop=600 if machine is first else 0)
        machine.write("/etc/systemd/system/ticking.service", job)
        machine.run("systemctl", "disable", "--now", "job", check=True)
        machine.run("systemctl", "enable", "--now", "ticking", check=True)

    with on_its_own_kernel(first) as (guest, disk):

        def leads():
            if page(others[0]).leader != first.name:
                time.sleep(2)
                others[0].run("electctl", "transfer", "--to", first.name)
            return guest.runs_job()

        eventually("the job runs in the guest", leads, PATIENCE)
        epoch = page(others[0]).epoch
        # The kernel drops all code that it can, as it does when memory runs out.
        guest.run("sync; echo 256M >/sys/fs/cgroup/memory.reclaim")
        time.sleep(5)
        disk.send_signal(signal.SIGSTOP)
        time.sleep(2)
        expect(guest.runs_job() and page(others[0]).epoch == epoch, "the job has moved before the cable was cut")
        cut = boottime()
        first.pull_out()
        successor = eventually("the next job", lambda: time.sleep(0.1) or ticks.runs(others, cut), 60)[0]
        # A job that only waits for the disk would continue with it.
        time.sleep(5)
        disk.send_signal(signal.SIGCONT)
        time.sleep(5)
        ended, began = (guest.last_tick - cut) / 1e9, (successor.begin - cut) / 1e9
        print(f"after the cut, the first job ran until {ended:.2f} s, and the next from {began:.2f} s")
        expect(ended > 3, "the job has stopped before its lease did, so the trial shows nothing")
        expect(ended < began, "the job has run on two hosts")


if __name__ == "__main__":
    fleet.packages = ("tiny-initramfs", "linux-image-cloud-amd64")
    with fleet:
        fleet.package = pathlib.Path(sys.argv[1]) if sys.argv[1:] else fleet.package
        trial()
