#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Prints the compiler options with which a tool can import the ElectClient of the debug build, one on each line.
# Its paths are relative to the top of the source tree.
set -eu
cd "$(dirname "$0")/.."

module=$(find .build/debug/ -name ElectClient.swiftmodule -print -quit)
if [ -z "$module" ]; then
    echo "import-flags: ElectClient is not built; run 'make test'" >&2
    exit 1
fi
printf -- '-I%s\n' "$(dirname "$module")" Sources/Platform/CLinux/include .build/checkouts/swift-system/Sources/CSystem/include
