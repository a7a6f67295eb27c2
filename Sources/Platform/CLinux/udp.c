// SPDX-License-Identifier: Apache-2.0

#define _GNU_SOURCE
#include "address.h"

#include <errno.h>
#include <linux/errqueue.h>
#include <linux/filter.h>
#include <linux/icmp.h>
#include <linux/icmpv6.h>
#include <linux/pkt_sched.h>
#include <string.h>
#include <unistd.h>

static int set(int fd, int level, int option, int value) {
    return setsockopt(fd, level, option, &value, sizeof value) < 0 ? -errno : 0;
}

static int open_bound(
    const struct clinux_address *local, int receive_buffer_bytes, int even_if_absent, int shares) {
    union clinux_socket_address kernel;
    socklen_t length = clinux_to_kernel(local, &kernel);
    int fd = socket(kernel.any.sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) return -errno;
    int failed = 0;
    if (kernel.any.sa_family == AF_INET6) {
        // IPv4 has its own socket on the same port.
        failed = set(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1);
        if (failed == 0) failed = set(fd, IPPROTO_IPV6, IPV6_RECVERR, 1);
    } else {
        failed = set(fd, IPPROTO_IP, IP_RECVERR, 1);
    }
    if (failed == 0 && even_if_absent) {
        int v6 = kernel.any.sa_family == AF_INET6;
        failed = v6 ? set(fd, IPPROTO_IPV6, IPV6_FREEBIND, 1) : set(fd, IPPROTO_IP, IP_FREEBIND, 1);
    }
    if (failed == 0 && shares) failed = set(fd, SOL_SOCKET, SO_REUSEPORT, 1);
    // Heartbeats pass bulk traffic in this host's queues. A higher priority needs privileges.
    (void)set(fd, SOL_SOCKET, SO_PRIORITY, TC_PRIO_INTERACTIVE);
    // The kernel limits this to net.core.rmem_max. A smaller buffer is not an error.
    (void)set(fd, SOL_SOCKET, SO_RCVBUF, receive_buffer_bytes);
    if (failed == 0 && bind(fd, &kernel.any, length) < 0) failed = -errno;
    if (failed == 0) return fd;
    close(fd);
    return failed;
}

int clinux_udp_open(
    const struct clinux_address *local, int receive_buffer_bytes, int even_if_absent) {
    return open_bound(local, receive_buffer_bytes, even_if_absent, 0);
}

int clinux_udp_open_beside(int first, int receive_buffer_bytes) {
    struct clinux_address local;
    int failed = clinux_udp_local(first, &local);
    // The first socket was bound without this option, so a second daemon still cannot bind.
    if (failed == 0) failed = set(first, SOL_SOCKET, SO_REUSEPORT, 1);
    if (failed != 0) return failed;
    int fd = open_bound(&local, receive_buffer_bytes, 1, 1);
    if (fd < 0) return fd;
    // All datagrams go to socket 0 of the group. If this fails, the kernel spreads them.
    struct sock_filter to_first = BPF_STMT(BPF_RET | BPF_K, 0);
    struct sock_fprog program = {.len = 1, .filter = &to_first};
    (void)setsockopt(fd, SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF, &program, sizeof program);
    return fd;
}

int clinux_udp_route(
    const struct clinux_address *from, const struct clinux_address *destination,
    struct clinux_address *source) {
    union clinux_socket_address own, kernel;
    socklen_t length = clinux_to_kernel(destination, &kernel);
    int fd = socket(kernel.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) return -errno;
    int failed = from && bind(fd, &own.any, clinux_to_kernel(from, &own)) < 0 ? -errno : 0;
    if (failed == 0 && connect(fd, &kernel.any, length) < 0) failed = -errno;
    if (failed == 0) failed = clinux_udp_local(fd, source);
    close(fd);
    return failed;
}

int clinux_udp_local(int fd, struct clinux_address *local) {
    union clinux_socket_address kernel = {0};
    socklen_t length = sizeof kernel;
    if (getsockname(fd, &kernel.any, &length) < 0) return -errno;
    clinux_from_kernel(&kernel, local);
    return 0;
}

int clinux_udp_receive(int fd, void *bytes, size_t capacity, struct clinux_address *source) {
    union clinux_socket_address kernel = {0};
    socklen_t length = sizeof kernel;
    ssize_t got = TEMP_FAILURE_RETRY(
        recvfrom(fd, bytes, capacity, MSG_TRUNC, &kernel.any, &length));
    if (got < 0) return -errno;
    clinux_from_kernel(&kernel, source);
    return (int)got;
}

int clinux_udp_send(
    int fd, const void *bytes, size_t count, const struct clinux_address *destination) {
    union clinux_socket_address kernel;
    socklen_t length = clinux_to_kernel(destination, &kernel);
    ssize_t sent = TEMP_FAILURE_RETRY(sendto(fd, bytes, count, MSG_NOSIGNAL, &kernel.any, length));
    return sent < 0 ? -errno : 0;
}

static int is_port_unreachable(const struct sock_extended_err *error) {
    if (error->ee_origin == SO_EE_ORIGIN_ICMP) {
        return error->ee_type == ICMP_DEST_UNREACH && error->ee_code == ICMP_PORT_UNREACH;
    }
    if (error->ee_origin == SO_EE_ORIGIN_ICMP6) {
        return error->ee_type == ICMPV6_DEST_UNREACH && error->ee_code == ICMPV6_PORT_UNREACH;
    }
    return 0;
}

int clinux_udp_take_error(int fd, struct clinux_address *peer) {
    union clinux_socket_address kernel = {0};
    // The extended error, followed by the address of the host that reported it.
    union {
        char bytes[256];
        struct cmsghdr aligned;
    } control;
    struct msghdr message = {
        .msg_name = &kernel,
        .msg_namelen = sizeof kernel,
        .msg_control = &control,
        .msg_controllen = sizeof control,
    };
    ssize_t got = TEMP_FAILURE_RETRY(recvmsg(fd, &message, MSG_ERRQUEUE));
    if (got < 0) return errno == EAGAIN ? 0 : -errno;
    for (struct cmsghdr *part = CMSG_FIRSTHDR(&message); part; part = CMSG_NXTHDR(&message, part)) {
        int v4 = part->cmsg_level == IPPROTO_IP && part->cmsg_type == IP_RECVERR;
        int v6 = part->cmsg_level == IPPROTO_IPV6 && part->cmsg_type == IPV6_RECVERR;
        if (!v4 && !v6) continue;
        struct sock_extended_err error;
        memcpy(&error, CMSG_DATA(part), sizeof error);
        if (!is_port_unreachable(&error)) continue;
        clinux_from_kernel(&kernel, peer);
        return 1;
    }
    return 2;
}
