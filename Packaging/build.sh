#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Runs `swift build`, and makes its products available as SCRATCH/CONFIGURATION, such as .build/debug. Each of Swift's
# build systems puts them somewhere else, so this script asks for the directory, and all other scripts use the link.
#
#   Packaging/build.sh SCRATCH/CONFIGURATION [OPTION OF SWIFT BUILD...]
#
#   BUILD_SYSTEM=swiftbuild    use this build system instead of the toolchain's default
set -eu

swift=$("$(dirname "$0")/swift.sh")
link=$1
shift
set -- --scratch-path "${link%/*}" --configuration "${link##*/}" ${BUILD_SYSTEM:+--build-system "$BUILD_SYSTEM"} "$@"

"$swift" build "$@"
products=$(realpath "$("$swift" build "$@" --show-bin-path)")
[ "$(realpath -m "$link")" = "$products" ] || ln -sfnr "$products" "$link"
