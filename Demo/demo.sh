#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Three daemons on this machine, without root, elect a leader, which runs a job. The job moves when the leader hands
# over, and when it is killed. `electctl sandbox` provides the cluster.
set -euo pipefail
cd "$(dirname "$0")/.."

bin=${ELECTD_BIN:-$PWD/.build/debug}
[ "${1:-}" = --inside ] || exec "$bin/electctl" sandbox -- env ELECTD_BIN="$bin" Demo/demo.sh --inside

read -ra names <<<"$ELECTD_SANDBOX_HOSTS"
read -ra sockets <<<"$ELECTD_SANDBOX_SOCKETS"
read -ra daemons <<<"$ELECTD_SANDBOX_PIDS"
work=$(mktemp -d "${TMPDIR:-/tmp}/electd-demo.XXXXXX")
runners=()

finish() {
    local status=$?
    trap - EXIT
    kill "${runners[@]}" 2>/dev/null || true
    wait 2>/dev/null || true
    [ "$status" -eq 0 ] || tail -n 5 "$work"/*.log "${sockets[@]/%.sock/.log}" >&2 || true
    rm -rf "$work"
    exit "$status"
}
trap finish EXIT
trap 'exit 130' INT TERM

cat >"$work/the-one-job" <<'EOF'
trap 'echo "job: ends on $ELECTD_LEADER"; exit' TERM
echo "job: starts on $ELECTD_LEADER, epoch $ELECTD_EPOCH"
sleep 600 &
wait
EOF

echo
echo "demo: each host runs 'electd' and 'electctl run --forever -- the-one-job'"
: >"$work/jobs"
for index in "${!names[@]}"; do
    "$bin/electctl" run --forever --socket "${sockets[$index]}" -- sh "$work/the-one-job" \
        >>"$work/jobs" 2>"$work/${names[$index]}.log" &
    runners+=($!)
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

job "starts on db1"
echo
echo "demo: electctl status"
"$bin/electctl" status | sed 's/^./    &/'

echo
echo "demo: electctl transfer --to db2"
"$bin/electctl" transfer --to db2 --quiet
job "ends on db1"
job "starts on db2"

echo
echo "demo: kill -KILL the daemon of db2"
began=$(date +%s%N)
kill -KILL "${daemons[1]}"
job "ends on db2"
job "starts on"
milliseconds=$((($(date +%s%N) - began) / 1000000))

echo
echo "demo: the job moved twice, and never ran on two hosts; the failover took $milliseconds ms with a lease of 2 s"
echo "demo: to set up real hosts, see \"Use it\" in README.md"
