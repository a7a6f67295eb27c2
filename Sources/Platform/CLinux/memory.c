// SPDX-License-Identifier: Apache-2.0
// Locks this process in memory, so that it keeps running while the disk hangs.
//
// A plain mlockall(MCL_CURRENT) makes a private copy of every writable page, and Swift's constant
// data is writable. So pages are locked on fault, which keeps them shared. A process that needs all
// of its pages then reads them.

#define _GNU_SOURCE
#include "CLinux.h"

#include <errno.h>
#include <link.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

// The parts of the program that it never reads while it runs, as ranges of whole pages. They are
// found only once, because a second search would read them from the disk again.
enum { relocations, unwind_index, unwind_tables, table_count };
static struct pages {
    uintptr_t start, end;
} unused[table_count];
static int has_found_unused;

static struct pages pages_within(uintptr_t start, size_t size) {
    uintptr_t page = (uintptr_t)getpagesize();
    return (struct pages){(start + page - 1) & -page, (start + size) & -page};
}

static void find_relocations(const ElfW(Dyn) *entry) {
    uintptr_t start = 0;
    size_t size = 0;
    for (; entry->d_tag != DT_NULL; entry++) {
        // The loader has already added the program's base address.
        if (entry->d_tag == DT_RELA) start = entry->d_un.d_ptr;
        if (entry->d_tag == DT_RELASZ) size = entry->d_un.d_val;
    }
    unused[relocations] = pages_within(start, size);
}

// No program header describes .eh_frame, but its index, .eh_frame_hdr, points to each of its records.
static void find_unwind_tables(uintptr_t start, size_t size) {
    const struct {
        uint8_t format[4];
        int32_t tables;
        uint32_t count;
        struct {
            int32_t function, record;
        } entries[];
    } *index = (const void *)start;
    // Version 1 with 32-bit offsets, as the usual linkers write it.
    if (memcmp(index->format, "\x01\x1b\x03\x3b", 4) != 0) return;
    uintptr_t first = (uintptr_t)&index->tables + index->tables;
    uintptr_t last = first;
    for (uint32_t i = 0; i < index->count; i++) {
        uintptr_t record = start + index->entries[i].record;
        if (record > last) last = record;
    }
    unused[unwind_index] = pages_within(start, size);
    unused[unwind_tables] = pages_within(first, last - first);
}

// Stops after the first object, which is the program. Libraries are shared with other processes.
static int find_unused(struct dl_phdr_info *program, size_t size, void *context) {
    for (int i = 0; i < program->dlpi_phnum; i++) {
        const ElfW(Phdr) *header = &program->dlpi_phdr[i];
        uintptr_t start = program->dlpi_addr + header->p_vaddr;
        if (header->p_type == PT_DYNAMIC) find_relocations((const void *)start);
        if (header->p_type == PT_GNU_EH_FRAME) find_unwind_tables(start, header->p_memsz);
    }
    return 1;
}

static void release_unused(void) {
    for (struct pages *pages = unused; pages < unused + table_count; pages++) {
        if (pages->start >= pages->end) continue;
        (void)munlock((void *)pages->start, pages->end - pages->start);
        (void)madvise((void *)pages->start, pages->end - pages->start, MADV_DONTNEED);
    }
}

static int is_unused(uintptr_t address) {
    for (struct pages *pages = unused; pages < unused + table_count; pages++) {
        if (pages->start <= address && address < pages->end) return 1;
    }
    return 0;
}

// Reads one byte of each page, wherever it lies, which a sanitizer would take for a fault.
__attribute__((no_sanitize("address", "thread")))
static int read_pages(struct dl_phdr_info *object, size_t size, void *context) {
    uintptr_t page = (uintptr_t)getpagesize();
    for (int i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *header = &object->dlpi_phdr[i];
        if (header->p_type != PT_LOAD) continue;
        uintptr_t start = object->dlpi_addr + header->p_vaddr;
        for (uintptr_t at = start & -page; at < start + header->p_filesz; at += page) {
            if (!is_unused(at)) (void)*(const volatile char *)at;
        }
    }
    return 0;
}

// Skips the writable segments, because they hold relocated data that the file does not have.
static int unmap_read_only(struct dl_phdr_info *object, size_t size, void *context) {
    for (int i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *header = &object->dlpi_phdr[i];
        if (header->p_type != PT_LOAD || header->p_flags & PF_W) continue;
        struct pages pages = pages_within(object->dlpi_addr + header->p_vaddr, header->p_filesz);
        if (pages.start >= pages.end) continue;
        (void)madvise((void *)pages.start, pages.end - pages.start, MADV_DONTNEED);
    }
    return 0;
}

// The code that is still needed returns from the page cache, but without a debugger's breakpoints.
// A debug build therefore keeps its pages.
static void release_startup_code(void) {
#ifndef DEBUG
    dl_iterate_phdr(unmap_read_only, NULL);
#endif
}

// Whether this process may lock any amount. With CAP_IPC_LOCK the limit does not count.
static int locks_without_limit(rlim_t limit) {
    if (limit == RLIM_INFINITY) return 1;
    size_t size = limit + (1 << 20);
    void *probe = mmap(NULL, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_LOCKED, -1, 0);
    return probe != MAP_FAILED && munmap(probe, size) == 0;
}

// A seccomp filter may kill the process for these system calls, so a child tries them first. The
// child leaves no core dump and sends no SIGCHLD.
static int survives(void (*calls)(void)) {
    if (prctl(PR_GET_SECCOMP) <= 0) return 1;
    pid_t child = (pid_t)syscall(SYS_clone, 0L, 0L, 0L, 0L, 0L);
    if (child == 0) {
        (void)prctl(PR_SET_DUMPABLE, 0L);
        calls();
        _exit(0);
    }
    int status = -1;
    while (child > 0 && waitpid(child, &status, __WALL) < 0 && errno == EINTR) {}
    return status == 0;
}

static void lock_nothing(void) { (void)mlockall(0); }

// Locks each page from its first use on. Returns whether this process is allowed to.
static int lock_on_fault(void) {
    struct rlimit limit;
    if (!survives(lock_nothing) || getrlimit(RLIMIT_MEMLOCK, &limit) < 0) return 0;
    if (mlockall(MCL_CURRENT | MCL_ONFAULT) < 0) return 0;
    // Under a limit, locking later mappings could make an allocation fail.
    if (locks_without_limit(limit.rlim_cur)) (void)mlockall(MCL_FUTURE | MCL_ONFAULT);
    return 1;
}

void clinux_lock_used_memory(void) {
    if (survives(release_startup_code)) release_startup_code();
    (void)lock_on_fault();
}

void clinux_lock_memory(void) {
    if (!lock_on_fault()) return;
    if (!has_found_unused) has_found_unused = dl_iterate_phdr(find_unused, NULL);
    if (survives(release_unused)) release_unused();
    // The code that kills a job has not run yet, so nothing else would load it in time.
    dl_iterate_phdr(read_pages, NULL);
}
