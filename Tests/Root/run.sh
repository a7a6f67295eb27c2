#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# The tests that need root or a special machine: full and failing disks, cut networks, users without
# permission. A case is skipped with the reason if it lacks root, or an optional feature of the kernel.
#
#   Tests/Root/run.sh [-k NAME] [-m MARKER] [OPTION OF PYTEST...]
set -euo pipefail
cd "$(dirname "$0")/../.."

if [ "$(id -u)" -eq 0 ]; then
    Packaging/need.sh python3 iproute2 nftables e2fsprogs btrfs-progs strace jq socat util-linux
fi
# Only the download of a base image may use a proxy.
export ELECTD_LAB_PROXY=${http_proxy:-}
export ELECTD_PROGRAMS=${ELECTD_PROGRAMS:-$PWD/.build/release}
exec Tests/Harness/pytest.sh root Tests/Root -vs "$@"
