#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Checks that each option of the Python cases reaches them. If known-environment.sh removed its variable, the cases
# would use the default, and pass without testing what was asked for.
set -eu
cd "$(dirname "$0")/../.."

# Files with a main function are started directly, and keep the caller's environment. The programs that a case
# starts get their variables from that case.
options=$(git grep -L __main__ -- 'Tests/*.py' ':!Tests/Harness/Programs' |
    xargs sed -n 's/.*environ\.get("\([A-Z_]*\)".*/\1/p' | sort -u)

status=0
for option in $options; do
    if ! env "$option=1" Tests/Harness/known-environment.sh printenv "$option" >/dev/null; then
        echo "options: the tests read $option, so add it to the list in Tests/Harness/known-environment.sh" >&2
        status=1
    fi
done
exit "$status"
