#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Runs pytest in a known environment, kills what the cases leave behind, and writes .build/reports/REPORT.xml.
#
#   Tests/Harness/pytest.sh REPORT [OPTION OF PYTEST...]
set -eu
cd "$(dirname "$0")/../.."

report=.build/reports/$1.xml
shift
MAKEFLAGS='' make --silent .venv/ready
exec Tests/Harness/known-environment.sh Tests/Harness/reap.py .venv/bin/python -B -m pytest --junitxml="$report" "$@"
