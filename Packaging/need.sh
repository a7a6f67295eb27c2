#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Installs the named Debian packages if any of them is missing. Says so first, and uses sudo if necessary.
# Without apt it only prints the command for dnf.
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

echo "need: installing$missing"
as_root=
if [ "$(id -u)" -ne 0 ]; then
    if ! command -v sudo >/dev/null; then
        echo "need: become root and run: apt-get install$missing" >&2
        exit 1
    fi
    as_root=sudo
fi
# apt fails while another apt runs, as under `make -j`.
exec 9<"$0"
flock 9
# apt may not know the packages yet: then update its lists, and try again.
# shellcheck disable=SC2086
if ! $as_root env DEBIAN_FRONTEND=noninteractive \
    apt-get install -qq -y --no-install-recommends $missing >/dev/null 2>&1
then
    $as_root apt-get update -qq
    $as_root env DEBIAN_FRONTEND=noninteractive \
        apt-get install -qq -y --no-install-recommends $missing >/dev/null
fi
