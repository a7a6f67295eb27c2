#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Builds the packages and the tar file of the previous release from its commit, into dist/old/COMMIT/, unless they are
# there already, and prints the path of the Debian package.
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
    # Only the daemon's packages are used, so any program can stand in for the simulator, which takes minutes to build.
    MAKEFLAGS='' make -C "$tree" --eval='release-electsim: release-electctl; cp /bin/true .build/release/electsim' \
        deb rpm tar
    mkdir -p "dist/old/$1"
    mv "$tree"/dist/electd_*.deb "$tree"/dist/electd-[0-9]*.rpm "$tree"/dist/electd-*.tar.gz "dist/old/$1/"
}

ls "dist/old/$release"/electd-*.tar.gz >/dev/null 2>&1 || build "$release" >&2
ls "dist/old/$release"/electd_*.deb
rm -rf "$tree"
