#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Adds the rest of a release to the packages in dist/: a wheel, the notes of this version, and checksums.
# With KEY=..., gpg signs the checksums with that key.
set -eu
cd "$(dirname "$0")/.."

version=$(Packaging/version.sh)
notes=$(Packaging/notes.sh)

.venv/bin/pip wheel --quiet --no-deps --wheel-dir dist Clients/Python
rm -rf Clients/Python/build Clients/Python/*.egg-info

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
