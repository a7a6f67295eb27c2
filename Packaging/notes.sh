#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Prints the notes of this release: the top section of the changelog. Fails if it belongs to another version, or lacks
# the line `Versions:`, which tells users whether they can downgrade.
#
#   Packaging/notes.sh [CHANGELOG]
#
#   DRAFT=1    also accept a top section `## Unreleased`, to rehearse a release
set -eu
here=$(dirname "$0")
changelog=${1:-$here/../CHANGELOG.md}

version=$("$here/version.sh")
top=$(sed -n '/^## /{s/^## //p;q}' "$changelog")
notes=$(awk '/^## / { section++; next } section == 1' "$changelog")
if [ -n "${DRAFT:-}" ] && [ "$top" = Unreleased ]; then
    printf '%s\n' "$notes"
    exit
fi
if [ "$top" != "$version" ]; then
    echo "notes: CHANGELOG.md begins with '$top', but this is version $version; add a section '## $version'" >&2
    exit 1
fi
if ! printf '%s\n' "$notes" | grep -q '^Versions: '; then
    echo "notes: the section '## $version' of CHANGELOG.md needs a line such as 'Versions: protocol 1, record 1.'" >&2
    exit 1
fi
printf '%s\n' "$notes"
