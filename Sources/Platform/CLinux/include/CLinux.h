// SPDX-License-Identifier: Apache-2.0
// Most Linux calls of electd, also some that Swift's Glibc module has.
//
// Every function returns 0 or a useful non-negative number, or minus an errno, because the Swift
// runtime may overwrite `errno`. Calls that a signal interrupts (EINTR) are repeated here.
//
// This header defines no feature macro and includes no socket header: _GNU_SOURCE would change the
// types of the socket calls for every importer.

#ifndef CLINUX_H
#define CLINUX_H

#include <stddef.h>
#include <stdint.h>
#include <time.h>

// A UDP address in host byte order. IPv4 is kept as ::ffff:a.b.c.d.
struct clinux_address {
    uint64_t high;
    uint64_t low;
    uint32_t scope;
    uint16_t port;
};

// Reads a numeric host, `fe80::1%eth0` included; keeps the port.
int clinux_address_parse(const char *text, struct clinux_address *address);

// epoll(7), timerfd_create(2), eventfd(2), signalfd(2)
// Interests and states are the flags of poll(2), such as POLLIN.
enum { CLINUX_ADD = 1, CLINUX_REMOVE = 2, CLINUX_MODIFY = 3 };
struct clinux_ready {
    uint64_t token;
    uint32_t state;
};
int clinux_poller_open(void);
int clinux_poller_control(int poller, int verb, int fd, uint32_t interest, uint64_t token);
// Returns up to `capacity` events, at most 64; a negative timeout waits forever.
int clinux_poller_wait(int poller, struct clinux_ready *ready, int capacity, int64_t timeout_ns);
// poll(2) for one descriptor: its state, or 0 after `timeout_ns`; negative waits forever.
int clinux_poll_one(int fd, uint32_t interest, int64_t timeout_ns);

int clinux_timer_open(void);
// Arms it for an instant of CLOCK_BOOTTIME; a negative one disarms.
int clinux_timer_arm(int timer, int64_t at_ns);

int clinux_event_open(int blocking);
int clinux_event_add(int event);
// Resets the counter; blocks only if opened blocking. Works for timerfd too.
int clinux_event_take(int event);

int clinux_signals_open(const int *signals, int count);
// Returns the signal. `from_kernel` is 1 if the kernel sent it, as for a key of the terminal.
int clinux_signals_next(int fd, int *from_kernel);

// udp(7). `even_if_absent` binds to an address that this host does not have yet (IP_FREEBIND).
int clinux_udp_open(
    const struct clinux_address *local, int receive_buffer_bytes, int even_if_absent);
// Opens another socket with the address and port of `first` (SO_REUSEPORT).
int clinux_udp_open_beside(int first, int receive_buffer_bytes);
// Finds the source of datagrams to `destination`, and sends nothing. `from` is NULL or a wanted source.
int clinux_udp_route(
    const struct clinux_address *from, const struct clinux_address *destination,
    struct clinux_address *source);
int clinux_udp_local(int fd, struct clinux_address *local);
// Returns the length of the datagram, which may exceed `capacity`.
int clinux_udp_receive(int fd, void *bytes, size_t capacity, struct clinux_address *source);
int clinux_udp_send(
    int fd, const void *bytes, size_t count, const struct clinux_address *destination);
// Removes one error from the error queue: 1 if no process listens on the port of `peer`, 2 for any
// other error, 0 if the queue is empty.
int clinux_udp_take_error(int fd, struct clinux_address *peer);

// Returns the ID of a user of /etc/passwd.
int64_t clinux_local_user(const char *name);

// Network interfaces, rtnetlink(7) and packet(7)
struct clinux_interface_address {
    struct clinux_address address;
    uint32_t index;
    int32_t prefix_length;
    // Until the kernel removes the address; UINT32_MAX is forever.
    uint32_t seconds_left;
    char interface[16];
};
// Returns how many addresses this host has, and writes the first `capacity`.
int clinux_interface_addresses(struct clinux_interface_address *list, int capacity);
int clinux_interface_index(const char *name);
// Returns 1 if the interface is up and has a carrier, else 0.
int clinux_interface_is_running(const char *name);
// Adds or renews the address; the kernel removes it after `seconds`. 0 removes it now.
int clinux_interface_address_set(const struct clinux_interface_address *entry, uint32_t seconds);
int clinux_interface_changes_open(void);
// Returns 1 if the interface has changed or lost an address, else 0.
int clinux_interface_changes_take(int fd, uint32_t index);
// Returns -EAFNOSUPPORT if the interface is not Ethernet.
int clinux_interface_hardware_address(const char *name, uint8_t *six_bytes);
int clinux_interface_send(
    uint32_t index, const uint8_t *six_bytes, uint16_t protocol, const void *bytes, size_t count);

