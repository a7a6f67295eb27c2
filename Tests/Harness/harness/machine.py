# SPDX-License-Identifier: Apache-2.0
"""Networks of several hosts, and disks that fail, all made by root on one machine.

Each name contains the process ID of this run, and everything is removed when its `with` ends.
"""

import contextlib
import fcntl
import os
import pathlib
import shutil
import struct
import subprocess

import pytest

EXT4_IOC_SHUTDOWN = 0x8004587D
EXT4_SHUTDOWN_NO_LOG = 2
FIBMAP, FIGETBSZ = 1, 2


def command(*words, given=None):
    """Runs a command that has to succeed, and returns its output."""
    done = subprocess.run(words, input=given, capture_output=True, text=True, timeout=60)
    if done.returncode != 0:
        raise OSError(f"{' '.join(words)}: {done.stderr.strip() or done.returncode}")
    return done.stdout


def need(*programs):
    """Skips a case unless it runs as root and these programs exist."""
    if os.geteuid() != 0:
        pytest.skip("needs root")
    for program in programs:
        if not shutil.which(program):
            pytest.skip(f"needs {program}")


class Network:
    """Network namespaces that act as hosts, each with its address and a cable to one switch."""

    def __init__(self, count, family):
        need("ip")
        self._prefix = f"electd-{os.getpid()}"
        self._switch = f"{self._prefix}-switch"
        self.addresses = [_address(family, i + 1) for i in range(count)]
        self._names = [f"{self._prefix}-{i + 1}" for i in range(count)]
        self._made = []
        # The addresses of the hosts in the second network, if there is one.
        self.second = []

    def __enter__(self):
        try:
            self._add(self._switch)
        except OSError as error:
            pytest.fail(f"no network namespaces here: {error}")
        try:
            command("ip", "-n", self._switch, "link", "add", "br0", "type", "bridge")
            command("ip", "-n", self._switch, "link", "set", "br0", "up")
            for name, address in zip(self._names, self.addresses):
                self._add_host(name, address)
        except BaseException:
            self.__exit__()
            raise
        return self

    def _add(self, name):
        command("ip", "netns", "add", name)
        self._made.append(name)
        command("ip", "-n", name, "link", "set", "lo", "up")

    def _add_host(self, name, address):
        self._add(name)
        self._add_cable(name, address)

    def _add_cable(self, name, address):
        cable = self._cable(name)
        pair = ["link", "add", cable, "type", "veth", "peer", "name", "eth0", "netns", name]
        command("ip", "-n", self._switch, *pair)
        command("ip", "-n", self._switch, "link", "set", cable, "master", "br0", "up")
        self._address("add", name, address)
        command("ip", "-n", name, "link", "set", "eth0", "up")

    def renew(self, index):
        """Deletes the interface of a host and creates it again: only its number is different."""
        name, address = self._names[index], self.addresses[index]
        command("ip", "-n", self._switch, "link", "delete", self._cable(name))
        # Without this spare pair, the new interface could get the old number.
        command("ip", "-n", name, "link", "add", "spare", "type", "veth", "peer", "name", "other")
        self._add_cable(name, address)

    def _address(self, verb, name, address, interface="eth0"):
        length, more = ("64", ["nodad"]) if ":" in address else ("24", [])
        more = more if verb == "add" else []
        command("ip", "-n", name, "address", verb, f"{address}/{length}", "dev", interface, *more)

    def take_address(self, index):
        """Removes the address of a host."""
        self._address("delete", self._names[index], self.addresses[index])

    def give_address(self, index):
        self._address("add", self._names[index], self.addresses[index])

    def add_second(self):
        """Adds a second switch with a cable from each host, and returns the endpoints there."""
        command("ip", "-n", self._switch, "link", "add", "br1", "type", "bridge")
        command("ip", "-n", self._switch, "link", "set", "br1", "up")
        self.second = [address.replace("77", "78", 1) for address in self.addresses]
        for name, address in zip(self._names, self.second):
            cable = self._cable(name) + "b"
            pair = ["link", "add", cable, "type", "veth", "peer", "name", "eth1", "netns", name]
            command("ip", "-n", self._switch, *pair)
            command("ip", "-n", self._switch, "link", "set", cable, "master", "br1", "up")
            self._address("add", name, address, "eth1")
            command("ip", "-n", name, "link", "set", "eth1", "up")
        return [endpoint(address) for address in self.second]

    @contextlib.contextmanager
    def dead_switch(self, number):
        """Stops the first or the second switch until the block ends."""
        bridge = f"br{number - 1}"
        command("ip", "-n", self._switch, "link", "set", bridge, "down")
        try:
            yield
        finally:
            command("ip", "-n", self._switch, "link", "set", bridge, "up")

    def run(self, index, line, given=None):
        """Runs a command on a host, or on the switch if `index` is None. Spaces separate its words."""
        name = self._switch if index is None else self._names[index]
        return command("ip", "netns", "exec", name, *line.split(), given=given)

    def forget(self, addresses):
        """Removes these neighbour entries on all hosts, as the kernel does after a minute of silence.

        The kernel then holds datagrams for six seconds instead of three, because tests use long leases."""
        table = "ndisc_cache" if ":" in addresses[0] else "arp_cache"
        interfaces = ["eth0", "eth1"] if self.second else ["eth0"]
        lines = "".join(f"ntable change name {table} dev {one} mcast_probes 6\n" for one in interfaces)
        lines += "".join(f"neighbour flush to {address}\n" for address in addresses)
        for name in self._names:
            command("ip", "-n", name, "-batch", "-", given=lines)

    @contextlib.contextmanager
    def limited(self, index, bucket, is_uplink):
        """Limits what a host sends or receives in the first network, by these words of tc-tbf(8)."""
        need("tc")
        place, interface = (index, "eth0") if is_uplink else (None, self._cable(self._names[index]))
        try:
            self.run(place, f"tc qdisc add dev {interface} root handle 1: tbf {bucket}")
        except OSError as error:
            pytest.skip(f"no rate limit here: {error}")
        try:
            yield
        finally:
            self.run(place, f"tc qdisc delete dev {interface} root")

    def narrow(self, bytes_):
        """Makes the switch drop every longer packet without an error message to the sender."""
        for name in self._names:
            command("ip", "-n", self._switch, "link", "set", self._cable(name), "mtu", str(bytes_))

    def longest(self, family, port=9):
        """The longest datagram of 1,400, 1,300 and 1,200 bytes that gets from the first host to the second."""
        kind = "socket.AF_INET6" if family == 6 else "socket.AF_INET"
        begin = f"import socket; s = socket.socket({kind}, socket.SOCK_DGRAM); "
        receive = f"s.bind(('', {port})); s.settimeout(20); print(flush=True); print(len(s.recv(2000)))"
        send = f"[s.sendto(bytes(n), ('{self.addresses[1]}', {port})) for n in (1400, 1300, 1200)]"
        words = [*self.inside[1], "python3", "-c", begin + receive]
        with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as receiver:
            receiver.stdout.readline()
            command(*self.inside[0], "python3", "-c", begin + send)
            return int(receiver.stdout.readline())

    def _cable(self, name):
        return "host" + name.rsplit("-", 1)[1]

    def __exit__(self, *_):
        for name in reversed(self._made):
            command("ip", "netns", "delete", name)

    @property
    def inside(self):
        """For each host, the words that run a command in its network namespace."""
        return [["ip", "netns", "exec", name] for name in self._names]

    @property
    def endpoints(self):
        zoned = [f"{a}%eth0" if a.startswith("fe80") else a for a in self.addresses]
        return [endpoint(address) for address in zoned]

    def pull_out(self, index):
        """Disconnects a host from the switches."""
        self._set_cable(index, "down")

    def plug_in(self, index):
        self._set_cable(index, "up")

    def _set_cable(self, index, state):
        cable = self._cable(self._names[index])
        for one in [cable, cable + "b"] if self.second else [cable]:
            command("ip", "-n", self._switch, "link", "set", one, state)

    def filter(self, index, hook, *rules):
        """Adds packet filter rules to a host, for incoming (`input`) or outgoing (`output`) packets."""
        need("nft")
        try:
            command(*self.inside[index], "nft", "add", "table", "inet", "cut")
        except OSError as error:
            pytest.fail(f"no packet filter here: {error}")
        lines = [
            "table inet cut {",
            "chain cut {",
            f"type filter hook {hook} priority 0;",
            *rules,
            "}",
            "}",
            "",
        ]
        command(*self.inside[index], "nft", "-f", "-", given="\n".join(lines))

    def unfilter(self, index):
        command(*self.inside[index], "nft", "delete", "table", "inet", "cut")


