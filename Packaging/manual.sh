#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Converts man/*.adoc into manual pages or web pages. A warning is a failure.
#
#   Packaging/manual.sh man|html DIRECTORY
set -eu

top=$(cd "$(dirname "$0")/.." && pwd)
"$top/Packaging/need.sh" asciidoctor
mkdir -p "$2"
for source in "$top"/man/*.adoc; do
    page=$2/$(basename "$source" .adoc)
    # With a file as its output, asciidoctor would write one more page for each further name in NAME.
    if [ "$1" = man ]; then
        asciidoctor --failure-level=WARN -b manpage -r "$top/Packaging/manual.rb" \
            -a mansource=electd -a manmanual=electd -o - "$source" >"$page"
    else
        asciidoctor --failure-level=WARN -a webfonts! -a nofooter -o - "$source" >"$page.html"
    fi
done
