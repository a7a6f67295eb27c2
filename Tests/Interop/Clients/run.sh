#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Tests every published client against the contract of electd-socket(7), on the debug build.
#
#   Tests/Interop/Clients/run.sh [CASE...]
#
# ELECTD_ROWS="gevent Go" selects rows of the table.
set -euo pipefail
cd "$(dirname "$0")/../../.."

export ELECTD_PROGRAMS=${ELECTD_PROGRAMS:-$PWD/.build/debug}
Packaging/need.sh git golang-go iproute2 nftables nodejs python3-apscheduler python3-eventlet python3-gevent util-linux

# The test cuts hosts off with a firewall, so it needs a network of its own.
unshare=(unshare --net)
[ "$(id -u)" -eq 0 ] || unshare+=(--map-root-user)
if ! "${unshare[@]}" true; then
    echo "skip everything: no namespaces can be made here"
    exit 0
fi
# Debian's libraries belong to Debian's Python.
PATH=$PATH:/usr/sbin exec Tests/Harness/known-environment.sh Tests/Harness/reap.py "${unshare[@]}" \
    .venv/bin/python -B Tests/Interop/Clients/contract.py "$@"
