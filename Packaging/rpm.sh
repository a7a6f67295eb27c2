#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Packs what `make build` has built into RPM packages in dist/.
set -eu
cd "$(dirname "$0")/.."

Packaging/need.sh rpm
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

payload=w9.xzdio
[ -z "${FAST_PACKAGES:-}" ] || payload=w1.gzdio
if ! rpmbuild -bb --define "top $PWD" --define "_topdir $work" --define "_binary_payload $payload" \
    Packaging/rpm/electd.spec >"$work/log" 2>&1; then
    tail -30 "$work/log" >&2
    exit 1
fi
mkdir -p dist
cp "$work"/RPMS/*/*.rpm dist/
ls dist/*-"$(Packaging/version.sh)"-*.rpm
