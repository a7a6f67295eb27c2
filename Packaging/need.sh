#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Installs the named Debian packages if any of them is missing. Says so first, and uses sudo if necessary.
# If it cannot, it only prints the command for apt or dnf, because the caller may well succeed without them.
#
#   Packaging/need.sh PACKAGE...
set -eu

if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
    names=
    for package in "$@"; do
        renamed=$(sed -n "s/^$package  *//p" "$(dirname "$0")/dnf-names.txt")
        names="$names ${renamed:-$package}"
    done
    echo "need: there is no apt here, so nothing is installed. On Fedora or RHEL, run: sudo dnf install$names" >&2
    exit 0
fi

# A renamed package provides its old name: libcurl4t64 provides libcurl4.
installed=$(dpkg-query -W -f '${db:Status-Status} ${Package} ${Provides}\n' |
    sed -n 's/^installed //p' | tr ',\n' '  ')
missing=
for package in "$@"; do
    case " $installed " in
    *" $package "*) ;;
    *) missing="$missing $package" ;;
    esac
done
[ -n "$missing" ] || exit 0

as_root=
[ "$(id -u)" -eq 0 ] || as_root=sudo

apt_install() { # PACKAGE...
    $as_root env DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends "$@" >/dev/null
}

failed=$missing
# This asks for the password at most once, and fails for a user without sudo.
if $as_root ${as_root:+-p "need: to install$missing, enter the password of %p: "} true 2>/dev/null; then
    echo "need: installing$missing"
    # apt fails while another apt runs, as under `make -j`.
    exec 9<"$0"
    flock 9
    # shellcheck disable=SC2086
    apt_install $missing 2>/dev/null && exit
    # apt may not know the packages yet, and one that it cannot get must not hold up the others.
    $as_root apt-get update -qq || true
    failed=
    for package in $missing; do apt_install "$package" || failed="$failed $package"; done
fi
[ -z "$failed" ] || echo "need: warning: some packages are missing; if a step fails, run as root: apt-get install$failed" >&2
