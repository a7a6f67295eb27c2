/* SPDX-License-Identifier: Apache-2.0 */
#include <stdint.h>

/* The epoch that a program in C reads from the page at `path`; 0 if this host does not lead. */
uint64_t lease_page_epoch(const char *path, uint64_t guard);
