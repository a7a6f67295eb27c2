# SPDX-License-Identifier: Apache-2.0
"""Machines that have a real systemd as PID 1, an address and a disk, and a cable to one switch.

They are containers of systemd-nspawn, on a root file system that mmdebstrap builds once. This also works if
PID 1 of this computer is not systemd, because the cgroup and the network namespace of each machine are
created here (`--register=no --keep-unit`). The switch has its own namespace, so nothing reaches the network
of this computer. Everything is removed at the end.

A disk is an overlay, whose upper layer has all that the machine has written. A snapshot keeps that layer as a further
read-only one, so that restoring the snapshot copies nothing.
"""

import hashlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.systemd import named
from harness.waiting import eventually

CACHE = pathlib.Path(os.environ.get("ELECTD_LAB_CACHE", "/var/cache/electd-lab"))
PACKAGES = (
    "systemd,systemd-sysv,libnss-systemd,dbus,polkitd,iproute2,iputils-ping,procps,libcurl4,libsystemd0"
    ",libstdc++6,rpm"
)
NETWORK = "10.88.0"
ENVIRONMENT = {
    "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "HOME": "/root",
    "LANG": "C.UTF-8",
}


def command(*words, check=True, **more):
    done = subprocess.run(words, capture_output=True, text=True, timeout=600, **more)
    if check and done.returncode != 0:
        raise OSError(f"{' '.join(map(str, words))}: {done.stderr.strip() or done.returncode}")
    return done


def need():
    """Skips everything without root. For root, a lab that cannot start is a failure."""
    if os.geteuid() != 0:
        pytest.skip("needs root")
    for program in ("mmdebstrap", "systemd-nspawn", "ip", "nsenter", "setpriv"):
        assert shutil.which(program), f"needs {program}"
    assert not (
        not any(pathlib.Path("/sys/fs/cgroup").glob("*/cgroup.procs"))
        and not os.path.exists("/sys/fs/cgroup/cgroup.procs")
    ), "needs writable cgroups"


def mirror():
    """The Debian mirror that apt on this computer uses."""
    for file in [pathlib.Path("/etc/apt/sources.list"), *pathlib.Path("/etc/apt").glob("*.d/*")]:
        if not file.is_file():
            continue
        for line in file.read_text(errors="replace").splitlines():
            found = re.match(r"(?:URIs:|deb(?: \[.*?\])?) *(\S*/debian)/?(?: |$)", line)
            if found:
                return found[1]
    raise AssertionError("no Debian mirror in /etc/apt")


def root_file_system(suite, more=()):
    """The root file system of a Debian release, which is built at the first call.

    The packages of `more` are installed too, and their files stay in /root/packages.
    """
    packages = ",".join([PACKAGES, *more])
    keep = f"mkdir /root/packages && cd /root/packages && apt-get download -qq {' '.join(more)}" if more else ":"
    key = hashlib.md5(packages.encode()).hexdigest()[:8]
    root = CACHE / f"{suite}-{key}"
    if (root / ".done").exists():
        return root
    CACHE.mkdir(parents=True, exist_ok=True)
    fresh = root.with_suffix(f".{os.getpid()}")
    try:
        command(
            "mmdebstrap",
            "--quiet",
            "--mode=root",
            "--variant=minbase",
            f"--include={packages}",
            f"--customize-hook=chroot \"$1\" sh -c '{keep}'",
            '--customize-hook=rm -f "$1/etc/hostname" "$1/etc/resolv.conf"; : >"$1/etc/machine-id"',
            '--customize-hook=chroot "$1" systemctl --quiet mask'
            " systemd-networkd-wait-online.service console-getty.service",
            suite,
            fresh,
            f"deb {mirror()} {suite} main",
            env={"http_proxy": os.environ.get("ELECTD_LAB_PROXY", ""), **os.environ},
        )
    except OSError as error:
        shutil.rmtree(fresh, ignore_errors=True)
        raise AssertionError(f"no root file system can be built here: {error}") from None
    (fresh / ".done").touch()
    if root.exists():
        shutil.rmtree(fresh)
    else:
        fresh.rename(root)
    return root


