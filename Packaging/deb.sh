#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Packs what `make build` has built into Debian packages in dist/.
#
#   Packaging/deb.sh [VERSION]     another version is for tests of upgrades
set -eu
cd "$(dirname "$0")/.."

Packaging/need.sh build-essential debhelper dh-python
if ! command -v dpkg-buildpackage >/dev/null; then
    echo "deb: cannot pack without dpkg-buildpackage; the programs are in .build/release" >&2
    exit 1
fi
top=$PWD
version=${1:-$(Packaging/version.sh)}
work=$top/.build/deb/electd-$version
trap 'rm -rf "$top/.build/deb"' EXIT

rm -rf "$top/.build/deb"
mkdir -p "$work" dist
cp -RL Packaging/debian "$work/debian"
ln -s "$top/Clients" "$work/"
Packaging/stage.sh "$work/stage"
[ -x HTTP/.build/release/electd-http ] || export DEB_BUILD_PROFILES=pkg.electd.nohttp
cat >"$work/debian/changelog" <<END
electd ($version) unstable; urgency=medium

  * Release $version. CHANGELOG.md lists the changes.

 -- $(sed -n 's/^Maintainer: //p' Packaging/debian/control)  $(git log -1 --format=%cD 2>/dev/null || date -R)
END
(
    cd "$work"
    LC_ALL=C.UTF-8 dpkg-buildpackage --build=binary --no-sign >../log 2>&1
) || {
    tail -30 "$top/.build/deb/log" >&2
    exit 1
}
rm -f dist/*elect*_"$version"_*.deb
cp .build/deb/*.deb dist/
ls dist/*elect*_"$version"_*.deb
[ -x HTTP/.build/release/electd-http ] || echo "deb: electd-http is left out; run 'make http deb' to get it"
