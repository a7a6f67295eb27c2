#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Prints the version of this release.
sed -n 's/.*let version = "\(.*\)"/\1/p' "$(dirname "$0")/../Sources/API/Control/Release.swift"