// unix(7)
int clinux_unix_bind(const char *path);
int clinux_listen(int fd, int backlog);
int clinux_accept(int fd);
// Waits up to `timeout_ns` if the listener's queue is full. The descriptor is non-blocking.
int clinux_unix_connect(const char *path, int64_t timeout_ns);
int clinux_is_unix_listener(int fd);
// Writes the path to which the socket is bound, and returns its length; 0 if it has no file.
int clinux_unix_path(int fd, void *path, size_t capacity);
// Also sets close-on-exec, which an inherited descriptor may lack.
int clinux_set_nonblocking(int fd);
int64_t clinux_receive(int fd, void *bytes, size_t capacity);
int64_t clinux_send(int fd, const void *bytes, size_t count);
// Opens a non-blocking datagram socket that is not connected.
int clinux_unix_datagram(void);
int64_t clinux_unix_send_to(int fd, const char *path, const void *bytes, size_t count);
struct clinux_credentials {
    int32_t pid;
    uint32_t uid;
    uint32_t gid;
};
int clinux_peer_credentials(int fd, struct clinux_credentials *credentials);
// Returns how many groups the peer has, and writes them if `capacity` is enough.
int clinux_peer_groups(int fd, uint32_t *groups, int capacity);

// Files. `directory` is a descriptor or CLINUX_CWD.
enum { CLINUX_CWD = -100 };
enum {
    CLINUX_READ_ONLY = 0,
    CLINUX_READ_WRITE = 1,
    CLINUX_CREATE_NEW = 2,
    CLINUX_DIRECTORY = 4,
    CLINUX_NO_FOLLOW = 8,
    CLINUX_MAY_BE_PIPE = 16,
};
// If root only reads, a device other than /dev/null is not opened: the result is -ENOTSUP.
int clinux_open(int directory, const char *path, int flags, uint32_t mode);

/// Opens an unnamed pipe for writing without blocking. Any other file gives EINVAL, and is not opened.
int clinux_open_pipe(const char *path);
// Creates a regular file in memory, without a name.
int clinux_open_in_memory(void);
void clinux_close(int fd);
int clinux_sync_data(int fd);
int clinux_sync(int fd);
// Drops the page cache, so that the next reads come from the disk. Data that is not written yet
// stays in the cache.
int clinux_drop_cache(int fd);
int clinux_rename(int directory, const char *from, const char *to);
int clinux_unlink(int directory, const char *path);
int clinux_make_directory(int directory, const char *path, uint32_t mode);
int clinux_lock(int fd);
int clinux_set_mode(int fd, uint32_t mode);
int clinux_set_owner(int fd, uint32_t uid, uint32_t gid);
// Follows no link, and keeps the group.
int clinux_set_user(int directory, const char *name, uint32_t uid);
int clinux_set_path_mode(const char *path, uint32_t mode);
int clinux_is_in_memory(int fd);
// 1 if the file has the attribute that `chattr +C` sets.
int clinux_lacks_checksums(int fd);
// Maps the file as shared memory, or new memory if `fd` is -1.
int clinux_map(int fd, size_t count, int writable, void **mapping);

// Threads and the process

// Starts a detached thread in which all signals are blocked.
int clinux_thread_start(void *(*body)(void *), void *context, size_t stack_bytes);
// Opens /dev/null for each closed standard stream, in the wrong direction, so that its use still
// fails.
int clinux_hold_standard_streams(void);
int clinux_allow_files(uint64_t count);
void clinux_lock_memory(void);
void clinux_lock_used_memory(void);
// The processors of a thread, one bit each; thread 0 is the caller.
enum { CLINUX_PROCESSOR_WORDS = 16 };
int clinux_processors(int thread, uint64_t *words);
int clinux_confine(int thread, const uint64_t *words);
const char *clinux_program_name(void);
// Asks NSS, which may block. -ENOENT if the group does not exist; -ENOSYS in a static program.
int clinux_group_named(const char *name, uint32_t *gid);

