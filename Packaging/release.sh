#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Adds the rest of a release to the packages in dist/: a wheel, a tar file with the programs, the notes of this version,
# and checksums. With KEY=..., gpg signs the checksums with that key.
set -eu
cd "$(dirname "$0")/.."

version=$(Packaging/version.sh)
notes=$(Packaging/notes.sh)
build=$(cd .build/release && pwd -P)
name=electd-$version-linux-$(uname -m)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

.venv/bin/pip wheel --quiet --no-deps --wheel-dir dist Clients/Python
rm -rf Clients/Python/build Clients/Python/*.egg-info

mkdir "$work/$name"
cp "$build/electctl" "$build/electd" "$build/electd-switch" "$build/electsim" \
    HTTP/.build/release/electd-http LICENSE README.md CHANGELOG.md "$work/$name"
strip "$work/$name"/elect*
Packaging/notices.sh >"$work/$name/NOTICE"
cp -R Packaging/systemd "$work/$name"
Packaging/manual.sh man "$work/$name/man"
tar --create --gzip --file "dist/$name.tar.gz" --directory "$work" --sort=name --owner=0 --group=0 \
    --numeric-owner "$name"

printf '%s\n' "$notes" >"dist/NOTES-$version.md"

cd dist
rm -f SHA256SUMS SHA256SUMS.asc
sha256sum -- *"$version"* >SHA256SUMS
if [ -n "${KEY:-}" ]; then
    gpg --local-user "$KEY" --armor --detach-sign SHA256SUMS
else
    echo "release: not signed; run 'gpg --armor --detach-sign dist/SHA256SUMS' to sign it"
fi
cat SHA256SUMS
