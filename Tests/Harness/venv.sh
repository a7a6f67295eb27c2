#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Creates .venv, the Python of the tests and benchmarks. They import each other's helpers by plain names, so the
# folders below are on its path, and no two files in them may have the same name.
set -eu
cd "$(dirname "$0")/../.."

python3 -m venv .venv
.venv/bin/pip install --quiet 'pytest==9.0.3; python_version >= "3.10"' 'pytest==8.4.2; python_version < "3.10"' \
    pytest-timeout==2.4.0 varlink==31.0.0 'asyncvarlink==0.3.3; python_version >= "3.11"'
libraries=$(.venv/bin/python -c 'import sysconfig; print(sysconfig.get_path("purelib"))')
printf '../../../../Tests/%s\n' Harness Loopback Root Systemd >"$libraries/electd-tests.pth"
touch .venv/ready
