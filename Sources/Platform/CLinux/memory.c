// SPDX-License-Identifier: Apache-2.0
// Locks this process in memory, so that it can end a job while the disk hangs.

#define _GNU_SOURCE
#include "CLinux.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

// Whether this process may lock any amount. With CAP_IPC_LOCK the limit does not count.
static int locks_without_limit(rlim_t limit) {
    if (limit == RLIM_INFINITY) return 1;
    size_t size = limit + (1 << 20);
    void *probe = mmap(NULL, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_LOCKED, -1, 0);
    return probe != MAP_FAILED && munmap(probe, size) == 0;
}

// A seccomp filter may kill the caller of mlockall, so a child tries it first. The child leaves no
// core dump and sends no SIGCHLD.
static int survives_locking(void) {
    if (prctl(PR_GET_SECCOMP) <= 0) return 1;
    pid_t child = (pid_t)syscall(SYS_clone, 0L, 0L, 0L, 0L, 0L);
    if (child == 0) {
        (void)prctl(PR_SET_DUMPABLE, 0L);
        (void)mlockall(0);
        _exit(0);
    }
    int status = -1;
    while (child > 0 && waitpid(child, &status, __WALL) < 0 && errno == EINTR) {}
    return status == 0;
}

void clinux_lock_memory(void) {
    if (!survives_locking()) return;
    struct rlimit limit;
    if (getrlimit(RLIMIT_MEMLOCK, &limit) < 0 || mlockall(MCL_CURRENT) < 0) return;
    // Under a limit, locking later mappings could make an allocation fail. They are locked page by
    // page on first use, or the whole stack of each new thread would be resident.
    if (locks_without_limit(limit.rlim_cur)) (void)mlockall(MCL_FUTURE | MCL_ONFAULT);
}
