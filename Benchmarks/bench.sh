#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Compares the costs of this build with those of the last release. The state is on a disk, because a sync in memory costs
# nothing. Sockets and status files are in memory, as in /run. If the kernel allows it, the programs get a loopback device
# of their own, so that no other datagrams are counted.
#
#   Benchmarks/bench.sh [--only NAME]
#
#   AGAINST=DIR          compare with the electd and electctl in this directory instead
#   ELECTD_PROGRAMS=DIR  the programs to measure (default .build/release)
#
# Exits with 1 if a figure is worse than the baseline's, and with 2 if a measurement fails.
set -euo pipefail
cd "$(dirname "$0")/.."

[ -n "${AGAINST:-}" ] || package=$(Packaging/old-release.sh)

programs=$(mktemp -d .build/bench.XXXXXX)
disk=$(mktemp -d /var/tmp/electd-bench.XXXXXX)
memory=$disk
group=

finish() {
    local status=$?
    trap - EXIT
    # The program and everything that it has started are one process group.
    [ -z "$group" ] || kill -KILL -- "-$group" 2>/dev/null || true
    wait 2>/dev/null || true
    rm -rf "$programs" "$disk" "$memory"
    exit "$status"
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

if [ "$(stat -f -c %T /dev/shm 2>/dev/null)" = tmpfs ] && [ -w /dev/shm ]; then
    memory=$(mktemp -d /dev/shm/electd-bench.XXXXXX)
fi

# Both builds run from fresh copies, so that neither shares its pages with other processes or has to be read from disk.
mkdir "$programs"/{own,baseline}
cp "${ELECTD_PROGRAMS:-.build/release}"/{electd,electctl} "$programs/own"
if [ -n "${AGAINST:-}" ]; then
    cp "$AGAINST"/{electd,electctl} "$programs/baseline"
else
    dpkg-deb --extract "$package" "$programs/package"
    cp "$programs"/package/usr/{sbin/electd,bin/electctl} "$programs/baseline"
fi
echo "baseline: ${AGAINST:-$package}"

bench=(.build/release/electbench --programs "$programs/own" --baseline "$programs/baseline"
    --disk "$disk" --memory "$memory" "$@")
alone=
if command -v ip >/dev/null; then
    for way in "unshare --net" "unshare --user --map-root-user --net"; do
        if $way ip link set lo up 2>/dev/null; then
            alone="$way"
            break
        fi
    done
fi
# shellcheck disable=SC2016
if [ -n "$alone" ]; then
    bench=($alone sh -c 'ip link set lo up && exec "$@"' sh "${bench[@]}")
else
    echo "bench: cannot make a network namespace, so the datagrams of other programs are counted as well"
fi

set -m
"${bench[@]}" &
group=$!
set +m
status=0
wait "$group" || status=$?
exit "$status"
