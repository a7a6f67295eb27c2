#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Packs what `make build` has built into a tar file in dist/.
set -eu
cd "$(dirname "$0")/.."

name=electd-$(Packaging/version.sh)-linux-$(uname -m)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

Packaging/stage.sh "$work/$name"
mkdir -p dist
tar --create --gzip --file "dist/$name.tar.gz" --directory "$work" --sort=name --owner=0 --group=0 \
    --numeric-owner --mode=go=rX "$name"
ls "dist/$name.tar.gz"
