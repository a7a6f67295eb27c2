// SPDX-License-Identifier: Apache-2.0
// Addresses of network interfaces by rtnetlink(7), and Ethernet frames.

#define _GNU_SOURCE
#include "address.h"

#include <errno.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netpacket/packet.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

// Returns the 4 or 16 bytes of an address.
static const uint8_t *host(const union clinux_socket_address *kernel, size_t *count) {
    int v4 = kernel->any.sa_family == AF_INET;
    *count = v4 ? 4 : 16;
    return v4 ? (const void *)&kernel->v4.sin_addr : (const void *)&kernel->v6.sin6_addr;
}

// Returns 0 if the message has no IP address of an interface that still exists.
static int read_address(struct nlmsghdr *message, struct clinux_interface_address *entry) {
    struct ifaddrmsg *head = NLMSG_DATA(message);
    if (head->ifa_family != AF_INET && head->ifa_family != AF_INET6) return 0;
    *entry = (struct clinux_interface_address){
        .index = head->ifa_index, .prefix_length = head->ifa_prefixlen, .seconds_left = UINT32_MAX};
    union clinux_socket_address kernel;
    memset(&kernel, 0, sizeof kernel);
    kernel.any.sa_family = head->ifa_family;
    size_t count;
    void *bytes = (void *)host(&kernel, &count);
    int left = (int)IFA_PAYLOAD(message), has_local = 0;
    for (struct rtattr *one = IFA_RTA(head); RTA_OK(one, left); one = RTA_NEXT(one, left)) {
        // On a point-to-point link, IFA_ADDRESS is the other end.
        if (one->rta_type == IFA_LOCAL || (one->rta_type == IFA_ADDRESS && !has_local))
            memcpy(bytes, RTA_DATA(one), count);
        if (one->rta_type == IFA_LOCAL) has_local = 1;
        if (one->rta_type == IFA_CACHEINFO)
            entry->seconds_left = ((struct ifa_cacheinfo *)RTA_DATA(one))->ifa_valid;
    }
    clinux_from_kernel(&kernel, &entry->address);
    return if_indextoname(entry->index, entry->interface) != NULL;
}

static int read_addresses(int fd, struct clinux_interface_address *list, int capacity) {
    for (int count = 0;;) {
        _Alignas(struct nlmsghdr) char buffer[16384];
        int left = (int)recv(fd, buffer, sizeof buffer, 0);
        if (left < 0 && errno != EINTR) return -errno;
        struct nlmsghdr *one = (void *)buffer;
        for (; NLMSG_OK(one, left); one = NLMSG_NEXT(one, left)) {
            if (one->nlmsg_type == NLMSG_DONE) return count;
            if (one->nlmsg_type == NLMSG_ERROR) return ((struct nlmsgerr *)NLMSG_DATA(one))->error;
            struct clinux_interface_address entry;
            if (!read_address(one, &entry)) continue;
            if (count < capacity) list[count] = entry;
            count++;
        }
    }
}

// getifaddrs(3) does not report lifetimes.
int clinux_interface_addresses(struct clinux_interface_address *list, int capacity) {
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    if (fd < 0) return -errno;
    struct {
        struct nlmsghdr header;
        struct ifaddrmsg address;
    } all = {0};
    all.header.nlmsg_len = sizeof all;
    all.header.nlmsg_type = RTM_GETADDR;
    all.header.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    int count = send(fd, &all, sizeof all, 0) < 0 ? -errno : read_addresses(fd, list, capacity);
    close(fd);
    return count;
}

int clinux_interface_index(const char *name) {
    unsigned index = if_nametoindex(name);
    return index == 0 ? -errno : (int)index;
}

static void add(struct nlmsghdr *message, uint16_t type, const void *data, size_t count) {
    struct rtattr *attribute = (void *)((char *)message + NLMSG_ALIGN(message->nlmsg_len));
    attribute->rta_type = type;
    attribute->rta_len = RTA_LENGTH(count);
    memcpy(RTA_DATA(attribute), data, count);
    message->nlmsg_len = NLMSG_ALIGN(message->nlmsg_len) + RTA_ALIGN(attribute->rta_len);
}

static int ask(struct nlmsghdr *request) {
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    if (fd < 0) return -errno;
    request->nlmsg_flags |= NLM_F_REQUEST | NLM_F_ACK;
    struct {
        struct nlmsghdr header;
        struct nlmsgerr error;
        char request[256];
    } answer;
    ssize_t got = send(fd, request, request->nlmsg_len, 0);
    // The kernel answers within send(2), so this does not wait.
    if (got >= 0) got = recv(fd, &answer, sizeof answer, MSG_DONTWAIT);
    int result = got < 0 ? -errno : -EBADMSG;
    if (got >= (ssize_t)NLMSG_LENGTH(sizeof result) && answer.header.nlmsg_type == NLMSG_ERROR) {
        result = answer.error.error;
    }
    close(fd);
    return result;
}

