#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Writes the documentation of ElectClient as web pages, from the modules of `make client-library`.
#
#   Packaging/docs.sh [DIRECTORY]
set -eu
cd "$(dirname "$0")/.."

bin=$(dirname "$(Packaging/swift.sh)")
symbols=$(mktemp -d)
template=$(mktemp -d)
trap 'rm -rf "$symbols" "$template"' EXIT
# docc copies its template together with the owner, which fails for an ordinary user if root owns Swift.
cp -R "$bin/../share/docc/render/." "$template"
export DOCC_HTML_DIR="$template"

"$bin/swift-symbolgraph-extract" -module-name ElectClient -minimum-access-level public \
    -target "$(uname -m)-unknown-linux-gnu" @.build/debug/ElectClient.flags -output-dir "$symbols"
"$bin/docc" convert Sources/API/ElectClient/ElectClient.docc --warnings-as-errors \
    --additional-symbol-graph-dir "$symbols" --output-dir "${1:-dist/docs}"
