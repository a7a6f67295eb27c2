#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Runs the Swift tests with the address sanitizer, and those of code with several threads with the thread sanitizer.
# The sanitizers also watch the daemons and commands that these tests start, and those of some Python cases.
set -euo pipefail
cd "$(dirname "$0")/../../.."

known=$(mktemp -d)
trap 'rm -rf "$known"' EXIT

test_with() { # SANITIZER
    Packaging/build.sh ".build-$1/debug" --sanitize="$1" --build-tests
    # Sanitized daemons are so slow that suites side by side would starve each other.
    # The address sanitizer makes the long simulations take about five times as long.
    BESIDE=1 SLOWER=5 BUILD=.build-$1 Tests/run.sh long
    # These cases need no library that was built without the sanitizer.
    ELECTD_PROGRAMS=$PWD/.build-$1/debug Tests/Harness/pytest.sh "sanitized-$1" \
        Tests/Loopback/{disk_copies,disturbances,joining,lost_majority,reloading,restarts,running}.py
}

# XCTest does not free its memory. Swift 6.3 reads one byte too many where `#expect` compares an optional number.
echo 'interceptor_via_fun:*convertToAnyHashable*' >"$known/address"
SKIP='' ASAN_OPTIONS=detect_leaks=0:suppressions=$known/address test_with address

# The sanitizer does not see the lock of a `Mutex`, so it reports the closures that hold one. Their names end like this.
echo 'race:*YTXEfU_' >"$known/thread"
# `SystemRandomNumberGenerator` has no size, so the generators of all threads can have one address. `SGRz` is in the name
# of each function that takes any generator.
echo 'race_top:*SGRz*' >>"$known/thread"
# These modules have one thread.
skipped='PaxosTests|ElectionTests|SessionTests|ScenariosTests|SimulatorTests|ElectsimTests'
SKIP=$skipped TSAN_OPTIONS=suppressions=$known/thread test_with thread
