#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Runs the tests of `make test` on the debug build, each suite in a process of its own, and ends with their total.
# The suites that compute run first. Those of Loopback and of electctl mostly wait, so more of them run side by side.
#
#   Tests/run.sh         the quick suite
#   Tests/run.sh slow    the slow cases of Loopback, and the Swift tests whose names end in _slow
#   Tests/run.sh long    both, the long tests, and every row of the large tables
#
#   BESIDE=N    how many suites of Loopback run at the same time (default: three for each processor)
#   BUILD=DIR   run only the Swift tests, on the debug build in this directory
#   SLOWER=N    allow each suite of Swift tests N times its usual 20 minutes
#   SKIP=REGEX  leave out the Swift tests with such names
set -euo pipefail
cd "$(dirname "$0")/.."
# Most users have this limit of open files, so a test must not rely on the higher one of a CI machine.
ulimit -Sn 1024

# The programs of the tests use the same Python as pytest.
PATH=$PWD/.venv/bin:$PATH
# Otherwise each suite would look for Swift again.
ELECTD_SWIFT=$(Packaging/swift.sh 2>/dev/null) || true
export ELECTD_SWIFT

markers=()
total=(python3 Tests/Harness/total.py)
case "$*" in
'') export ELECTD_LONG=0 && total+=(--quick) ;;
slow) export ELECTD_LONG=1 && markers=(-m slow) ;;
long) export ELECTD_LONG=1 ;;
*) echo "usage: Tests/run.sh [slow | long]" >&2 && exit 2 ;;
esac
reports=${BUILD:-.build}/reports/${1:-test}
rm -rf "$reports"
mkdir -p "$reports"

# Prints one line for a suite that passes, and its output only after a failure. The command must end with the option
# that names its report.
suite() { # NAME COMMAND...
    local name=$1 files TIMEFORMAT='%0R s (%1U s user, %1S s system)'
    files=$(mktemp "$reports/${name//\//-}-XXXX" --suffix=.xml)
    files=${files%.xml}
    shift
    local command=(Tests/Harness/known-environment.sh Tests/Harness/reap.py "$@" "$files.xml")
    if { time "${command[@]}" >"$files.log" 2>&1 </dev/null; } 2>"$files.time"; then
        echo "ok   $name, $(<"$files.time")"
    else
        printf 'FAIL %s: %s\n%s\n' "$name" "${*:1:$#-1}" "$(grep -avE ' started\.$| passed after ' "$files.log")"
        # A crash may leave no failure in the report. An empty report counts as one.
        grep -qsE '<(failure|error)' "$files.xml" || : >"$files.xml"
    fi
}
export -f suite
export reports

side_by_side() { xargs -r -L 1 -P "$1" bash -c 'suite "$@"' -; }

# Prints the name of each Swift test, and the program that contains it.
swift_tests() {
    Tests/Harness/test-programs.sh "${BUILD:-.build}/debug" | while read -r program; do
        "$program" --testing-library swift-testing --list-tests | sed "s|\$| $program|"
    done
}

swift_suites() { # FOLDER; reads the beginnings of the names of tests, each with its program
    sort -u | while read -r prefix program; do
        echo "$1/$(basename "${prefix%.}" '[(]') timeout $((20 * ${SLOWER:-1}))m $program --testing-library swift-testing" \
            "--filter ^${prefix//./[.]} ${SKIP:+--skip $SKIP} --xunit-output"
    done
}

python_suites() {
    if [ ! -e .venv/ready ]; then
        local reason="NO PYTHON CASE HAS RUN, because 'make .venv/ready' needs python3-venv and a network for pip"
        echo "<testsuite><testcase classname='Loopback/*' name='py'><skipped>$reason</skipped></testcase></testsuite>" \
            >"$reports/without-pytest.xml"
        return
    fi
    # A suite without a result counts as failed, so list only the files in which a case is selected.
    local cases pytest=(.venv/bin/python -m pytest "${markers[@]}")
    cases=$(Tests/Harness/known-environment.sh "${pytest[@]}" --collect-only --verbosity=-2) ||
        { echo "$cases" >&2 && exit 1; }
    grep -oP '^Tests/Loopback/\S+\.py(?=: )' <<<"$cases" | while read -r file; do
        echo "${file#Tests/} ${pytest[*]} $file --junitxml"
    done
}

tests=$(swift_tests | grep -Ev "${SKIP:-^$}")
if [ "$*" = slow ]; then
    # Swift Testing cannot select tests by a trait, so the names tell. Each of these tests is a suite of its own.
    parts=$(grep -F '_slow(' <<<"$tests" | sed 's/([^ ]*/[(]/')
else
    # Each module is a suite, except that ProcessTests is split into its own suites.
    parts=$(sed '/^ProcessTests/s|/[^/ ]* |/ |; t; s/\.[^ ]*/./' <<<"$tests")
fi
sed -E '/^(Process|Electctl)Tests/d' <<<"$parts" | swift_suites Unit | side_by_side "$(nproc)"
{
    sed -n '/^ElectctlTests/p' <<<"$parts" | swift_suites Unit
    [ -n "${BUILD:-}" ] || python_suites
    sed -n '/^ProcessTests/p' <<<"$parts" | swift_suites Loopback
} | side_by_side "${BESIDE:-$((3 * $(nproc)))}"

"${total[@]}" "$reports"/*.xml
