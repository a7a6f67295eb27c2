#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Runs the procedures of electd-operations(7) and the Ansible playbooks on machines with a real systemd, with the
# package in dist/. It needs root.
#
#   Tests/Operations/run.sh [OPTION OF PYTEST...]
set -eu
cd "$(dirname "$0")/../.."

Packaging/need.sh dpkg-dev iproute2 mmdebstrap openssh-client python3 systemd-container util-linux
MAKEFLAGS='' make --silent .venv/ready
Tests/Harness/ansible.sh
export ELECTD_LAB_PROXY="${http_proxy:-}"
exec Tests/Harness/pytest.sh operations Tests/Operations -vs "$@"
