// SPDX-License-Identifier: Apache-2.0
// Calls that use NSS.
//
// NSS loads shared libraries, so a static program must not contain it. A weak reference does not
// add it from libc.a to such a program, and is null there.

#define _GNU_SOURCE
#include "address.h"

#include <errno.h>
#include <grp.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>

#pragma weak getgrnam_r
#pragma weak getaddrinfo
#pragma weak freeaddrinfo

int clinux_group_named(const char *name, uint32_t *gid) {
    if (getgrnam_r == NULL) return -ENOSYS;
    // ERANGE asks for a larger buffer, as for a group with thousands of members.
    for (size_t size = 4096; size <= 1 << 20; size *= 4) {
        char *buffer = malloc(size);
        if (buffer == NULL) return -ENOMEM;
        struct group entry, *found = NULL;
        int failed = getgrnam_r(name, &entry, buffer, size, &found);
        if (found != NULL) *gid = entry.gr_gid;
        free(buffer);
        if (found != NULL) return 0;
        // The NSS module of systemd 247 reports a missing group with ESRCH.
        if (failed == 0 || failed == ESRCH) return -ENOENT;
        if (failed != ERANGE && failed != EINTR) return -failed;
    }
    return -ERANGE;
}

int clinux_look_up(
    const char *host, struct clinux_address *addresses, int capacity, const char **reason) {
    if (getaddrinfo == NULL || freeaddrinfo == NULL) return -ENOSYS;
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_DGRAM};
    struct addrinfo *list = NULL;
    int failed = getaddrinfo(host, NULL, &hints, &list);
    if (failed == EAI_SYSTEM) return -errno;
    if (failed != 0) {
        *reason = gai_strerror(failed);
        return -CLINUX_LOOKUP_FAILED;
    }
    int count = 0;
    for (struct addrinfo *one = list; one != NULL && count < capacity; one = one->ai_next) {
        if (one->ai_family != AF_INET && one->ai_family != AF_INET6) continue;
        union clinux_socket_address kernel = {0};
        if (one->ai_addrlen > sizeof kernel) continue;
        memcpy(&kernel, one->ai_addr, one->ai_addrlen);
        clinux_from_kernel(&kernel, &addresses[count]);
        count++;
    }
    freeaddrinfo(list);
    return count;
}
