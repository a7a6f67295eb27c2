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
 * The epoch is the fencing token of electd(7). Remember the one under which your work began, check before
 * each write that the page still shows it, and send it with the write. In every case of doubt, such as a
 * missing file, another boot or clock, or a dead daemon, the epoch is 0.
 *
 * For C99 and C++ with GCC or Clang on little-endian machines. Use each struct in one thread only.
 * The comment below describes the page, in case you want to write a reader in another language.
 */

/* THE LEASE PAGE
 *
 * electd publishes who leads, and until when, in the file /run/electd/lease. It has 4,096 bytes; map
 * it read-only and shared. Numbers are little-endian, and unused bytes are zero.
 *
 *   offset  size  field            contents
 *        0     8  magic            the letters ELECTLP1
 *        8     4  sequence         odd while the page is being written
 *       12     4  answer           0 unsure, 1 follower, 2 leader, 3 closed; treat other values as unsure
 *       16    16  boot id          the kernel's boot id, in the order of its digits
 *       32     8  epoch            the epoch in the newest decree
 *       40     8  decree           the number of that decree
 *       48     8  valid until      when the answer expires, on CLOCK_BOOTTIME in nanoseconds
 *       56     8  written at       when the page was written, on the same clock
 *       64    64  leader           the leader's name, NUL-terminated; empty while unsure
 *      128    64  self name        this host's name, NUL-terminated
 *      192    16  cluster id       zeros until the cluster exists
 *      208     8  time namespace   the inode of the daemon's time namespace
 *      216     8  clock shift      the nanoseconds that this namespace adds to CLOCK_BOOTTIME, signed
 *      224     8  shift namespace  the same inode again if the shift is valid; otherwise 0
 *      232     8  restarted at     when electd last exited for a planned restart, on CLOCK_BOOTTIME; unchanged by a crash
 *      240     8  promised until   internal: the latest end that a KeepHold reply has allowed
 *      248     8  lost page end    internal: until when an earlier, deleted page may still say leader
 *      256     8  address end      internal: until when a virtual IP under electctl run may exist
 *      264     8  address digest   internal: identifies those addresses
 *      272     8  holder count     internal: how many holds a restarted electd waits for
 *      280     8  status revision  internal: changes with all of status.json but its times; 0 if unknown
 *
 * This host leads only if the answer is 2, and the page is from the current boot and has not expired;
 * see "What every reader must check" in electd-status(5). Your clock must also be the same as the
 * daemon's, which it may not be in another time namespace.
 *
 * electd keeps the same file while it runs, and reuses it after a restart. An answer stays valid until
 * it expires even if electd is killed, and a daemon that is back in time continues under the same
 * lease. When electd is stopped, it sets the answer to 3, for closed.
 *
 * The page is protected by a sequence lock. The writer makes the sequence odd, issues a release fence,
 * writes the fields, and stores the next even sequence with release order. A reader proceeds as follows:
 *
 * 1. When you open the file, check its size and its magic. Unless fstatfs(2) shows a tmpfs or ramfs,
 *    the page may be left from an earlier boot, so also read the kernel's boot id to compare it with
 *    the page's. If systemd's ProcSubset=pid hides that id from you, assume that this host does not lead.
 *
 *    For the comparison of the clocks in step 5, note the inode of /proc/self/ns/time, and your own
 *    clock shift from the line "boottime" of /proc/self/timens_offsets. Use 0 for both if the kernel
 *    has no time namespaces. If /proc/self/ns/time_for_children has a different inode, your shift is
 *    unknown, because the offsets then describe that namespace.
 * 2. Load the sequence with acquire order.
 * 3. Load each field atomically: the answer as a 4-byte word, and the others as 8-byte words.
 * 4. Issue an acquire fence, and load the sequence again. If it was odd or has changed, yield and return
 *    to step 2. After 10 ms, give up and assume that this host does not lead.
 * 5. Read the clock, and compare it with the expiry time. This must come last, because with an earlier
 *    reading an expired lease could look valid. Your clock matches the daemon's if the two shifts are
 *    equal; if either shift is unknown, compare the inodes instead.
 * 6. If the answer is 3 (closed), or expired more than a second ago, reopen the file before the next
 *    read, because it may have been replaced.
 *
 * The user electd could replace the page with another kind of file, so protect your callers: never
 * block on a FIFO, and as root refuse a symbolic link named "lease" in another user's directory.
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