class Machine:
    """One machine of the lab."""

    def __init__(self, lab, number):
        self.lab = lab
        self.name = f"h{number}"
        self.address = f"{NETWORK}.{10 + number}"
        self.directory = lab.directory / self.name
        self.root = self.directory / "root"
        # The read-only layers between the root file system and what the machine writes, the newest first.
        self.layers: list[pathlib.Path] = []
        self._scope = f"{lab.prefix}-{self.name}"
        self._nspawn = None

    @property
    def namespace(self):
        """The name of its network namespace."""
        return self._scope

    # Power.

    def boot(self, waits=True):
        """Switches the machine on, and waits until the boot has finished."""
        for part in ("disk", "work", "root"):
            (self.directory / part).mkdir(parents=True, exist_ok=True)
        if not os.path.ismount(self.root):
            lower = ":".join(map(str, [*self.layers, self.lab.base]))
            # Without redirect_dir, a directory of a read-only layer could not be renamed.
            options = f"lowerdir={lower},upperdir={self.directory}/disk,workdir={self.directory}/work,redirect_dir=on"
            command("mount", "-t", "overlay", self._scope, "-o", options, self.root)
        (self.root / "etc/hostname").write_text(f"{self.name}\n")
        hosts = "".join(f"{m.address} {m.name}\n" for m in self.lab.machines)
        (self.root / "etc/hosts").write_text(f"127.0.0.1 localhost\n{hosts}")
        # With this directory, the journal survives a power cut.
        (self.root / "var/log/journal").mkdir(parents=True, exist_ok=True)
        self._plug()
        # Each machine needs its own cgroup, because --keep-unit would put all of them into that of this
        # process. Inside there is only cgroup v2, as on a real host.
        enter = "for d in '' /systemd /unified; do g=/sys/fs/cgroup$d/$0; "
        enter += '[ -e "/sys/fs/cgroup$d/cgroup.procs" ] || continue; '
        enter += 'mkdir -p "$g" && echo $$ >"$g/cgroup.procs" || exit 1; done; exec "$@"'
        with open(self.directory / "console", "ab") as console:
            self._nspawn = subprocess.Popen(
                ["sh", "-c", enter, self._scope]
                + ["systemd-nspawn", "--quiet", f"--directory={self.root}"]
                + [f"--machine={self._scope}", "--boot", "--register=no", "--keep-unit"]
                + [f"--network-namespace-path=/run/netns/{self._scope}"]
                + ["--capability=CAP_NET_ADMIN,CAP_IPC_LOCK", "--link-journal=no", "--resolv-conf=off"]
                + ["--console=pipe"],
                stdin=subprocess.DEVNULL,
                stdout=console,
                stderr=console,
                start_new_session=True,
                env={**os.environ, "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1"},
            )
        if waits:
            self.wait_up()

    def switch_on(self) -> None:
        """Boots the machine, unless it is running."""
        if not self.pid():
            self.boot()

    def wait_up(self):
        """Waits until the boot has finished."""

        def state():
            if self._nspawn.poll() is not None:
                text = (self.directory / "console").read_text(errors="replace")[-600:]
                raise AssertionError(f"{self.name} does not boot here: {text}")
            said = self.run("systemctl", "is-system-running").stdout.strip()
            return said in ("running", "degraded")

        eventually(f"{self.name} is up", state, within=60)

    def cut(self):
        """Cuts the power: memory, /run and addresses are lost, and the disk stays."""
        pid = self.pid()
        if pid:
            os.kill(pid, signal.SIGKILL)
        self._ended()

    def reboot(self):
        """Runs `systemctl reboot`, and waits until the boot has finished."""
        self.run("systemctl", "--no-block", "reboot")
        self._ended()
        self.boot()

    def shut_down(self) -> None:
        """Runs `systemctl poweroff`, and waits until the machine is off."""
        self.run("systemctl", "--no-block", "poweroff")
        self._ended()

    def _ended(self):
        if not self._nspawn:
            return
        try:
            self._nspawn.wait(timeout=60)
        except subprocess.TimeoutExpired:
            self._nspawn.kill()
            self._nspawn.wait()
        self._nspawn = None
        self._unplug()
        for hierarchy in ("", "/systemd", "/unified"):
            group = pathlib.Path(f"/sys/fs/cgroup{hierarchy}/{self._scope}")
            for below in sorted(group.glob("**/"), reverse=True):
                below.rmdir() if below.exists() else None

    def remove(self):
        """Removes the machine."""
        self.cut()
        if os.path.ismount(self.root):
            command("umount", "-R", self.root, check=False)

    def erase(self) -> None:
        """Cuts the power, and discards all that the machine has written."""
        self.remove()
        command("rm", "-rf", "--one-file-system", self.directory)

    # The network, from outside.

    def _plug(self):
        self._unplug()
        switch = self.lab.switch
        command("ip", "netns", "add", self._scope)
        # Debian 13 sets this at boot, so that any user may ping. A container cannot.
        sysctl = ["ip", "netns", "exec", self._scope, "tee", "/proc/sys/net/ipv4/ping_group_range"]
        command(*sysctl, input="0 2147483647")
        pair = ["type", "veth", "peer", "name", "eth0", "netns", self._scope]
        command("ip", "-n", switch, "link", "add", self.name, *pair)
        command("ip", "-n", switch, "link", "set", self.name, "master", "br0", "up")
        inside = ["ip", "-n", self._scope]
        command(*inside, "link", "set", "lo", "up")
        command(*inside, "addr", "add", f"{self.address}/24", "dev", "eth0")
        command(*inside, "link", "set", "eth0", "up")

    def _unplug(self):
        command("ip", "netns", "del", self._scope, check=False)
        command("ip", "-n", self.lab.switch, "link", "del", self.name, check=False)

    def pull_out(self):
        """Disconnects the machine from the switch."""
        command("ip", "-n", self.lab.switch, "link", "set", self.name, "down")

    def plug_in(self):
        command("ip", "-n", self.lab.switch, "link", "set", self.name, "up")

    # Commands.

    def pid(self):
        """The process ID on this computer of the machine's PID 1, which is the only child of nspawn."""
        if not self._nspawn:
            return None
        pid = self._nspawn.pid
        try:
            children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        except OSError:
            return None
        return int(children[0]) if children else None

    def _words(self, words):
        # The command gets only the capabilities of the machine's PID 1. Otherwise `date -s` in there could
        # set the clock of this computer.
        pid = self.pid()
        mask = int(re.search(r"CapBnd:\s*(\w+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1], 16)
        last = int(pathlib.Path("/proc/sys/kernel/cap_last_cap").read_text())
        caps = ",".join(["-all", *(f"+cap_{i}" for i in range(last + 1) if mask >> i & 1)])
        space = ["nsenter", "-t", str(pid), *"-m -u -i -n -p -C -T -r -w".split(), "--"]
        clean = ["env", "-i", *(f"{k}={v}" for k, v in ENVIRONMENT.items())]
        return ["setpriv", "--bounding-set", caps, "--", *space, *clean, *named.words(words)]

    def run(self, *words, check=False, given=None):
        """Runs a command as root on the machine. The exit status is 255 if the machine is off."""
        if not self.pid():
            return subprocess.CompletedProcess(words, 255, "", "off")
        try:
            done = command(*self._words(words), check=False, input=given)
        except OSError as error:
            return subprocess.CompletedProcess(words, 255, "", str(error))
        if check and done.returncode != 0:
            text = (done.stdout + done.stderr).strip()
            raise AssertionError(f"{self.name}: {' '.join(words)} exits with {done.returncode}: {text}")
        return done

    def start(self, *words):
        """Starts a command on the machine. The caller has to end it."""
        return subprocess.Popen(
            self._words(words), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )

    def show(self, unit, *properties):
        """These properties of a unit, by name."""
        listed = ",".join(properties)
        text = self.run("systemctl", "show", "-p", listed, unit, check=True).stdout
        return dict(line.split("=", 1) for line in text.splitlines() if "=" in line)

    def is_active(self, unit):
        return self.run("systemctl", "is-active", "--quiet", unit).returncode == 0

    def file(self, path):
        """A file on the disk of the machine."""
        return self.root / named.translate(path).lstrip("/")

    def write(self, path, text, mode=0o644):
        """Writes a file to the disk of the machine."""
        file = self.file(path)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(named.translate(text))
        file.chmod(mode)

    def journal(self, *matches):
        """The messages of the matching journal entries, one a line."""
        return self.run("journalctl", "--no-pager", "-o", "cat", *matches).stdout


def at_once(action: Callable[[Machine], object], machines: Iterable[Machine]) -> None:
    """Performs an action on all of these machines in parallel."""
    with ThreadPoolExecutor() as pool:
        list(pool.map(action, machines))


class Lab:
    """A switch and the machines that are connected to it."""

    def __init__(self, count, suite, packages=()):
        need()
        self.prefix = f"electd-lab-{os.getpid()}"
        self.switch = f"{self.prefix}-sw"
        self.directory = pathlib.Path("/var/tmp") / self.prefix
        self.suite = suite
        self.packages = packages
        self.base = None
        self.machines = [Machine(self, i + 1) for i in range(count)]
        self._snapshots: dict[str, dict[Machine, list[pathlib.Path]]] = {"bare": {one: [] for one in self.machines}}

    def __enter__(self):
        self.base = root_file_system(self.suite, self.packages)
        try:
            self.directory.mkdir()
            self._add_switch()
            at_once(Machine.boot, self.machines)
        except OSError as error:
            self.__exit__()
            raise AssertionError(f"no machines here: {error}") from None
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        at_once(Machine.remove, self.machines)
        command("ip", "netns", "del", self.switch, check=False)
        command("rm", "-rf", "--one-file-system", self.directory, check=False)

    def _add_switch(self) -> None:
        command("ip", "netns", "add", self.switch)
        command("ip", "-n", self.switch, "link", "add", "br0", "up", "type", "bridge")

    def save(self, name: str) -> None:
        """Shuts all machines down, and keeps their disks as a snapshot, without the journals."""
        at_once(Machine.shut_down, self.machines)
        for machine in self.machines:
            machine.remove()
            if (machine.directory / "disk").exists():
                layer = (machine.directory / "disk").rename(self.directory / f"{machine.name}-{name}")
                shutil.rmtree(layer / "var/log/journal")
                machine.layers = [layer, *machine.layers]
        self._snapshots[name] = {machine: machine.layers for machine in self.machines}

    def restore(self, name: str) -> None:
        """Cuts the power of all machines, and gives them a new switch and the disks of a snapshot, or "bare" ones."""
        at_once(Machine.erase, self.machines)
        for machine, layers in self._snapshots[name].items():
            machine.layers = layers
        command("ip", "netns", "del", self.switch)
        self._add_switch()
