#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Checks the playbooks and the role with ansible-lint's strictest profile.
set -eu
cd "$(dirname "$0")/../.."

Tests/Harness/ansible.sh
# The linter leaves a cache beside the files, so it gets a copy.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -R Packaging/ansible/. "$work"
PATH=$PWD/.venv/bin:$PATH
cd "$work"
LC_ALL=C.UTF-8 ansible-lint --offline --strict --profile production --project-dir . </dev/null
