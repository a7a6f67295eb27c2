#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# `make install` and `make uninstall` below a DESTDIR. Tests/Systemd/install_cases.py tests them on machines.
set -euo pipefail
cd "$(dirname "$0")/../../.."

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
fail() { echo "install: $*" >&2 && exit 1; }

# An earlier release had a file that this one has not.
mkdir -p "$root/usr/lib/electd" "$root/etc/electd"
touch "$root/usr/lib/electd/obsolete" "$root/etc/electd/electd.conf"
echo /usr/lib/electd/obsolete >"$root/usr/lib/electd/electd.files"

make --silent install DESTDIR="$root" PARTS="electd electd-dev electsim" >/dev/null
"$root/usr/bin/electctl" --version >/dev/null
[ ! -e "$root/usr/lib/electd/obsolete" ] || fail "an upgrade leaves a file of the earlier release"
for source in man/*.adoc; do
    page=$(basename "$source" .adoc)
    [ "$page" = electd-http.8 ] || [ -s "$root/usr/share/man/man${page##*.}/$page" ] || fail "$page is missing"
done
for guide in UPGRADING.md docs/*; do
    [ -s "$root/usr/share/doc/electd/$guide" ] || fail "$guide is missing"
done

rm "$root/usr/bin/electsim"
make --silent install DESTDIR="$root" >/dev/null
[ -e "$root/usr/bin/electsim" ] || fail "an upgrade leaves out a part that is installed"

make --silent uninstall DESTDIR="$root" >/dev/null
left=$(cd "$root" && find . -name '*elect*' -o -type f | sort | xargs)
[ "$left" = "./etc/electd ./etc/electd/electd.conf" ] || fail "only the configuration should be left: $left"
echo "install: make uninstall removes what make install has installed"
