/* SPDX-License-Identifier: Apache-2.0
 *
 * Tells a program whether this host leads, from a page of memory that electd writes: without a system
 * call, in tens of nanoseconds.
 *
 *     struct electd_lease lease;
 *     electd_lease_open(&lease, NULL);
 *     uint64_t epoch = electd_lease_epoch(&lease, 20000000);
 *     if (epoch) write_as_leader(epoch);
 *
 * The epoch is the fencing token: send it along with each write of the leader, see electd(7). In every
 * case of doubt, such as a missing file, another boot or clock, or a dead daemon, the epoch is 0.
 *
 * For C99 and C++ with GCC or Clang on little-endian machines. Use each struct in one thread only.
 * docs/lease-page.adoc in electd's source tree describes the page.
 */
#ifndef ELECTD_LEASE_H
#define ELECTD_LEASE_H

/* Strict C99 hides clock_gettime(2): include this header first, or define _POSIX_C_SOURCE yourself. */
#if defined(__STRICT_ANSI__) && !defined(_POSIX_C_SOURCE) && !defined(_GNU_SOURCE) && \
    !defined(_DEFAULT_SOURCE)
#define _POSIX_C_SOURCE 200809L
#endif

#include <fcntl.h>
#include <sched.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#ifdef __cplusplus
extern "C" {
#endif

#if defined(__BYTE_ORDER__) && __BYTE_ORDER__ != __ORDER_LITTLE_ENDIAN__
#error "electd/lease.h needs a little-endian machine"
#endif

/* The page of a default installation. */
#define ELECTD_LEASE_PATH "/run/electd/lease"

/* The answers on the page. Only ELECTD_LEADER is guaranteed, and only until the lease ends. */
enum electd_answer { ELECTD_UNSURE = 0, ELECTD_FOLLOWER = 1, ELECTD_LEADER = 2, ELECTD_CLOSED = 3 };

/* An open page. Only the functions below use its fields. */
struct electd_lease {
    const char *path;
    const char *page;
    uint64_t boot[2];
    int is_in_memory;
    uint64_t opened_at;
    uint64_t time_namespace, shift;
    int knows_shift;
};

/* Returns CLOCK_BOOTTIME in nanoseconds, the clock of all leases. */
static inline uint64_t electd_now(void)
{
    struct timespec now;
    if (clock_gettime((clockid_t)7, &now) != 0)
        return UINT64_MAX;
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

static inline uint64_t electd_load64_(const char *at)
{
    return __atomic_load_n((const uint64_t *)(const void *)at, __ATOMIC_RELAXED);
}

static inline uint32_t electd_load32_(const char *at, int order)
{
    const uint32_t *word = (const uint32_t *)(const void *)at;
    return order == __ATOMIC_ACQUIRE ? __atomic_load_n(word, __ATOMIC_ACQUIRE)
                                     : __atomic_load_n(word, __ATOMIC_RELAXED);
}

/* Unmaps the page. */
static inline void electd_lease_close(struct electd_lease *lease)
{
    if (lease->page)
        munmap((void *)(uintptr_t)lease->page, 4096);
    lease->page = NULL;
}

/* Reads the id of this boot, 16 bytes. Returns 0, or -1 on failure. */
static inline int electd_boot_id_(unsigned char id[16])
{
    FILE *text = fopen("/proc/sys/kernel/random/boot_id", "r");
    int count = 0;
    unsigned byte;
    if (!text)
        return -1;
    while (count < 16 && fscanf(text, "%2x", &byte) == 1) {
        id[count++] = (unsigned char)byte;
        if (count == 4 || count == 6 || count == 8 || count == 10)
            (void)fgetc(text); /* the hyphen */
    }
    fclose(text);
    return count == 16 ? 0 : -1;
}

/* Notes the time namespace of this process, and the nanoseconds that it adds to the clock. */
static inline void electd_own_clock_(struct electd_lease *lease)
{
    struct stat own, next;
    long long seconds, rest;
    FILE *text;

    lease->time_namespace = stat("/proc/self/ns/time", &own) == 0 ? (uint64_t)own.st_ino : 0;
    lease->shift = 0;
    lease->knows_shift = lease->time_namespace == 0;
    /* The offsets are those of future children, whose namespace may be another one. */
    if (stat("/proc/self/ns/time_for_children", &next) != 0 || next.st_ino != lease->time_namespace)
        return;
    text = fopen("/proc/self/timens_offsets", "re");
    if (!text)
        return;
    if (fscanf(text, "%*s %*s %*s %*s %lld %lld", &seconds, &rest) == 2) {
        lease->shift = (uint64_t)seconds * 1000000000u + (uint64_t)rest;
        lease->knows_shift = 1;
    }
    fclose(text);
}

static inline int electd_same_clock_(const struct electd_lease *lease)
{
    uint64_t theirs = electd_load64_(lease->page + 208);
    if (lease->knows_shift && electd_load64_(lease->page + 224) == theirs)
        return electd_load64_(lease->page + 216) == lease->shift;
    return theirs == lease->time_namespace;
}

/* Whether a link at `path` may be followed. The user electd can replace the page with a link to any
 * file, so root follows no link named "lease" in the directory of another user. */
static inline int electd_may_follow_(const char *path)
{
    char directory[4096];
    struct stat found;
    const char *slash = strrchr(path, '/');
    int length = slash ? (int)(slash - path) + 1 : 0;
    if (geteuid() != 0 || strcmp(path + length, "lease") != 0)
        return 1;
    return snprintf(directory, sizeof directory, "%.*s.", length, path) < (int)sizeof directory &&
           stat(directory, &found) == 0 && found.st_uid == 0;
}

static inline int electd_open_page_(const char *path)
{
    char beside[128]; /* the path of a socket has 107 bytes at most */
    const char *named = path ? NULL : getenv("ELECTD_SOCKET");
    if (named && *named) {
        const char *slash = strrchr(named, '/');
        int length = slash ? (int)(slash - named) + 1 : 0;
        if (snprintf(beside, sizeof beside, "%.*slease", length, named) >= (int)sizeof beside)
            return -1;
        path = beside;
    }
    if (!path)
        path = ELECTD_LEASE_PATH;
    /* Without O_NONBLOCK, a FIFO in place of the page would block forever. */
    return open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | (electd_may_follow_(path) ? 0 : O_NOFOLLOW));
}

/* Maps the file again. Leaves `page` null if there is no valid one. */
static inline void electd_lease_reopen_(struct electd_lease *lease)
{
    unsigned char id[16] = {0};
    struct stat file;
    struct statfs system;
    void *at;
    int fd;

    electd_lease_close(lease);
    lease->opened_at = electd_now();
    fd = electd_open_page_(lease->path);
    if (fd < 0)
        return;
    /* A page on tmpfs or ramfs is from this boot, even if /proc hides the boot id, or shows a container's. */
    lease->is_in_memory = fstatfs(fd, &system) == 0 &&
                          ((uint32_t)system.f_type == 0x01021994u || (uint32_t)system.f_type == 0x858458f6u);
    if ((lease->is_in_memory || electd_boot_id_(id) == 0) && fstat(fd, &file) == 0 && file.st_size == 4096) {
        at = mmap(NULL, 4096, PROT_READ, MAP_SHARED, fd, 0);
        if (at != MAP_FAILED)
            lease->page = (const char *)at;
    }
    close(fd);
    if (!lease->page)
        return;
    memcpy(lease->boot, id, 16);
    electd_own_clock_(lease);
    if (memcmp(lease->page, "ELECTLP1", 8) != 0)
        electd_lease_close(lease);
}

/* Opens the page at `path`, which must stay valid. NULL means the page beside $ELECTD_SOCKET, or
 * ELECTD_LEASE_PATH without that variable. A page that does not exist yet is opened by a later call of
 * electd_lease_epoch, at most every 10 ms. */
static inline void electd_lease_open(struct electd_lease *lease, const char *path)
{
    memset(lease, 0, sizeof *lease);
    lease->path = path;
    electd_lease_reopen_(lease);
}

/* Returns the epoch if this host leads, with a lease that does not expire within `guard` nanoseconds;
 * otherwise 0. The guard is the duration of the planned action, plus its possible delay. A hand-over can
 * end the lease earlier. */
static inline uint64_t electd_lease_epoch(struct electd_lease *lease, uint64_t guard)
{
    uint64_t begun = 0, epoch, until, now;
    uint32_t before, answer;
    int is_ours, has_ended;

    if (!lease->page) {
        if (electd_now() - lease->opened_at < 10000000u)
            return 0;
        electd_lease_reopen_(lease);
        if (!lease->page)
            return 0;
    }
    for (;;) {
        before = electd_load32_(lease->page + 8, __ATOMIC_ACQUIRE);
        answer = electd_load32_(lease->page + 12, __ATOMIC_RELAXED);
        is_ours = lease->is_in_memory ||
                  (electd_load64_(lease->page + 16) == lease->boot[0] &&
                   electd_load64_(lease->page + 24) == lease->boot[1]);
        is_ours = is_ours && electd_same_clock_(lease);
        epoch = electd_load64_(lease->page + 32);
        until = electd_load64_(lease->page + 48);
        __atomic_thread_fence(__ATOMIC_ACQUIRE);
        now = electd_now(); /* after the page; in the other order an expired lease could look valid */
        if (electd_load32_(lease->page + 8, __ATOMIC_RELAXED) == before && !(before & 1u)) {
            if (answer == ELECTD_LEADER && is_ours && now < until && guard < until - now)
                return epoch;
            has_ended = now > until && now - until > 1000000000u;
            if ((answer == ELECTD_CLOSED || has_ended || !is_ours) && now - lease->opened_at >= 10000000u)
                electd_lease_reopen_(lease); /* for the next time */
            return 0;
        }
        /* The daemon may be suspended in the middle of a write: wait 10 ms at most. */
        if (begun == 0)
            begun = now;
        if (now - begun > 10000000u)
            return 0;
        sched_yield();
    }
}

#ifdef __cplusplus
}
#endif

#endif
