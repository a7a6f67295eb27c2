#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Runs the ranges of ranges.txt, which must pass, demand progress, and fail over about as fast as recorded. Some seeds,
# and one that changes with every commit, must have the same hash in two processes. Then come the saved plans,
# and the canary, whose hosts forget their promises and must be reported.
#
#   seeds.sh --record    runs only the ranges, and writes their figures into ranges.txt
#   seeds.sh --quick     runs the first tenth of each range and the first seed of each plan, and does not judge the figures
set -eu
cd "$(dirname "$0")/../../.."

case "$*" in
    '' | --record | --quick) mode=${1:-check} ;;
    *) echo "usage: $0 [--record | --quick]" >&2; exit 2 ;;
esac

electsim=${ELECTSIM:-.build/release/electsim}
here=Tests/Search/Seeds
fresh=$(git rev-parse --short=7 HEAD 2>/dev/null || echo 1)
fresh=$((0x$fresh + 1000000))

hash_of() { sed -n 's/^hash \([0-9a-f]*\).*/\1/p'; }

status=0
complain() { echo "seeds: $*" >&2; status=1; }

compare() { # WHAT MEASURED RECORDED
    if [ "$3" = - ]; then
        return
    elif [ -z "$2" ]; then
        complain "$1 is missing, because no world had a failover"
    elif [ "$mode" = check ] && awk "BEGIN { exit !($2 >= 1.5 * $3) }"; then
        complain "$1 has grown from $3 to $2 leases; if that is intended, run $here/seeds.sh --record"
    fi
}

table=$(grep '^#' $here/ranges.txt)
while read -r profile seeds excusable old_median old_tail options; do
    case $profile in '' | '#'*) continue ;; esac
    if [ "$mode" = --quick ]; then
        seeds=1..$((${seeds#1..} / 10))
        options=
    fi
    echo "seeds: $seeds of $profile"
    # shellcheck disable=SC2086
    said=$("$electsim" run --seeds "$seeds" --profile "$profile" -j $options) || { echo "$said"; exit 1; }
    echo "$said"
    [ "$mode" != --quick ] || continue
    excused=$(echo "$said" | awk '/^excused:/ { print int(100 * $2 / $4) }')
    [ "$excused" -le "$excusable" ] || complain "$profile: $excused % of the worlds are excused; the limit is $excusable %"
    median=$(echo "$said" | sed -n 's/^failovers:.* median \([0-9.]*\) .*/\1/p')
    tail=$(echo "$said" | sed -n 's/^failovers:.* percentile \([0-9.]*\) .*/\1/p')
    compare "$profile: the median" "$median" "$old_median"
    compare "$profile: the 99th percentile" "$tail" "$old_tail"
    [ "$old_median" != - ] || median=- tail=-
    table=$(printf '%s\n%-9s %-8s %7s %7s %7s%s' "$table" "$profile" "$seeds" "$excusable" "$median" "$tail" "${options:+  $options}")
done <$here/ranges.txt
[ "$status" -eq 0 ] || exit 1

if [ "$mode" = --record ]; then
    echo "$table" >$here/ranges.txt
    exit
fi

repeated=1..200
[ "$mode" != --quick ] || repeated=1..20
for seeds in $repeated "$fresh..$fresh"; do
    echo "seeds: $seeds"
    first=$("$electsim" run --seeds "$seeds") || { echo "$first"; exit 1; }
    echo "$first" | tail -n 3
    second=$("$electsim" run --seeds "$seeds" | hash_of)
    if [ "$(echo "$first" | hash_of)" != "$second" ]; then
        echo "seeds: $seeds differ from one process to the next" >&2
        exit 1
    fi
done

for plan in "$here"/plans/*.plan; do
    seeds=$(sed -n 's/^# seeds: //p' "$plan")
    [ "$mode" != --quick ] || seeds=${seeds%%..*}
    expected=$(sed -n 's/^# breaks: //p' "$plan")
    broken=nothing
    said=$("$electsim" run --seeds "$seeds" --plan "$plan") ||
        broken=$(echo "$said" | sed -n 's/^FAILED seed [0-9]*: \([A-Za-z]*\):.*/\1/p')
    if [ -z "$broken" ] || [ "$broken" != "$expected" ]; then
        echo "$said"
        echo "seeds: $plan should break $expected, but breaks ${broken:-the simulator}" >&2
        exit 1
    fi
    limit=$(sed -n 's/^# outage-ms: //p' "$plan")
    outage=$(echo "$said" | sed -n 's/^longest outage: \([0-9]*\) .*/\1/p')
    if [ -n "$limit" ] && { [ -z "$outage" ] || [ "$outage" -gt "$limit" ]; }; then
        echo "$said"
        echo "seeds: in $plan, the job should be back within $limit ms, without an excuse" >&2
        exit 1
    fi
    echo "seeds: ${plan##*/} breaks $expected, as expected"
done

if "$electsim" run --seeds 1..50 --profile canary >/dev/null 2>&1; then
    echo "seeds: hosts that forget their promises were not reported" >&2
    exit 1
fi
echo "seeds: hosts that forget their promises are reported"