// getaddrinfo(3): returns how many addresses were written, or minus an errno (-ENOSYS in a static
// program), or -CLINUX_LOOKUP_FAILED with a constant message in `reason`.
enum { CLINUX_LOOKUP_FAILED = 4096 };
int clinux_look_up(
    const char *host, struct clinux_address *addresses, int capacity, const char **reason);

// Child processes. fork(2): the caller must have a single thread.
int clinux_fork(void);
// Makes orphaned descendants children of this process (PR_SET_CHILD_SUBREAPER).
int clinux_adopt_orphans(void);
// Gives this process a process group and a name of its own; it gets `signal` when its parent ends.
int clinux_stand_guard(const char *name, int signal);

// See Launch.swift.
enum { CLINUX_NULL_STREAM = -1, CLINUX_SAME_GROUP = -1, CLINUX_DETACHED = -2 };
struct clinux_launch_settings {
    int input, output, errors;
    // 0 is a new process group.
    int group;
    int signal_at_parent_end;
    int keeps_blocked_signals;
};
// `words` are `count` arguments, each ending with a NUL. `user` is empty for that of this process.
// `variables` are words like "NAME=value", or "NAME" to remove one, and end with an empty word.
int clinux_launch(
    const char *words, int count, const char *variables, const char *user,
    struct clinux_launch_settings launch);

enum { CLINUX_STOPPED = -1 };
// Returns the next child that ended or stopped, 0 if there is none yet, or -ECHILD if there is no
// child. `status` is its exit status, 128 plus its signal, or CLINUX_STOPPED.
int clinux_reap(int *status, int *was_killed);

struct clinux_process {
    int32_t pid;
    int32_t parent;
    int32_t group;
};
// Returns how many processes /proc shows, and writes the first `capacity`.
int clinux_processes(struct clinux_process *processes, int capacity);

// Returns when the process started, in clock ticks since the boot.
int64_t clinux_start_time(int pid);

int clinux_has_child_in(int group);
// Kills and reaps children without /proc, by trying each process ID.
void clinux_kill_children(void);
// Makes SIGTERM, SIGINT and SIGQUIT end this process, with 128 plus the signal.
void clinux_exit_on_signals(void);

/// Returns 1 if the action of this signal is SIG_IGN, which Swift cannot compare with a handler.
int clinux_is_ignored(int number);

// CLOCK_BOOTTIME, inline. Unlike CLOCK_MONOTONIC it counts time in suspend.
static inline int64_t clinux_boot_time(void) {
    struct timespec now;
    // This clock exists since Linux 2.6.39, so the call cannot fail.
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

// CLOCK_MONOTONIC_RAW, which NTP does not slew.
static inline int64_t clinux_raw_time(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC_RAW, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

// Atomic access to shared memory, inline: reading the lease page costs only the instruction. The
// builtins take plain pointers, because Swift cannot import _Atomic types. The caller checks
// alignment and bounds.
static inline uint32_t clinux_load32_relaxed(const void *at) {
    return __atomic_load_n((const uint32_t *)at, __ATOMIC_RELAXED);
}
static inline uint32_t clinux_load32_acquire(const void *at) {
    return __atomic_load_n((const uint32_t *)at, __ATOMIC_ACQUIRE);
}
static inline uint64_t clinux_load64_relaxed(const void *at) {
    return __atomic_load_n((const uint64_t *)at, __ATOMIC_RELAXED);
}
static inline uint64_t clinux_load64_acquire(const void *at) {
    return __atomic_load_n((const uint64_t *)at, __ATOMIC_ACQUIRE);
}
static inline void clinux_store32_relaxed(void *at, uint32_t value) {
    __atomic_store_n((uint32_t *)at, value, __ATOMIC_RELAXED);
}
static inline void clinux_store32_release(void *at, uint32_t value) {
    __atomic_store_n((uint32_t *)at, value, __ATOMIC_RELEASE);
}
static inline void clinux_store64_relaxed(void *at, uint64_t value) {
    __atomic_store_n((uint64_t *)at, value, __ATOMIC_RELAXED);
}
static inline void clinux_store64_release(void *at, uint64_t value) {
    __atomic_store_n((uint64_t *)at, value, __ATOMIC_RELEASE);
}

#endif
