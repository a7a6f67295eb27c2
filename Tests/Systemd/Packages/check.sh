#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Checks the packages of `make deb` with lintian, their size, and that each program comes with the notices of its libraries.
set -euo pipefail
cd "$(dirname "$0")/../../.."

Packaging/need.sh lintian
version=$(Packaging/version.sh)
lintian --pedantic --fail-on error,warning,info --allow-root dist/*_"$version"_*.deb

notices() { # PACKAGE PATTERN...
    local package=$1 notice text
    shift
    notice=$(dpkg-deb --fsys-tarfile dist/"${package}_$version"_*.deb |
        tar -xO "./usr/share/doc/$package/NOTICE.gz" | gunzip)
    for text in "$@"; do
        [[ $notice =~ $text ]] || { echo "the notices of $package lack '$text'" >&2 && exit 1; }
    done
}

versions=({Swift,swift-argument-parser,swift-system,swift-crypto,glibc,'libstdc\+\+'}' [0-9]+\.[0-9]' {BoringSSL,XKCP}' [0-9a-f]{7}')
notices electd "The SwiftCrypto Project" "The BoringSSL Authors" "GNU C Library" "${versions[@]}"
notices electsim "The SwiftCrypto Project" "GNU C Library" "${versions[@]}"
[ ! -x HTTP/.build/release/electd-http ] || notices electd-http "MIT License" {swift-nio,llhttp}' [0-9]+\.[0-9]'

# The fastest level of xz leaves a third of the installed size, and a release should have a fifth.
package=$(echo dist/electd_"$version"_*.deb)
if [ -z "${FAST_PACKAGES:-}" ] && (($(stat -c %s "$package") > $(dpkg-deb --field "$package" Installed-Size) * 1024 / 4)); then
    echo "$package is not compressed as a release should be" >&2 && exit 1
fi
echo "packages: lintian finds nothing, and the notices are there"
