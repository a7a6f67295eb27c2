#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Checks Python files with ruff, those of the product also with mypy, and shell scripts with shellcheck.
# The files in exempt.txt are left out.
set -euo pipefail
cd "$(dirname "$0")/../.."

Packaging/need.sh shellcheck
[ -x .venv/bin/mypy ] || .venv/bin/pip install --quiet ruff==0.14.0 mypy==1.18.2

python=() typed=() shell=()
while read -r file; do
    [ -f "$file" ] || continue
    case "$file:$(head -n 1 "$file" | tr -d '\0')" in
    *.py:* | *:'#!'*python*)
        python+=("$file")
        [[ $file == Tests/* || $file == Benchmarks/* ]] || typed+=("$file")
        ;;
    *.sh:* | *:'#!'*sh) shell+=("$file") ;;
    esac
done < <(git ls-files --cached --others --exclude-standard ':!*.swift' | grep -vxFf Tests/Lint/exempt.txt)

status=0
[ ${#python[@]} -eq 0 ] || .venv/bin/ruff check --no-cache "${python[@]}" || status=1
[ ${#typed[@]} -eq 0 ] || .venv/bin/mypy --strict --follow-imports=silent --cache-dir=/dev/null "${typed[@]}" || status=1
[ ${#shell[@]} -eq 0 ] || shellcheck "${shell[@]}" || status=1
echo "scripts: checked ${#python[@]} in Python, ${#typed[@]} of them with types, and ${#shell[@]} in shell"
exit "$status"
