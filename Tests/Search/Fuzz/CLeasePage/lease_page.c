/* SPDX-License-Identifier: Apache-2.0 */
#include "CLeasePage.h"

#include "../../../../Packaging/dev/lease.h"

uint64_t lease_page_epoch(const char *path, uint64_t guard)
{
    struct electd_lease lease;
    uint64_t epoch;

    electd_lease_open(&lease, path);
    epoch = electd_lease_epoch(&lease, guard);
    electd_lease_close(&lease);
    return epoch;
}
