#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Runs seeds 1 to 2000, which must pass and reach each rare situation. Some seeds, and one that changes with every
# commit, must have the same hash in two processes. Then the canary, whose hosts forget their promises, must fail.
set -eu
cd "$(dirname "$0")/../../.."

electsim=.build/release/electsim
fresh=$(git rev-parse --short=7 HEAD 2>/dev/null || echo 1)
fresh=$((0x$fresh + 1000000))

hash_of() { sed -n 's/^hash \([0-9a-f]*\).*/\1/p'; }

"$electsim" run --seeds 1..2000 -j --situations

for seeds in 1..200 "$fresh..$fresh"; do
    echo "seeds: $seeds"
    first=$("$electsim" run --seeds "$seeds") || { echo "$first"; exit 1; }
    echo "$first" | tail -n 3
    second=$("$electsim" run --seeds "$seeds" | hash_of)
    if [ "$(echo "$first" | hash_of)" != "$second" ]; then
        echo "seeds: $seeds differ from one process to the next" >&2
        exit 1
    fi
done

echo "seeds: 1..300 with changing readiness"
"$electsim" run --seeds 1..300 --profile ready

echo "seeds: 1..200 with the faults of jobs"
"$electsim" run --seeds 1..200 -j --profile jobs

echo "seeds: 1..30 with narrow links"
"$electsim" run --seeds 1..30 -j --profile narrow

echo "seeds: 1..200 with hosts that come and go"
"$electsim" run --seeds 1..200 -j --profile passing

while read -r seed profile nodes what; do
    case $seed in '' | '#'*) continue ;; esac
    [ "$nodes" = - ] && nodes= || nodes="--nodes $nodes"
    # shellcheck disable=SC2086
    "$electsim" run --seeds "$seed" --profile "$profile" $nodes || { echo "seeds: this error is back: $what" >&2; exit 1; }
done <Tests/Search/Seeds/seeds.txt

if "$electsim" run --seeds 1..50 --profile canary >/dev/null 2>&1; then
    echo "seeds: hosts that forget their promises were not reported" >&2
    exit 1
fi
echo "seeds: hosts that forget their promises are reported"
