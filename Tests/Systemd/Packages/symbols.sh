#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Every program that a release contains must start on RHEL 9: it may need only the libraries that the manual names, and
# no symbol of a later version.
set -euo pipefail
cd "$(dirname "$0")/../../.."

later() { [ "$(printf '%s\n' "$1" "$2" | sort -V | tail -n 1)" != "$2" ]; } # THIS THAN

# The headers of glibc 2.38 rename functions such as strtoul.
if later "$(getconf GNU_LIBC_VERSION)" "glibc 2.37"; then
    echo "skip symbols: programs that are built here need a newer glibc; build releases on Debian 12"
    [ -z "${CI:-}" ] || exit 1
    exit 0
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
Packaging/stage.sh "$work/stage"

status=0
programs=()
while read -r file; do
    readelf --file-header "$file" >/dev/null 2>&1 || continue
    program=${file##*/}
    programs+=("$program")
    for library in $(readelf --dynamic "$file" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'); do
        case ${library%%.so*} in
        ld-linux* | libc | libm | libgcc_s | libstdc++ | libsystemd) ;;
        *) echo "$program needs $library, which the manual does not require" && status=1 ;;
        esac
    done
    needed=$(readelf --version-info "$file" | sed -n 's/.*Name: \([^ ]*\).*/\1/p')
    for limit in GLIBC_2.34 GCC_11.0 GLIBCXX_3.4.29 CXXABI_1.3.13 LIBSYSTEMD_247; do
        highest=$(sed -n "/^${limit%_*}_[0-9]/p" <<<"$needed" | sort -V | tail -n 1)
        later "$highest" "$limit" || continue
        echo "$program needs $highest, and the limit is $limit:"
        nm --dynamic "$file" | grep -F "@$highest" || true
        status=1
    done
done < <(find "$work/stage" -type f -executable | sort)
[ ${#programs[@]} -gt 0 ] || { echo "symbols: the stage has no programs" && exit 1; }
[ "$status" -ne 0 ] || echo "symbols: glibc 2.34 and the libraries of GCC 11 are enough for ${programs[*]}"
exit "$status"
