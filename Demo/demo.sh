#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Shows electd on this machine, without root: three ways to find the leader, a change of members, a failover and a job.
# Each command is printed exactly as it is run, and its result is checked. `electctl sandbox` provides the cluster.
set -euo pipefail

if [ "${1:-}" != --inside ]; then
    bin=$(realpath "${ELECTD_BIN:-$(dirname "$0")/../.build/debug}")
    echo "# Three daemons on this machine play three hosts."
    PATH=$bin:$PATH exec "$bin/electctl" sandbox -- bash "$0" --inside
fi

read -ra daemons <<<"$ELECTD_SANDBOX_PIDS"
# The sandbox has a directory for each host, and removes them all at its end.
cd "$(dirname "$ELECTD_SOCKET")/.."

finish() {
    local status=$?
    kill $(jobs -p) 2>/dev/null || true
    wait
    [ "$status" -eq 0 ] || [ "$status" -eq 130 ] || tail -n 5 db*/*.log >&2
}
trap finish EXIT
trap 'exit 130' INT TERM

fail() { echo "demo: $*" >&2 && exit 1; }
explain() { printf '\n# %s\n' "$*"; }

prompt() { # HOST COMMAND
    echo "$1\$ $2"
    ELECTD_SOCKET=$PWD/$1/electd.sock
}

# Runs a command, which must succeed and print what the pattern describes. Its output stays in $output.
on() { # HOST COMMAND PATTERN
    prompt "$1" "$2"
    output=$(timeout --foreground 60 bash -o pipefail -c "$2" 2>&1 | tr -d '\0') || fail "that command has failed: $output"
    [ -z "$output" ] || echo "$output"
    [[ $output == $3 ]] || fail "that command should have printed '$3'"
}

in_background() { # HOST COMMAND
    prompt "$1" "$2 &"
    $2 >>job.out 2>>"$1/background.log" &
}

eventually() { # COMMAND...
    for _ in $(seq 600); do
        "$@" && return
        sleep 0.05
    done
    fail "'$*' has not succeeded within 30 s"
}

is_up() { # HOST
    electctl members --up --socket "$1/electd.sock" 2>/dev/null | grep -x "$1" >/dev/null
}

# Prints the job's next line. Any other line than the expected one, such as a second start, is a failure.
job_says() { # LINE
    local line
    eventually read -r line <&3
    echo "$line"
    [ "$line" = "$1" ] || fail "the job should have printed '$1'"
}

explain "Who leads? Ask electctl, the socket or the status file, on any host."
on db2 "electctl wait-leader --print name,epoch" "db1 [1-9]*"
epoch=${output#* }
connect="socat -t 5 - UNIX-CONNECT:db2/electd.sock"
# Perl comes with every Debian.
command -v socat >/dev/null ||
    connect="perl -MIO::Socket -0ne '\$s = IO::Socket::UNIX->new(\"db2/electd.sock\"); print \$s \$_; print scalar <\$s>'"
on db2 "printf '{\"method\":\"io.electd.GetLeader\"}\\0' | $connect" "*\"leader\":\"db1\",*\"epoch\":$epoch,*"
on db2 "grep -E '_(LEADER|MEMBERS)=' db2/status.env" $'ELECTD_LEADER=db1\nELECTD_MEMBERS="db1 db2 db3"'

# The port of db1 is sure to be free on another loopback address.
mkdir db4
cat >db4/electd.conf <<EOF
[Cluster]
Key=$PWD/db4/cluster.key
[Node]
Name=db4
Listen=127.0.0.4:$(sed -n 's/^Listen=.*://p' db1/electd.conf)
[Paths]
State=$PWD/db4/state
Runtime=$PWD/db4
EOF

explain "A fourth host joins, and leaves again."
on db1 "electctl token --config db1/electd.conf >token" ""
on db4 "electctl join --config db4/electd.conf <token" "*db4 is prepared*"
in_background db4 "electd --config db4/electd.conf"
eventually is_up db4
on db1 "electctl members --up | xargs" "db1 db2 db3 db4"
on db4 "electctl leave --config db4/electd.conf --yes" "*in no cluster*"
on db1 "electctl members --up | xargs" "db1 db2 db3"

explain "The leader dies. Once its lease of 2 s has expired, another host leads under a higher epoch."
on db1 "kill -KILL ${daemons[0]}" ""
on db2 "electctl wait-leader --after $epoch --print name,epoch" "db[23] *"
read -r leader new_epoch <<<"$output"
[ "$new_epoch" -gt "$epoch" ] || fail "the epoch has not grown"
standby=$(tr 23 32 <<<"$leader")

cat >job.sh <<'EOF'
trap 'echo "the job ends on $ELECTD_LEADER"; exit' TERM
echo "the job starts on $ELECTD_LEADER"
sleep 600 &
wait
EOF
exec 3<job.out

explain "A job runs on the leader alone, and ends before it starts elsewhere."
in_background "$standby" "electctl run --forever -- sh job.sh"
in_background "$leader" "electctl run --forever -- sh job.sh"
job_says "the job starts on $leader"
on "$leader" "electctl transfer --to $standby --quiet" ""
job_says "the job ends on $leader"
job_says "the job starts on $standby"

explain 'To set up real hosts, see "Set up a cluster" in README.md.'
