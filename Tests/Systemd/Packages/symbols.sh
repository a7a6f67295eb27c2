#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# The programs of `make build` must start with the libraries of RHEL 9: no symbol may have a later version.
set -euo pipefail
cd "$(dirname "$0")/../../.."

later() { [ "$(printf '%s\n' "$1" "$2" | sort -V | tail -n 1)" != "$2" ]; } # THIS THAN

# The headers of glibc 2.38 rename functions such as strtoul.
if later "$(getconf GNU_LIBC_VERSION)" "glibc 2.37"; then
    echo "skip symbols: programs that are built here need a newer glibc; build releases on Debian 12"
    [ -z "${CI:-}" ] || exit 1
    exit 0
fi

status=0
for program in electd electctl electsim; do
    needed=$(readelf --version-info ".build/release/$program" | sed -n 's/.*Name: \([^ ]*\).*/\1/p')
    for limit in GLIBC_2.34 GLIBCXX_3.4.29 CXXABI_1.3.13 LIBSYSTEMD_247; do
        highest=$(sed -n "/^${limit%_*}_[0-9]/p" <<<"$needed" | sort -V | tail -n 1)
        later "$highest" "$limit" || continue
        echo "$program needs $highest, and the limit is $limit:"
        nm --dynamic ".build/release/$program" | grep -F "@$highest" || true
        status=1
    done
done
[ "$status" -ne 0 ] || echo "symbols: the programs run with glibc 2.34"
exit "$status"
