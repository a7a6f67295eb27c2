#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Reads status.env in the directory $1, as a shell script would.
# Exit 0 if this host leads, and 20 ms of its lease are left.
guard=30000000
status=$(dd if="$1/status.env" iflag=nofollow,nonblock \
    bs=64K count=1 status=none) || exit
value() { printf '%s\n' "$status" | sed -n "s/^ELECTD_$1=//p"; }
now=$(awk '{ printf "%.0f", $1 * 1e9 }' /proc/uptime)
boot=$(cat /proc/sys/kernel/random/boot_id)
[ "$(value ROLE)" = leader ] &&
    { [ "$(value BOOT_ID)" = "$boot" ] ||
        [ "$(stat -f -c %T "$1")" = tmpfs ]; } &&
    [ $((now + guard)) -lt "$(value VALID_UNTIL_BOOTTIME_NS)" ]
