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
Packaging/need.sh git golang-github-robfig-cron-dev golang-go iproute2 nftables node-axios nodejs npm procps \
    python3-apscheduler python3-eventlet python3-gevent socat strace util-linux
# Debian 12 has a FastAPI without lifespans.
MAKEFLAGS='' make --silent .venv/ready
[ -x .venv/bin/uvicorn ] || .venv/bin/pip install --quiet \
    fastapi==0.118.0 gevent==25.9.1 gunicorn==23.0.0 httpx==0.28.1 uvicorn==0.37.0

# A Node that is killed leaves its output non-blocking, which would break the next programs on the same pipe.
PATH=$PATH:/usr/sbin Tests/Harness/pytest.sh clients Tests/Interop/Clients -vs "$@" 2>&1 | cat
