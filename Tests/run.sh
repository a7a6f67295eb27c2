#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Runs the tests of `make test` on the debug build, each suite in a process of its own, and ends with their total.
# The suites of Unit compute, and run first. Those of Loopback mostly wait, so more of them run side by side.
#
#   BESIDE=N    how many suites of Loopback run at the same time (default: twice the number of processors)
#   BUILD=DIR   run only the Swift tests, on the debug build in this directory
#   SKIP=REGEX  leave out the Swift tests with such names
set -euo pipefail
cd "$(dirname "$0")/.."
# Most users have this limit of open files, so a test must not rely on the higher one of a CI machine.
ulimit -Sn 1024

tests="${BUILD:-.build}/debug/electdPackageTests.xctest --testing-library swift-testing${SKIP:+ --skip $SKIP}"
reports=${BUILD:-.build}/reports/test
rm -rf "$reports"
mkdir -p "$reports"

# Prints one line for a suite that passes, and its output only after a failure. The command must end with the option
# that names its report.
suite() { # NAME COMMAND...
    local name=$1 began=$SECONDS files
    files=$(mktemp "$reports/${name//\//-}-XXXX" --suffix=.xml)
    files=${files%.xml}
    shift
    if Tests/Harness/known-environment.sh Tests/Harness/reap.py "$@" "$files.xml" >"$files.log" 2>&1 </dev/null; then
        echo "ok   $name, $((SECONDS - began)) s"
    else
        printf 'FAIL %s: %s\n%s\n' "$name" "${*:1:$#-1}" "$(grep -avE ' started\.$| passed after ' "$files.log")"
        # A crash may leave no failure in the report. An empty report counts as one.
        grep -qsE '<(failure|error)' "$files.xml" || : >"$files.xml"
    fi
}
export -f suite
export reports

side_by_side() { xargs -r -L 1 -P "$1" bash -c 'suite "$@"' -; }

swift_suites() { # FOLDER; reads the beginnings of the names of tests
    sort -u | while read -r prefix; do
        echo "$1/$(basename "${prefix%.}") timeout 20m $tests --filter ^${prefix//./[.]} --xunit-output"
    done
}

python_suites() {
    grep -l ^@pytest.mark.case Tests/Loopback/*.py | while read -r file; do
        echo "${file#Tests/} .venv/bin/python -B -m pytest $file --junitxml"
    done
}

names=$($tests --list-tests | grep -Ev "${SKIP:-^$}")
# In one process, a child that a test starts would briefly keep the sockets of all other tests open.
sed '/^ProcessTests/d; s/\..*/./' <<<"$names" | swift_suites Unit | side_by_side "$(nproc)"
{
    [ -n "${BUILD:-}" ] || python_suites
    sed -n '/^ProcessTests/{s|(.*||; s|/[^/]*$|/|; p}' <<<"$names" | swift_suites Loopback
} | side_by_side "${BESIDE:-$((2 * $(nproc)))}"

python3 Tests/Harness/total.py "$reports"/*.xml
