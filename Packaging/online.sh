#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Starts the units that have waited for a leader. electd-online.service runs this script as root when its own wait
# ends, and systemd passes the result of that wait in the environment.

[ "${EXIT_CODE:-}:${EXIT_STATUS:-}" = exited:0 ] || exit 0

# The arguments collect the units to start. Once the wait is active, a unit that requires it can restart at any time.
set -- electd-wait-leader.service

# If electd-wait-leader.service has given up at boot, the units that require it or the target have never started.
if systemctl is-failed --quiet electd-wait-leader.service; then
    waiting=$(systemctl show -P RequiredBy electd-wait-leader.service electd-online.target)
    # If a name contains a backslash, `systemctl show` quotes the name and doubles the backslash. tr(1) undoes both.
    for unit in $(printf %s "$waiting" | tr -d '"' | tr -s "\\\\"); do
        [ "$(systemctl show -P ActiveEnterTimestampMonotonic "$unit")" = 0 ] || continue
        if systemctl is-enabled --quiet "$unit"; then set -- "$@" "$unit"; fi
    done
fi

# If the target is active, another start of it would start units that an administrator has stopped.
systemctl is-active --quiet electd-online.target || set -- electd-online.target "$@"
exec systemctl --no-block start "$@"