int clinux_interface_address_set(const struct clinux_interface_address *entry, uint32_t seconds) {
    struct {
        struct nlmsghdr header;
        struct ifaddrmsg address;
        char attributes[96];
    } request = {0};
    union clinux_socket_address kernel;
    clinux_to_kernel(&entry->address, &kernel);
    size_t count;
    const uint8_t *bytes = host(&kernel, &count);
    request.header.nlmsg_len = NLMSG_LENGTH(sizeof request.address);
    request.address.ifa_family = (uint8_t)kernel.any.sa_family;
    request.address.ifa_prefixlen = (uint8_t)entry->prefix_length;
    request.address.ifa_index = entry->index;
    add(&request.header, IFA_LOCAL, bytes, count);
    add(&request.header, IFA_ADDRESS, bytes, count);
    if (seconds == 0) {
        request.header.nlmsg_type = RTM_DELADDR;
        return ask(&request.header);
    }
    request.header.nlmsg_type = RTM_NEWADDR;
    request.header.nlmsg_flags = NLM_F_CREATE | NLM_F_REPLACE;
    struct ifa_cacheinfo life = {.ifa_valid = seconds, .ifa_prefered = seconds};
    if (kernel.any.sa_family == AF_INET6) {
        // Skip duplicate address detection: it takes a second, and the lease prevents duplicates.
        uint32_t flags = IFA_F_NODAD;
        add(&request.header, IFA_FLAGS, &flags, sizeof flags);
        // Deprecated, so that this host does not use it as the source of its own connections.
        life.ifa_prefered = 0;
    }
    add(&request.header, IFA_CACHEINFO, &life, sizeof life);
    return ask(&request.header);
}

int clinux_interface_changes_open(void) {
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
    if (fd < 0) return -errno;
    struct sockaddr_nl groups = {
        .nl_family = AF_NETLINK,
        .nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR,
    };
    if (bind(fd, (const void *)&groups, sizeof groups) == 0) return fd;
    int failed = -errno;
    close(fd);
    return failed;
}

int clinux_interface_changes_take(int fd, uint32_t index) {
    int changed = 0;
    for (;;) {
        _Alignas(struct nlmsghdr) char buffer[16384];
        ssize_t got = recv(fd, buffer, sizeof buffer, 0);
        if (got < 0 && errno == EINTR) continue;
        if (got < 0 && errno == EAGAIN) return changed;
        if (got < 0 && errno != ENOBUFS) return -errno;
        // ENOBUFS: messages were dropped, perhaps one about this interface.
        if (got < 0) changed = 1;
        int left = (int)got;
        struct nlmsghdr *one = (void *)buffer;
        for (; NLMSG_OK(one, left); one = NLMSG_NEXT(one, left)) {
            const struct ifinfomsg *link = NLMSG_DATA(one);
            const struct ifaddrmsg *address = NLMSG_DATA(one);
            int is_link = one->nlmsg_type == RTM_NEWLINK || one->nlmsg_type == RTM_DELLINK;
            if (is_link && (uint32_t)link->ifi_index == index) changed = 1;
            if (one->nlmsg_type == RTM_DELADDR && address->ifa_index == index) changed = 1;
        }
    }
}

static int query(const char *name, unsigned long what, struct ifreq *request) {
    if (strlen(name) >= sizeof request->ifr_name) return -ENODEV;
    strcpy(request->ifr_name, name);
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) return -errno;
    int failed = ioctl(fd, what, request) < 0 ? -errno : 0;
    close(fd);
    return failed;
}

int clinux_interface_is_running(const char *name) {
    struct ifreq request = {0};
    int failed = query(name, SIOCGIFFLAGS, &request);
    return failed ? failed : (request.ifr_flags & IFF_RUNNING) != 0;
}

int clinux_interface_hardware_address(const char *name, uint8_t *six_bytes) {
    struct ifreq request = {0};
    int failed = query(name, SIOCGIFHWADDR, &request);
    if (failed) return failed;
    if (request.ifr_hwaddr.sa_family != ARPHRD_ETHER) return -EAFNOSUPPORT;
    memcpy(six_bytes, request.ifr_hwaddr.sa_data, 6);
    return 0;
}

int clinux_interface_send(
    uint32_t index, const uint8_t *six_bytes, uint16_t protocol, const void *bytes, size_t count) {
    // Protocol 0 receives nothing.
    int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) return -errno;
    struct sockaddr_ll to = {
        .sll_family = AF_PACKET,
        .sll_protocol = htons(protocol),
        .sll_ifindex = (int)index,
        .sll_halen = 6,
    };
    memcpy(to.sll_addr, six_bytes, 6);
    int failed = sendto(fd, bytes, count, 0, (const void *)&to, sizeof to) < 0 ? -errno : 0;
    close(fd);
    return failed;
}
