#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Builds the package of the previous release from its commit, into dist/old/COMMIT/, unless it is there already, and
# prints its path.
set -eu
cd "$(dirname "$0")/.."

release=$(cat Packaging/previous-release.txt)
tree=$PWD/.build-old

build() { # COMMIT
    if ! git cat-file -e "$1" 2>/dev/null; then
        echo "old-release: commit $1 is missing; use a full clone, or run 'git fetch --unshallow'"
        exit 1
    fi
    [ -d "$tree" ] || git clone --quiet --no-checkout . "$tree"
    git -C "$tree" checkout --quiet --detach "$1"
    # The release's own Makefile knows its programs and compiler flags. The caller's variables must not override them.
    # Only the daemon's package is kept, so any program can stand in for the simulator, which takes minutes to build.
    MAKEFLAGS='' make -C "$tree" --eval='release-electsim: release-electctl; cp /bin/true .build/release/electsim' deb
    mkdir -p "dist/old/$1"
    mv "$tree"/dist/electd_*.deb "dist/old/$1/"
}

ls "dist/old/$release"/electd_*.deb >/dev/null 2>&1 || build "$release" >&2
ls "dist/old/$release"/electd_*.deb
rm -rf "$tree"
