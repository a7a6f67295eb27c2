#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Builds one small target for each set of compiler flags in Package.swift with Swift Build. That build system is the
# default from Swift 6.4 on, and it fails on some flags that the older one accepts.
set -euo pipefail
cd "$(dirname "$0")/../.."

Packaging/need.sh jq
swift=$(Packaging/swift.sh)
scratch=.build-swiftbuild
targets=(CLinux Control Paxos PaxosTests)

# Prints one target of each set of flags that none of the chosen targets has.
# shellcheck disable=SC2016 # $ARGS belongs to jq.
uncovered='.targets | group_by([.settings[] | select(.tool != "linker")])[]
    | select(all(.name | IN($ARGS.positional[]) | not)) | .[0].name'
missed=$("$swift" package --scratch-path $scratch dump-package | jq -r "$uncovered" --args "${targets[@]}")
if [ -n "$missed" ]; then
    echo "swift-build: add a small target with the same flags as these to $0: $missed" >&2
    exit 1
fi

for target in "${targets[@]}"; do
    # Swift Build knows a test module only under the name of its product.
    "$swift" build --build-system swiftbuild --scratch-path $scratch --target "${target/%Tests/Tests-product}"
done
