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
documents=$root/usr/share/doc/electd
for guide in README.md UPGRADING.md docs/*; do
    [ -s "$documents/${guide/%adoc/html}" ] || fail "$guide is missing"
done
# Each link between the installed documents, and each path that a manual page names, leads to an installed file.
{
    grep -roE '(<a href="|\]\()[^":#)]+["#)]' "$documents" | sed -E 's/[^/]*:(<a href="|\]\()//; s/.$//'
    cat "$root"/usr/share/man/*/* | sed 's/\\-/-/g' | grep -oE '/usr/share/doc/electd/[A-Za-z/.-]*' | sed "s,^,$root,"
} | sort -u | while read -r target; do
    [ -e "$target" ] || fail "a document refers to ${target#"$root"}, which is not installed"
done

rm "$root/usr/bin/electsim"
make --silent install DESTDIR="$root" >/dev/null
[ -e "$root/usr/bin/electsim" ] || fail "an upgrade leaves out a part that is installed"

make --silent uninstall DESTDIR="$root" >/dev/null
left=$(cd "$root" && find . -name '*elect*' -o -type f | sort | xargs)
[ "$left" = "./etc/electd ./etc/electd/electd.conf" ] || fail "only the configuration should be left: $left"
echo "install: make uninstall removes what make install has installed"
