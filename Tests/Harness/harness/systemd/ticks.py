# SPDX-License-Identifier: Apache-2.0
"""A job that logs the time every 20 ms while it runs, and the check that no two hosts ran it at once.

All machines of the lab share one kernel, and so one CLOCK_BOOTTIME.
"""


LOG = "/var/log/ticks"
PROGRAM = "/usr/local/bin/ticks"
# Perl is on every Debian system. 228 is clock_gettime(2) on x86-64, 113 on arm64, and 7 is
# CLOCK_BOOTTIME. After SIGTERM the job runs for another STOP seconds, like a database that closes its files.
# With LENGTH, it ends by itself after that many seconds.
SCRIPT = r"""
use strict;
my ($name, $until) = ($ARGV[0], undef);
use Config;
my $call = $Config{archname} =~ /^x86_64/ ? 228 : 113;
sub now { my $t = pack('qq', 0, 0); syscall($call, 7, $t); my ($s, $n) = unpack('qq', $t); $s * 1e9 + $n }
$until = now() + $ENV{LENGTH} * 1e9 if $ENV{LENGTH};
$SIG{TERM} = sub { $until //= now() + ($ENV{STOP} // 0) * 1e9 };
open(my $log, '>>', '/var/log/ticks') or die;
my $word = 'begin';
while (!defined $until || now() < $until) {
    syswrite($log, sprintf("%s %s %.0f\n", $word, $name, now()));
    $word = 'runs';
    select(undef, undef, undef, 0.02);
}
syswrite($log, sprintf("ends %s %.0f\n", $name, now()));
"""


def unit(name, install="", more="", stop=0, service=""):
    """The text of a unit for the job, with only the lines that an administrator has to write."""
    text = f"[Unit]\n{more}\n" if more else ""
    text += f"[Service]\nExecStart=/usr/bin/perl {PROGRAM} {name}\n"
    if stop:
        text += f"Environment=STOP={stop}\n"
    text += service
    return text + (f"[Install]\n{install}\n" if install else "")


class Run:
    """One run of the job, from its first logged moment to its last."""

    def __init__(self, host, name, begin):
        self.host, self.name, self.begin, self.end = host, name, begin, begin

    def __repr__(self):
        return f"{self.name} on {self.host} from {self.begin / 1e9:.3f} to {self.end / 1e9:.3f}"


def runs(machines, since=0):
    """All runs that ended after `since`, in the order of their beginnings."""
    found = []
    for machine in machines:
        log = machine.root / LOG.lstrip("/")
        last = {}
        for line in log.read_text().splitlines() if log.exists() else []:
            word, name, at = line.split()
            if word == "begin" or name not in last:
                last[name] = Run(machine.name, name, int(at))
                found.append(last[name])
            last[name].end = int(at)
    return sorted((run for run in found if run.end >= since), key=lambda run: run.begin)


def never_at_once(machines, since=0):
    """Fails if two hosts ran any of the jobs at the same time, and returns the runs."""
    found = runs(machines, since)
    latest = None
    for run in found:
        if latest and run.host != latest.host and run.begin < latest.end:
            span = (min(run.end, latest.end) - run.begin) / 1e6
            raise AssertionError(f"two hosts at once for {span:.0f} ms: {latest}; {run}")
        if not latest or run.end > latest.end:
            latest = run
    return found
