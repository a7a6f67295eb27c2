#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Packs what `make build` has built into Debian packages in dist/, and checks them with lintian.
#
#   Packaging/deb.sh [VERSION]     another version is for tests of upgrades
set -eu
cd "$(dirname "$0")/.."

Packaging/need.sh debhelper dh-python dpkg-dev lintian make
top=$PWD
version=${1:-$(Packaging/version.sh)}
build=$(cd .build/release && pwd -P)
work=$top/.build/deb/electd-$version
trap 'rm -rf "$top/.build/deb"' EXIT

rm -rf "$top/.build/deb"
mkdir -p "$work" dist
cp -RL Packaging/debian "$work/debian"
# The directories in debian/*.install.
ln -s "$top/Clients" "$top/HTTP" "$top/Packaging" "$top/man" "$work/"
# Without the program of `make http`, the package electd-http is left out.
[ -x HTTP/.build/release/electd-http ] || export DEB_BUILD_PROFILES=pkg.electd.nohttp
cat >"$work/debian/changelog" <<END
electd ($version) unstable; urgency=medium

  * Release $version. CHANGELOG.md lists the changes.

 -- $(sed -n 's/^Maintainer: //p' Packaging/debian/control)  $(git log -1 --format=%cD 2>/dev/null || date -R)
END
(
    cd "$work"
    TOP=$top BUILD=$build VERSION=$version LC_ALL=C.UTF-8 \
        dpkg-buildpackage --build=binary --no-sign >../log 2>&1
) || {
    tail -30 "$top/.build/deb/log" >&2
    exit 1
}
lintian --pedantic --fail-on error,warning,info --allow-root .build/deb/*.changes
rm -f dist/*electd*_"$version"_*.deb
cp .build/deb/*.deb dist/
ls dist/*electd*_"$version"_*.deb
