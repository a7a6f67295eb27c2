# SPDX-License-Identifier: Apache-2.0
"""A machine of the lab with a kernel of its own: it is set up as a container, and then its disk boots in qemu."""

import contextlib
import subprocess
import threading
import time

from harness.lease_page import boottime
from harness.systemd import ticks
from harness.systemd.lab import command
from harness.waiting import eventually

PACKAGES = ("tiny-initramfs", "linux-image-cloud-amd64")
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
        assert self._qemu.poll() is None, "\n".join(["qemu has ended", *self.lines])
        return boottime() - self.last_tick < 1e9

    def run(self, line):
        """Runs a line of shell, and returns what the serial port has shown meanwhile."""
        eventually("the shell of the guest", self._has_shell, PATIENCE)
        mark = len(self.lines)
        print(f"{line}; echo DONE$((6 * 7))", file=self._qemu.stdin, flush=True)
        eventually(line, lambda: "DONE42" in "".join(self.lines[mark:]), PATIENCE)
        return "\n".join(self.lines[mark:])

    def _has_shell(self):
        # What is typed during the boot is lost.
        print("echo SHELL$((6 * 7))", file=self._qemu.stdin, flush=True)
        time.sleep(0.5)
        return "SHELL42" in "".join(self.lines)


def make_image(machine):
    """Switches a container off, and gives it the disk image and the cable of a virtual machine."""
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
    image, switch = machine.directory / "image", machine.lab.switch
    command("mke2fs", "-q", "-t", "ext4", "-E", "lazy_itable_init=0", "-d", machine.root, image, "1G")
    command("ip", "-n", switch, "tuntap", "add", machine.name, "mode", "tap")
    command("ip", "-n", switch, "link", "set", machine.name, "master", "br0", "up")


@contextlib.contextmanager
def powered(machine):
    """Boots the image, and cuts the power at the end. Yields the guest, and the server of its disk."""
    image, socket, switch = machine.directory / "image", machine.directory / "disk.sock", machine.lab.switch
    socket.unlink(missing_ok=True)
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
