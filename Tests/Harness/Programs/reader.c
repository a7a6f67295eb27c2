/* SPDX-License-Identifier: Apache-2.0
 *
 * An application of lease.h for table.py: prints 1 or 0 for each line of its input.
 */
#include "lease.h"

int main(int count, char **arguments)
{
    struct electd_lease lease;
    electd_lease_open(&lease, arguments[count - 1]);
    while (getchar() != EOF) {
        puts(electd_lease_epoch(&lease, 0) ? "1" : "0");
        fflush(stdout);
    }
    return 0;
}
