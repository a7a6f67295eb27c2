#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Creates .venv, the Python of the tests and benchmarks. The package `harness` is on its path.
set -eu
cd "$(dirname "$0")/../.."

echo "venv: installing pytest and the Python libraries of the tests into .venv; this happens only once"
python3 -m venv .venv
.venv/bin/pip install --quiet 'pytest==9.0.3; python_version >= "3.10"' 'pytest==8.4.2; python_version < "3.10"' \
    pytest-timeout==2.4.0 setuptools==80.9.0 varlink==31.0.0 'asyncvarlink==0.3.3; python_version >= "3.11"'
libraries=$(.venv/bin/python -c 'import sysconfig; print(sysconfig.get_path("purelib"))')
echo ../../../../Tests/Harness >"$libraries/electd-tests.pth"
touch .venv/ready
