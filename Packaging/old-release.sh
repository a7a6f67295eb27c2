#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Builds the package of each earlier release from its commit, into dist/old/COMMIT/, unless it is there already.
set -eu
cd "$(dirname "$0")/.."

# The scripts of these releases do not install it.
Packaging/need.sh build-essential
# One tree serves all releases, so that their libraries are built once.
tree=$PWD/.build-old
for release in d1de0b7 d4ef23d 176cabd3 d61960b2; do
    if ls dist/old/$release/electd_*.deb 2>/dev/null; then continue; fi
    [ -d "$tree" ] || git clone --quiet --no-checkout . "$tree"
    git -C "$tree" checkout --quiet --detach $release
    # Since 0.2.0 the packages include the simulator.
    for program in electd electctl electd-switch $(grep -so electsim "$tree/Packaging/debian/rules" | head -1); do
        ELECTD_STATIC=1 "$(Packaging/swift.sh)" build --package-path "$tree" -c release \
            --static-swift-stdlib --product "$program"
    done
    "$tree/Packaging/deb.sh"
    mkdir -p dist/old/$release
    mv "$tree"/dist/electd_*.deb dist/old/$release/
done
rm -rf "$tree"
