# SPDX-License-Identifier: Apache-2.0
"""Records what electd-switch and a real systemd tell each other in the cases of outcomes.txt.

`make bus-recordings` runs this program, and ReplayTests.swift replays the result without systemd. The private socket of
systemd has no monitor, so strace copies the bytes, and jeepney decodes them.
"""

import contextlib
import json
import pathlib
import re
import subprocess
import time

from jeepney import HeaderFields, Message, MessageType
from jeepney.low_level import calc_msg_size

from harness.paths import ROOT
from harness.systemd.fleet import fleet
from harness.systemd.outcomes import check_outcome

# One case for each event of each row.
CASES = """
reload notify unset Requires
stop simple always BindsTo
shutdown simple unset Requires
crash forking no Wants
signal simple no Requisite
crash notify unset PartOf
signal simple on-failure Requires
clean-exit oneshot unset Wants
clean-exit forking always Requires
clean-exit notify on-failure BindsTo
dependency-stop simple unset Wants
dependency-stop notify no Requires
dependency-glitch simple on-failure BindsTo
dependency-failure simple unset PartOf
dependency-failure forking always Requires
"""

HEADER = """\
# The traffic between electd-switch and {version}, written by `make bus-recordings`.
#
# Times are seconds since the event, and `Name@TIME` is the property NameTimestampMonotonic. A line names only the
# properties that have changed. Other units, unused properties and messages that only repeat a value are left out.
#
#   gate     the leader's gate opens             unit, service   PropertiesChanged, for that interface
#   connect  electd-switch connects again        get             the reply to Get or GetAll
#   list     the reply to ListUnitsByPatterns    call            a request of electd-switch
"""

TARGET = "electd-leader.target"
UNITS = ("app.service", "db.service", TARGET, "shutdown.target")
RELATIONS = "Wants Requires Requisite BindsTo PartOf".split()
TIMES = "Condition InactiveExit ActiveEnter ActiveExit InactiveEnter ExecMainStart ExecMainExit".split()
VALUES = """LoadState Type Restart RestartUSec ActiveState Job Result NRestarts ExecMainCode ExecMainStatus
    ConditionResult AssertResult""".split()
MESSAGE_START = re.compile(rb"l[\x01-\x04][\x00-\x07]\x01.{12}", re.DOTALL)


def messages(trace):
    """Yields the D-Bus messages in strace's output with their wall-clock times, and skips all other bytes."""
    streams = {}
    for stamp, call, descriptor, rest in re.findall(r"^([\d.]+) (\w+)\((\d+), (.*) = \d+$", trace, re.MULTILINE):
        data = streams.setdefault((call, descriptor), bytearray())
        data += bytes.fromhex("".join(re.findall(r'iov_base="(.*?)"', rest)).replace("\\x", ""))
        while found := MESSAGE_START.search(bytes(data)):
            end = found.start() + calc_msg_size(found[0])
            if len(data) < end:
                break
            yield float(stamp), Message.from_buffer(bytes(data[found.start() : end]))
            del data[:end]


