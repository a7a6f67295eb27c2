// SPDX-License-Identifier: Apache-2.0
// epoll, timers, events and signals: the descriptors of a loop.

#define _GNU_SOURCE
#include "CLinux.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

enum { events_max = 64 };

_Static_assert(EPOLLIN == POLLIN && EPOLLOUT == POLLOUT, "the same interests");
_Static_assert(EPOLLHUP == POLLHUP && EPOLLERR == POLLERR, "the same states");
_Static_assert(CLINUX_ADD == EPOLL_CTL_ADD && CLINUX_REMOVE == EPOLL_CTL_DEL &&
               CLINUX_MODIFY == EPOLL_CTL_MOD, "the verbs of epoll_ctl(2)");

int clinux_poller_open(void) {
    int fd = epoll_create1(EPOLL_CLOEXEC);
    return fd < 0 ? -errno : fd;
}

int clinux_poller_control(int poller, int verb, int fd, uint32_t interest, uint64_t token) {
    struct epoll_event event = {.events = interest, .data.u64 = token};
    return epoll_ctl(poller, verb, fd, &event) < 0 ? -errno : 0;
}

int clinux_poller_wait(int poller, struct clinux_ready *ready, int capacity, int64_t timeout_ns) {
    struct epoll_event events[events_max];
    if (capacity > events_max) capacity = events_max;
    // epoll_wait counts whole milliseconds, and epoll_pwait2 needs Linux 5.11 and glibc 2.35.
    if (timeout_ns > 0) {
        int state = clinux_poll_one(poller, POLLIN, timeout_ns);
        if (state <= 0) return state;
    }
    int count = TEMP_FAILURE_RETRY(epoll_wait(poller, events, capacity, timeout_ns < 0 ? -1 : 0));
    if (count < 0) return -errno;
    for (int i = 0; i < count; i++) {
        ready[i].token = events[i].data.u64;
        ready[i].state = events[i].events;
    }
    return count;
}

int clinux_poll_one(int fd, uint32_t interest, int64_t timeout_ns) {
    struct pollfd one = {.fd = fd, .events = (short)interest};
    int64_t end = timeout_ns < 0 ? 0 : clinux_boot_time() + timeout_ns;
    for (;;) {
        struct timespec left = {timeout_ns / 1000000000, timeout_ns % 1000000000};
        int count = ppoll(&one, 1, timeout_ns < 0 ? NULL : &left, NULL);
        if (count == 0) return 0;
        if (count > 0) return one.revents;
        if (errno != EINTR) return -errno;
        if (timeout_ns < 0) continue;
        timeout_ns = end - clinux_boot_time();
        if (timeout_ns < 0) timeout_ns = 0;
    }
}

int clinux_timer_open(void) {
    int fd = timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
    return fd < 0 ? -errno : fd;
}

int clinux_timer_arm(int timer, int64_t at_ns) {
    struct itimerspec when = {0};
    if (at_ns >= 0) {
        when.it_value.tv_sec = at_ns / 1000000000;
        when.it_value.tv_nsec = at_ns % 1000000000;
        // All zero would disarm the timer.
        if (at_ns == 0) when.it_value.tv_nsec = 1;
    }
    return timerfd_settime(timer, TFD_TIMER_ABSTIME, &when, NULL) < 0 ? -errno : 0;
}

int clinux_event_open(int blocking) {
    int fd = eventfd(0, EFD_CLOEXEC | (blocking ? 0 : EFD_NONBLOCK));
    return fd < 0 ? -errno : fd;
}

int clinux_event_add(int event) {
    uint64_t one = 1;
    ssize_t written = TEMP_FAILURE_RETRY(write(event, &one, sizeof one));
    return written < 0 ? -errno : 0;
}

int clinux_event_take(int event) {
    uint64_t counted;
    ssize_t got = TEMP_FAILURE_RETRY(read(event, &counted, sizeof counted));
    return got < 0 ? -errno : 0;
}

int clinux_signals_open(const int *signals, int count) {
    sigset_t set;
    sigemptyset(&set);
    for (int i = 0; i < count; i++) {
        if (sigaddset(&set, signals[i]) < 0) return -errno;
    }
    int blocked = pthread_sigmask(SIG_BLOCK, &set, NULL);
    if (blocked != 0) return -blocked;
    int fd = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
    return fd < 0 ? -errno : fd;
}

int clinux_signals_next(int fd, int *from_kernel) {
    struct signalfd_siginfo info;
    ssize_t got = TEMP_FAILURE_RETRY(read(fd, &info, sizeof info));
    if (got < 0) return -errno;
    *from_kernel = info.ssi_code == SI_KERNEL;
    return (int)info.ssi_signo;
}
