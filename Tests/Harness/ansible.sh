#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Installs Ansible and its linter into .venv. These releases still run on Python 3.10.
set -eu
cd "$(dirname "$0")/../.."

[ -x .venv/bin/ansible-lint ] || .venv/bin/pip install --quiet ansible-core==2.17.14 ansible-lint==25.9.2
