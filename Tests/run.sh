#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Runs the tests of `make test` on the debug build. The tests of modules compute, and run first. The tests of
# processes mostly wait, so their suites run side by side, each in a process of its own.
#
#   BESIDE=N    how many of these suites run at the same time (default: twice the number of processors)
#   BUILD=DIR   run only the Swift tests, on the debug build in this directory
#   SKIP=REGEX  leave out the Swift tests with such names
set -euo pipefail
cd "$(dirname "$0")/.."

tests="${BUILD:-.build}/debug/electdPackageTests.xctest --testing-library swift-testing${SKIP:+ --skip $SKIP}"
logs=$(mktemp -d)
trap 'rm -rf "$logs"' EXIT

# Prints the last line of a suite that passes, and everything else only after a failure.
suite() { # NAME COMMAND...
    local name=$1 log=$logs/${1//\//-} began=$SECONDS
    shift
    if Tests/Harness/known-environment.sh Tests/Harness/reap.py "$@" >"$log" 2>&1 </dev/null; then
        printf '%s, %s s\n%s\n' "$name" $((SECONDS - began)) "$(sed -n '/^skip /{p;d};$p' "$log")"
    else
        echo "$name" >>"$logs/failed"
        printf '%s FAILED: %s\n%s\n' "$name" "$*" "$(grep -avE ' started\.$| passed after ' "$log")"
    fi
}
export -f suite
export logs

side_by_side() { xargs -r -L 1 -P "$1" bash -c 'suite "$@"' -; }

python_suites() {
    for file in Tests/Loopback/*.py; do
        if grep -q __main__ "$file"; then echo "${file#Tests/} .venv/bin/python -B $file"; fi
    done
}

names=$($tests --list-tests | grep -Ev "${SKIP:-^$}")
# In one process, a child that a test starts would briefly keep the sockets of all other tests open.
sed '/^ProcessTests/d; s/\..*//' <<<"$names" | sort -u | sed "s#.*#& $tests --filter ^&[.]#" | side_by_side "$(nproc)"
{
    [ -n "${BUILD:-}" ] || python_suites
    sed -n '/^ProcessTests/{s|(.*||; s|/[^/]*$|/|; p}' <<<"$names" | sort -u | sed "s#.*#& $tests --filter ^&#"
} | side_by_side "${BESIDE:-$((2 * $(nproc)))}"

if [ -e "$logs/failed" ]; then
    echo "These suites have failed: $(xargs <"$logs/failed")"
    exit 1
fi
