# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# How .ci/run and .ci/release run their steps: each with a time limit, and some of them side by side.

export CI=true QUIET_MACHINE=1 ELECTD_WARNINGS_AS_ERRORS=1 FAST_PACKAGES=1

step() { # LIMIT COMMAND...
    local limit=$1 status=0
    shift
    local TIMEFORMAT="== $*: %0R s (%0U s user, %0S s system)"
    echo "== $*"
    # timeout leaves the terminal's process group, so Ctrl-C would not reach it.
    timeout --kill-after=10 "$limit" "$@" &
    trap 'kill $! && wait $! || true' INT TERM
    time wait $! || status=$?
    trap - INT TERM
    [ "$status" -eq 0 ] || { echo "== $*: failed with status $status" && exit "$status"; }
}

# The process of each function that runs in the background.
declare -A running=()

in_background() { # FUNCTION
    setsid Tests/Harness/reap.py bash -euc "$(declare -f); $1" >".build/$1.log" 2>&1 &
    running[$1]=$!
}

# The suites with real daemons mostly wait, so builds and searches use the processor time that these leave. The idle
# policy keeps them from delaying a daemon. Where the kernel schedules each session as a group, theirs must yield too.
use_idle_time() {
    chrt --idle --pid 0 $$
    { echo 19 >/proc/self/autogroup; } 2>/dev/null || true
}

await() { # FUNCTION
    local status=0
    wait "${running[$1]}" || status=$?
    unset "running[$1]"
    cat ".build/$1.log"
    return "$status"
}

stop_background() {
    for name in "${!running[@]}"; do
        echo "== the run has failed above; this is the output of $name so far"
        kill "${running[$name]}" 2>/dev/null || true
        await "$name" || true
    done
}
trap stop_background EXIT
