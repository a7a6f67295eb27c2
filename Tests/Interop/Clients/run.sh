#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Tests every published client against the contract of electd-socket(7), on the debug build.
#
#   Tests/Interop/Clients/run.sh [-k NAME] [-m MARKER] [OPTION OF PYTEST...]
#
# ELECTD_ROWS="gevent Go" selects rows of the table.
set -euo pipefail
cd "$(dirname "$0")/../../.."

export ELECTD_PROGRAMS=${ELECTD_PROGRAMS:-$PWD/.build/debug}
Packaging/need.sh git golang-go iproute2 nftables nodejs python3-apscheduler python3-eventlet python3-gevent util-linux

PATH=$PATH:/usr/sbin exec Tests/Harness/pytest.sh clients Tests/Interop/Clients -vs "$@"
