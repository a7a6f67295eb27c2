#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Converts man/*.adoc into manual pages, or them and docs/*.adoc into web pages. A warning is a failure.
#
#   Packaging/manual.sh man|html DIRECTORY
set -eu

top=$(cd "$(dirname "$0")/.." && pwd)
"$top/Packaging/need.sh" asciidoctor
mkdir -p "$2"
# With a file as its output, asciidoctor would write one more page for each further name in NAME.
if [ "$1" = man ]; then
    for source in "$top"/man/*.adoc; do
        asciidoctor --failure-level=WARN -b manpage -r "$top/Packaging/manual.rb" \
            -a mansource=electd -a manmanual=electd -o - "$source" >"$2/$(basename "$source" .adoc)"
    done
else
    # The pages link to each other by relative paths, so both directories keep their names.
    for directory in man docs; do
        asciidoctor --failure-level=WARN -a webfonts! -a nofooter -D "$2/$directory" "$top/$directory"/*.adoc
    done
fi