class Transcript:
    """Turns the messages of one case into lines."""

    def __init__(self, origin):
        self.origin = origin
        self.calls = {}
        self.properties = {unit: {} for unit in UNITS}
        self.signals = {}
        self.listing = None

    def changes(self, unit, values):
        """Stores the properties that matter, and returns the words for those that have changed."""
        words = []
        for name, (_, value) in values.items():
            if name in RELATIONS:
                value = sorted(set(value) & set(UNITS))
            elif name == "Job":
                value = value[0]
            if (short := name.removesuffix("TimestampMonotonic")) in TIMES:
                word = f"{short}@{(value - self.origin) / 1e6:.6f}" if value else f"{short}@never"
            elif name in RELATIONS + VALUES:
                word = f"{name}={value if isinstance(value, str) else json.dumps(value, separators=',:')}"
            else:
                continue
            if value or name in self.properties[unit]:
                word = word.replace('"', "")
                if self.properties[unit].get(name) != word:
                    words.append(word)
                self.properties[unit][name] = word
        return words

    def words(self, message):
        """The line for a message, or None if it is left out."""
        header, body = message.header, message.body
        if header.message_type == MessageType.method_call:
            self.calls[header.serial] = message
            member = header.fields[HeaderFields.member]
            return ["call", member, body[0]] if member.endswith("Unit") and body[0] in UNITS else None
        if header.message_type == MessageType.signal:
            return self.signal(header.fields[HeaderFields.member], unit_of(message), body)
        call = self.calls.pop(header.fields[HeaderFields.reply_serial], None)
        return self.reply(call, body) if call and header.message_type == MessageType.method_return else None

    def signal(self, member, unit, body):
        if member == "Reloading":
            return [member]
        if member in ("JobNew", "JobRemoved") and body[2] in UNITS:
            return [member, body[2], str(body[0]), *body[3:]]
        if member != "PropertiesChanged" or unit not in UNITS:
            return None
        interface = body[0].rpartition(".")[2].lower()
        values = [body[1].get(name) for name in VALUES]
        changes = self.changes(unit, body[1])
        is_new = changes or self.signals.get((unit, interface)) != values
        self.signals[unit, interface] = values
        return [interface, unit, *changes] if is_new else None

    def reply(self, call, body):
        member, unit = call.header.fields[HeaderFields.member], unit_of(call)
        if member == "ListJobs":
            return ["connect"]
        if member == "ListUnitsByPatterns":
            rows = sorted(row for row in body[0] if row[0] in UNITS)
            listing = {row[0]: f"{row[3]}/{row[4]}/{row[8]}".rstrip("/") for row in rows}
            before, self.listing = self.listing or {}, listing
            changed = [name for name in UNITS if listing.get(name) != before.get(name)]
            return ["list", *(f"{name}={listing.get(name, 'unloaded')}" for name in changed)]
        if unit not in UNITS:
            return None
        changes = self.changes(unit, body[0] if member == "GetAll" else {call.body[1]: body[0]})
        return ["get", unit, *changes] if changes else None


def unit_of(message):
    escaped = message.header.fields[HeaderFields.path].rpartition("/")[2]
    return re.sub("_(..)", lambda found: chr(int(found[1], 16)), escaped)


def lines_of(trace, gate, origin, wall_origin, duration):
    """The recording ends early if electd-switch stops the job, because the rest is an ordinary hand-over."""
    transcript = Transcript(origin)
    lines = [(min(0, (gate - origin) / 1e6), ["gate"])]
    for stamp, message in messages(trace):
        moment = stamp - wall_origin
        # The signals before the event only belong to the reload that makes electd-switch read the definitions.
        if moment < 0 and message.header.message_type == MessageType.signal:
            continue
        words = transcript.words(message)
        if words == ["call", "StopUnit", TARGET] or moment > duration:
            duration = moment
            break
        if words and (moment >= 0 or len(words) > 1):
            lines.append((moment, words))
    return [f"{moment:7.3f} {' '.join(words)}" for moment, words in [*lines, (duration, ["end"])]]


def switch_process(machine):
    """The process ID of the machine's electd-switch, as this computer sees it."""
    group = f"/proc/{machine.pid()}/root/sys/fs/cgroup/system.slice/electd-switch.service"
    return pathlib.Path(group, "cgroup.procs").read_text().split()[0]


def record(case):
    lines = ["", f"case {case}"]

    @contextlib.contextmanager
    def tracing(leader):
        trace = leader.directory / "trace"
        options = ["-ttt", "-xx", "-s", "1000000", "-e", "trace=sendmsg,recvmsg", "-o", trace]
        with subprocess.Popen(["strace", *options, "-p", switch_process(leader)], stderr=subprocess.PIPE) as strace:
            try:
                assert b"attached" in strace.stderr.readline(), "strace cannot attach to electd-switch"
                leader.run("systemctl", "daemon-reload", check=True)
                time.sleep(1.5)
                gate = int(leader.run("cat", "/run/electd-switch/permitted", check=True).stdout.split()[1])
                origin, wall_origin = time.monotonic_ns() // 1000, time.time()
                yield
                duration = time.time() - wall_origin
            finally:
                strace.terminate()
        lines.extend(lines_of(trace.read_text(), gate, origin, wall_origin, duration))

    fleet.restore()
    check_outcome(tuple(case.split()), tracing)
    print(f"{case}: {len(lines)} lines", flush=True)
    return lines


def main():
    # strace slows electd-switch down.
    fleet.lease = "3s"
    with fleet:
        version = fleet.machines[0].run("systemctl", "--version").stdout.splitlines()[0]
        fleet.take_snapshots()
        lines = [line for case in CASES.strip().splitlines() for line in record(case)]
    file = ROOT / f"Tests/Unit/ElectdSwitchTests/testdata/systemd-{version.split()[1]}.txt"
    file.write_text(HEADER.format(version=version) + "\n".join(lines) + "\n")


if __name__ == "__main__":
    main()
