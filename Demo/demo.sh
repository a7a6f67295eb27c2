#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Three daemons on this machine, without root, elect a leader, which runs a job. The job moves when the leader hands
# over, and when it is killed. All files are in one directory, which is removed at the end.
set -euo pipefail
cd "$(dirname "$0")/.."

bin=${ELECTD_BIN:-$PWD/.build/debug}
work=$(mktemp -d "${TMPDIR:-/tmp}/electd-demo.XXXXXX")
names=(db1 db2 db3)
declare -A pids=()

finish() {
    local status=$?
    trap - EXIT
    for name in "${!pids[@]}"; do kill "${pids[$name]}" 2>/dev/null || true; done
    wait 2>/dev/null || true
    [ "$status" -eq 0 ] || tail -n 5 "$work"/*/journal >&2 2>/dev/null || true
    rm -rf "$work"
    exit "$status"
}
trap finish EXIT
trap 'exit 130' INT TERM

ctl() { # NAME VERB...: electctl on that host's socket
    local name=$1
    shift
    "$bin/electctl" "$@" --socket "$work/$name/run/electd.sock"
}

# Three UDP ports that are free.
in_use() { grep -qi ":$(printf '%04X' "$1") " /proc/net/udp /proc/net/udp6 2>/dev/null; }
ports=()
port=$((20000 + RANDOM % 20000))
while [ "${#ports[@]}" -lt 3 ]; do
    port=$((port + 1))
    in_use "$port" || ports+=("$port")
done

members=()
for i in 0 1 2; do members+=(--member "${names[$i]}=127.0.0.1:${ports[$i]}"); done

echo "demo: three hosts, each with a directory in $work"
for i in 0 1 2; do
    name=${names[$i]} dir=$work/${names[$i]}
    mkdir -p "$dir/run"
    cat >"$dir/electd.conf" <<EOF
[Cluster]
Name=demo
Key=$work/cluster.key
[Node]
Name=$name
Listen=127.0.0.1:${ports[$i]}
Address=127.0.0.1:${ports[$i]}
[Election]
Lease=2s
Heartbeat=200ms
[Paths]
State=$dir/state
Runtime=$dir/run
EOF
    "$bin/electctl" init "${members[@]}" --config "$dir/electd.conf" >/dev/null
done

cat >"$work/the-one-job" <<'EOF'
trap 'echo "job: ends on $ELECTD_LEADER"; exit' TERM
echo "job: starts on $ELECTD_LEADER, epoch $ELECTD_EPOCH"
sleep 600 &
wait
EOF

echo "demo: each host runs 'electd' and 'electctl run -- the-one-job'"
: >"$work/jobs"
for name in "${names[@]}"; do
    "$bin/electd" --config "$work/$name/electd.conf" >>"$work/$name/journal" 2>&1 &
    pids[$name]=$!
    "$bin/electctl" run --socket "$work/$name/run/electd.sock" -- sh "$work/the-one-job" \
        >>"$work/jobs" 2>>"$work/$name/journal" &
    pids[$name-job]=$!
done

# Waits for the next line of the jobs, and prints it. Any other line, such as a second start, is a failure.
seen=0
job() { # TEXT
    local line=
    seen=$((seen + 1))
    for _ in $(seq 2000); do
        line=$(sed -n "${seen}p" "$work/jobs")
        [ -z "$line" ] || break
        sleep 0.01
    done
    echo "    $line"
    [[ $line == "job: $1"* ]] || { echo "demo: the line above should be 'job: $1'" >&2 && exit 1; }
}

first=$(ctl db1 wait-leader --timeout 20s)
job "starts on $first"
echo
echo "demo: electctl status"
ctl "$first" status | sed 's/^./    &/'

echo
echo "demo: electctl transfer"
ctl "$first" transfer --quiet
second=$(ctl "$first" wait-leader --not-self --timeout 20s)
job "ends on $first"
job "starts on $second"

# `electctl run` has ended on the first host, so the third one must be the next leader.
for name in "${names[@]}"; do [ "$name" = "$first" ] || [ "$name" = "$second" ] || third=$name; done
ctl "$first" drain --quiet

echo
echo "demo: kill -KILL the daemon of $second"
began=$(date +%s%N)
# Without the redirection, the shell could report that its child was killed.
{ kill -KILL "${pids[$second]}" && wait "${pids[$second]}"; } 2>/dev/null || true
unset "pids[$second]"
job "ends on $second"
job "starts on $third"
milliseconds=$((($(date +%s%N) - began) / 1000000))

echo
echo "demo: the job moved twice, and never ran on two hosts; the failover took $milliseconds ms with a lease of 2 s"
echo "demo: to set up real hosts, see \"Use it\" in README.md"
