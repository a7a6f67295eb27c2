#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Tests every target with generated input, for TIME seconds in all, or with RUNS inputs each. The same SEED
# gives the same inputs. TARGETS selects targets. QUICK=1 builds without optimisation, and uses the libraries that
# `make test` has built: the build takes a quarter of the time, and each input five times as long.
set -euo pipefail
cd "$(dirname "$0")/../../.."

swift=$(Packaging/swift.sh)
build=(build --product electfuzz)
[ -n "${QUICK:-}" ] || build+=(-c release --scratch-path .build-fuzz)
export ELECTD_FUZZ=1 SWIFT_BACKTRACE=enable=no
# A quarter faster. Without these options, a repeated input also shows where its memory was allocated.
export ASAN_OPTIONS=malloc_context_size=0:quarantine_size_mb=8:detect_stack_use_after_return=0
"$swift" "${build[@]}"
program=$("$swift" "${build[@]}" --show-bin-path)/electfuzz

targets=${TARGETS:-$("$program" --list)}
limit=-max_total_time=$((${TIME:-60} / $(wc -w <<<"$targets") + 1))
[ -z "${RUNS:-}" ] || limit=-runs=$RUNS
status=0
for target in $targets; do
    corpus=.build-fuzz/corpus/$target
    broken=.build-fuzz/broken/$target
    mkdir -p "$corpus" "$broken"
    "$program" --target="$target" --examples="$corpus"
    if "$program" --target="$target" "$limit" -seed="${SEED:-1}" -artifact_prefix="$broken/" \
        -timeout=10 -rss_limit_mb=2048 -print_final_stats=1 "$corpus" >"$broken/log" 2>&1; then
        awk -v target="$target" '/DONE/ { edges = $4 } /number_of_executed_units/ { runs = $2 }
            /average_exec/ { speed = $2 }
            END { printf "%-14s %10d inputs, %6d a second, %5d edges\n", target, runs, speed, edges }' \
            "$broken/log"
    else
        status=1
        echo "$target is broken:"
        grep -aE 'Fatal error|ERROR:|SUMMARY:' "$broken/log" | cut -c1-500
        input=$(sed -n 's/.*Test unit written to //p' "$broken/log")
        echo "To repeat it: SWIFT_BACKTRACE=enable=no $program --target=$target ${input:-# see $broken/log}"
    fi
done
exit "$status"