def endpoint(address):
    return f"[{address}]:7377" if ":" in address else f"{address}:7377"


def _address(family, number):
    """The address of a host. `family` is 4, 6, or "link" for link-local IPv6 addresses."""
    return {4: "10.77.0.", 6: "fd77::", "link": "fe80::"}[family] + str(number)


@contextlib.contextmanager
def memory_disk(path, size):
    """Mounts a file system of `size` bytes in memory."""
    need("mount", "umount")
    path.mkdir(parents=True, exist_ok=True)
    command("mount", "-t", "tmpfs", "-o", f"size={size},mode=755", "tmpfs", str(path))
    try:
        yield
    finally:
        command("umount", "-l", str(path))


def fill(path):
    """Fills up a file system."""
    with open(path / "ballast", "ab", buffering=0) as ballast:
        for size in (1 << 16, 512):
            with contextlib.suppress(OSError):
                while True:
                    ballast.write(bytes(size))
        with contextlib.suppress(OSError):
            os.fsync(ballast.fileno())


def _asked(file, request, number):
    """The result of an ioctl that replaces the number that it gets."""
    (answer,) = struct.unpack("i", fcntl.ioctl(file, request, struct.pack("i", number)))
    return answer


class Disk:
    """A disk for one host: a file with ext4 or Btrfs in it, behind a loop device."""

    def __init__(self, path, mebibytes=16, kind="ext4"):
        need("mount", "umount", "losetup", f"mkfs.{kind}")
        self._format = {"ext4": ["mkfs.ext4", "-q", "-b", "4096"], "btrfs": ["mkfs.btrfs", "-q"]}[kind]
        self.path = path
        self._image = path.with_name(path.name + ".image")
        self._mebibytes = mebibytes

    def __enter__(self):
        self.path.mkdir(parents=True, exist_ok=True)
        with open(self._image, "wb") as image:
            image.truncate(self._mebibytes << 20)
        command(*self._format, str(self._image))
        try:
            self.mount()
        except OSError as error:
            pytest.fail(f"no loop device here: {error}")
        return self

    def __exit__(self, *_):
        self.unmount()

    def mount(self):
        command("mount", "-o", "loop", str(self._image), str(self.path))

    def unmount(self):
        if os.path.ismount(self.path):
            command("umount", "-l", str(self.path))

    def die(self):
        """Makes every access fail. Data that was not synced is lost, as in a power cut."""
        descriptor = os.open(self.path, os.O_RDONLY)
        try:
            fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, EXT4_SHUTDOWN_NO_LOG.to_bytes(4, "little"))
        except OSError as error:
            pytest.skip(f"this kernel cannot shut a disk down: {error}")
        finally:
            os.close(descriptor)

    def refuse_writes(self, file, offset):
        """Makes writes to the block of a file at this offset fail, and reads return zeros.

        The image of the disk has to be on a `memory_disk`."""
        with open(file, "rb") as opened:
            size = _asked(opened, FIGETBSZ, 0)
            block = _asked(opened, FIBMAP, offset // size)
        command(
            *["fallocate", "--punch-hole", "--offset", str(block * size), "--length", str(size)],
            str(self._image),
        )
        fill(self._image.parent)

    @contextlib.contextmanager
    def as_after_a_power_cut(self):
        """Mounts a copy of the disk as the next boot would find it after a power cut now."""
        copy = Disk(self.path.parent.parent / "copy")
        command("cp", "--sparse=always", str(self._image), str(copy._image))
        copy.path.mkdir()
        copy.mount()
        try:
            yield copy
        finally:
            copy.unmount()

    @contextlib.contextmanager
    def hanging(self):
        """Makes every write to the disk wait until the block ends."""
        need("fsfreeze")
        command("fsfreeze", "--freeze", str(self.path))
        try:
            yield
        finally:
            command("fsfreeze", "--unfreeze", str(self.path))

    def turn_read_only(self):
        """Makes every write fail while open files stay open.

        The kernel does the same when it finds the file system damaged (`errors=remount-ro`)."""
        command("mount", "-o", "remount,abort", str(self.path))

    def repaired(self):
        """Mounts the disk again, as a boot after a power cut does."""
        self.unmount()
        # Any mount namespace that was made meanwhile keeps the dead file system alive, and mount(8) would reuse its
        # loop device for the same file.
        contents = self._image.read_bytes()
        self._image.unlink()
        self._image.write_bytes(contents)
        self.mount()

    def make_read_only(self):
        command("mount", "-o", "remount,ro", str(self.path))

    def make_writable(self):
        command("mount", "-o", "remount,rw", str(self.path))


class Quota:
    """Limits a process to a thousandth of the processor time: 1 ms in each second."""

    V1 = pathlib.Path("/sys/fs/cgroup/cpu")
    V2 = pathlib.Path("/sys/fs/cgroup")

    def __init__(self, process):
        need()
        self._process = process

    def __enter__(self):
        isv2 = (self.V2 / "cgroup.controllers").exists()
        try:
            if isv2:
                (self.V2 / "cgroup.subtree_control").write_text("+cpu")
            elif not self.V1.is_dir():
                raise OSError("no cpu controller")
            self._group = (self.V2 if isv2 else self.V1) / f"electd-{os.getpid()}"
            self._group.mkdir()
        except OSError as error:
            pytest.skip(f"no cgroups with a quota here: {error}")
        self._before = self._group.parent / "cgroup.procs"
        try:
            self._limit(isv2)
            (self._group / "cgroup.procs").write_text(str(self._process))
        except OSError as error:
            self._group.rmdir()
            pytest.skip(f"no quota can be set here: {error}")
        return self

    def _limit(self, isv2):
        if isv2:
            (self._group / "cpu.max").write_text("1000 1000000")
            return
        (self._group / "cpu.cfs_period_us").write_text("1000000")
        (self._group / "cpu.cfs_quota_us").write_text("1000")

    def stalls(self):
        """The number of periods in which the process needed more time than the quota."""
        lines = (self._group / "cpu.stat").read_text().splitlines()
        return next(int(line.split()[1]) for line in lines if line.startswith("nr_throttled"))

    def __exit__(self, *_):
        with contextlib.suppress(OSError):
            self._before.write_text(str(self._process))
        self._group.rmdir()
