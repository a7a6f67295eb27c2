#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Lists the programs that contain the Swift tests. One build system links a single program, and another one a program
# for each module. We start them directly, because `swift test` would lock and examine the package for every suite.
#
#   Tests/Harness/test-programs.sh DIRECTORY
set -eu

if ! find "$1/" -maxdepth 1 -type f -executable -name '*Tests*' ! -name '*.so' | sort | grep .; then
    echo "test-programs: $1 contains no Swift tests; run 'make test'" >&2
    exit 1
fi
