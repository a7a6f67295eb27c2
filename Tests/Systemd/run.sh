#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Tests electd under a real systemd, on containers that act as machines: see lab.py. A case that this
# machine cannot run is skipped with the reason.
#
#   Tests/Systemd/run.sh [CASE...]
#
#   ALL=1                      on trixie (systemd 257) as well as on bookworm (252)
#   SERVICES=1                 the cases of services.py instead, with Debian's own services
#   CRASHES=1                  the cases of crashes.py instead, in which such services crash
#   KEEPALIVED=1               also the case beside_keepalived, which compares electd-address@ with keepalived
#   RECIPES=1                  the recipes of electd-recipes(7) instead; see recipes.py
#   ELECTD_LAB_CACHE=DIR       the directory for the root file systems (default /var/cache/electd-lab)
set -euo pipefail
cd "$(dirname "$0")/../.."

if [ "$(id -u)" -eq 0 ]; then
    Packaging/need.sh dpkg-dev iproute2 mmdebstrap python3 systemd-container util-linux
fi
cases=systemd_tests
[ -z "${SERVICES:-}" ] || cases=services
[ -z "${CRASHES:-}" ] || cases=crashes
[ -z "${RECIPES:-}" ] || cases=recipes
status=0
for suite in bookworm ${ALL:+trixie}; do
    echo "systemd tests on $suite"
    ELECTD_LAB_SUITE=$suite .venv/bin/python -B "Tests/Systemd/$cases.py" "$@" || status=1
done
exit "$status"
