#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Tests electd under a real systemd, on containers that act as machines: see harness.systemd.lab. Without root
# all cases are skipped; with root, a lab that does not start is a failure.
#
#   Tests/Systemd/run.sh [-k NAME] [-m MARKER] [OPTION OF PYTEST...]
#
#   ALL=1                      on trixie (systemd 257) as well as on bookworm (252)
#   -m services                only the cases with Debian's own services, and the recipes of electd-recipes(7)
#   ELECTD_LAB_NAMED=1         with -m ci: in a named instance, beside a default job; see harness.systemd.named
#   ELECTD_LAB_CACHE=DIR       the directory for the root file systems (default /var/cache/electd-lab)
set -euo pipefail
cd "$(dirname "$0")/../.."

if [ "$(id -u)" -eq 0 ]; then
    Packaging/need.sh dpkg-dev iproute2 mmdebstrap python3 systemd-container util-linux
fi
# Only the download of a root file system may use a proxy.
export ELECTD_LAB_PROXY=${http_proxy:-}
status=0
for suite in bookworm ${ALL:+trixie}; do
    echo "systemd tests on $suite"
    ELECTD_LAB_SUITE=$suite Tests/Harness/pytest.sh "systemd-$suite" Tests/Systemd -vs "$@" || status=1
done
exit "$status"
