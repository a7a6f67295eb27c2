// SPDX-License-Identifier: Apache-2.0

// These tests use loopback, and real errors: ports without a process, broadcast without permission,
// datagrams that are too long.

import ForkIsolation
import Glibc
import Linux
import SystemPackage
import Testing

/// The loopback addresses that this machine has. The kernel chooses the port.
private let loopbacks =
    ["127.0.0.1"].compactMap { SocketAddress(numericHost: $0, port: 0) }
    + (hasIPv6 ? [loopbackIPv6] : []).compactMap { $0 }

private let loopbackIPv6 = SocketAddress(numericHost: "::1", port: 0)

/// Whether a socket can be bound to ::1.
private let hasIPv6: Bool = {
    guard let loopbackIPv6 else { return false }
    do {
        _ = try UDPSocket(bind: loopbackIPv6)
        return true
    } catch {
        return false
    }
}()

/// An address at which nothing receives.
private func closedPort(on loopback: SocketAddress) throws -> SocketAddress {
    let socket = try UDPSocket(bind: loopback)
    return socket.local
}

@Suite("UDP", .closesDescriptors)
struct UDPSocketTests {
    @Test("sockets beside another send from its port, which stays taken", arguments: loopbacks)
    func beside(loopback: SocketAddress) throws {
        var first = try UDPSocket(bind: loopback)
        var second = try UDPSocket(beside: first)
        let third = try UDPSocket(beside: first)
        #expect(throws: SystemError.self) { _ = try UDPSocket(bind: third.local) }
        var buffer = [UInt8](repeating: 0, count: 8)
        let poller = try Poller()
        try poller.add(first.descriptor, .readable, token: 1)
        // Without steering, the kernel would spread these peers over the three sockets.
        for _ in 0..<16 {
            var far = try UDPSocket(bind: loopback)
            let farPoller = try Poller()
            try farPoller.add(far.descriptor, .readable, token: 1)
            #expect(second.send([1], to: far.local) == .sent)
            _ = try farPoller.wait(timeout: .seconds(20))
            #expect(try far.receive(into: &buffer)?.source == first.local)
            #expect(far.send([2], to: first.local) == .sent)
            _ = try poller.wait(timeout: .seconds(20))
            let arrival = try first.receive(into: &buffer)
            try #require(arrival?.source == far.local)
        }
    }

    @Test(
        "the routes name a source, and tell this host's addresses from others",
        arguments: loopbacks
    )
    func routes(loopback: SocketAddress) throws {
        #expect(loopback.routedSource?.host == loopback.host)
        #expect(loopback.isOfThisHost)
        let other = loopback.isIPv4 ? "192.0.2.1" : "2001:db8::1"
        #expect(try !#require(SocketAddress(numericHost: other, port: 7377)).isOfThisHost)
    }

    @Test("a datagram arrives with its sender's address", arguments: loopbacks)
    func arrives(loopback: SocketAddress) throws {
        var near = try UDPSocket(bind: loopback)
        var far = try UDPSocket(bind: loopback)
        var buffer = [UInt8](repeating: 0, count: 16)
        #expect(near.local.port != 0)
        #expect(try far.receive(into: &buffer) == nil)

        #expect(near.send([1, 2, 3], to: far.local) == .sent)
        try waitUntilReadable(far.descriptor)
        let arrival = try #require(try far.receive(into: &buffer))
        #expect(arrival.source == near.local)
        #expect(!arrival.isTruncated)
        #expect(buffer.prefix(arrival.count) == [1, 2, 3])
        #expect(try far.receive(into: &buffer) == nil)
        #expect(buffer.count == 16)
    }

    @Test("a truncated datagram is marked, and one that fits exactly is not")
    func truncated() throws {
        var near = try UDPSocket(bind: loopbacks[0])
        var far = try UDPSocket(bind: loopbacks[0])
        var buffer = [UInt8](repeating: 0, count: 4)
        #expect(near.send([1, 2, 3, 4, 5], to: far.local) == .sent)
        #expect(near.send([1, 2, 3, 4], to: far.local) == .sent)
        #expect(near.send([], to: far.local) == .sent)
        try waitUntilReadable(far.descriptor)
        let long = try #require(try far.receive(into: &buffer))
        #expect(long.isTruncated)
        #expect(long.count == 4)
        let fitting = try #require(try far.receive(into: &buffer))
        #expect(!fitting.isTruncated)
        #expect(fitting.count == 4)
        let empty = try #require(try far.receive(into: &buffer))
        #expect(empty.count == 0)
    }

    @Test(
        "an unreachable peer does not affect sending to others, and is reported",
        arguments: loopbacks
    )
    func deadPeer(loopback: SocketAddress) throws {
        var live = try UDPSocket(bind: loopback)
        let dead = try closedPort(on: loopback)
        var near = try UDPSocket(bind: loopback)
        let poller = try Poller()
        try poller.add(near.descriptor, .readable, token: 1)

        for _ in 0..<3 {
            #expect(near.send([1], to: dead) == .sent)
            // The poller reports when the kernel has the error.
            #expect(try poller.wait(timeout: .seconds(60)).map(\.error) == [true])
            #expect(near.send([2], to: live.local) == .sent)
        }
        #expect(near.drainErrors() == [dead])
        #expect(near.drainErrors() == [])
        #expect(try poller.wait(timeout: .zero) == [])

        var buffer = [UInt8](repeating: 0, count: 16)
        for _ in 0..<3 {
            try waitUntilReadable(live.descriptor)
            #expect(try live.receive(into: &buffer)?.source == near.local)
            #expect(buffer.first == 2)
        }
        #expect(try live.receive(into: &buffer) == nil)
    }

    @Test("an unreachable peer does not hide datagrams of others", arguments: loopbacks)
    func receivePastError(loopback: SocketAddress) throws {
        var live = try UDPSocket(bind: loopback)
        let dead = try closedPort(on: loopback)
        var near = try UDPSocket(bind: loopback)
        #expect(near.send([1], to: dead) == .sent)
        #expect(live.send([9], to: near.local) == .sent)
        try waitUntilReadable(near.descriptor)
        var buffer = [UInt8](repeating: 0, count: 16)
        var arrival = try near.receive(into: &buffer)
        if arrival == nil {
            // Only the error has arrived.
            try waitUntilReadable(near.descriptor)
            arrival = try near.receive(into: &buffer)
        }
        #expect(arrival?.source == live.local)
        #expect(buffer.first == 9)
    }

    @Test("a network error is a returned value, and the socket stays usable")
    func refused() throws {
        var near = try UDPSocket(bind: loopbacks[0])
        var far = try UDPSocket(bind: loopbacks[0])
        let broadcast = SocketAddress(ipv4: (255, 255, 255, 255), port: 9)
        #expect(near.send([1], to: broadcast) == .failed(.permissionDenied))
        let six = try #require(loopbackIPv6)
        #expect(near.send([1], to: six) == .failed(.addressFamilyNotSupported))
        let large = [UInt8](repeating: 0, count: 1 << 17)
        #expect(near.send(large, to: far.local) == .failed(.messageTooLong))

        #expect(near.send([5], to: far.local) == .sent)
        try waitUntilReadable(far.descriptor)
        var buffer = [UInt8](repeating: 0, count: 16)
        #expect(try far.receive(into: &buffer)?.count == 1)
        #expect(near.drainErrors() == [])
    }

    @Test("the error for a used port has the address")
    func inUse() throws {
        let first = try UDPSocket(bind: loopbacks[0])
        let error = #expect(throws: SystemError.self) { _ = try UDPSocket(bind: first.local) }
        #expect(sentence(of: error) == "bind \(first.local): Address already in use")
    }

    @Test(
        "an address that this host lacks is an error, or can be bound in advance",
        arguments: ["192.0.2.1"] + (hasIPv6 ? ["2001:db8::1"] : [])
    )
    func absent(host: String) throws {
        let address = try #require(SocketAddress(numericHost: host, port: 7377))
        let error = #expect(throws: SystemError.self) { _ = try UDPSocket(bind: address) }
        #expect(error?.errno == .addressNotAvailable)
        var socket = try UDPSocket(bind: address, evenIfAbsent: true)
        #expect(socket.local == address)
        // Whatever happens to the datagram, the socket stays usable.
        _ = socket.send([1], to: address)
        var buffer = [UInt8](repeating: 0, count: 16)
        #expect(try socket.receive(into: &buffer) == nil)
    }

    @Test(
        "IPv4 and IPv6 can use the same port",
        .enabled(if: hasIPv6, "this machine has no ::1, so only IPv4 is tested")
    )
    func bothKinds() throws {
        let four = try UDPSocket(bind: .anyIPv4(port: 0))
        let six = try UDPSocket(bind: .anyIPv6(port: four.local.port))
        #expect("\(six.local)" == "[::]:\(four.local.port)")
        #expect("\(four.local)" == "0.0.0.0:\(four.local.port)")
    }
}

// IPv4 and IPv6 addresses have one form: text, bytes and equality.

@Suite("Addresses")
struct SocketAddressTests {
    @Test(
        "numeric text becomes an address and prints in its shortest form",
        arguments: [
            ("10.0.0.1", "10.0.0.1:7377"),
            ("0.0.0.0", "0.0.0.0:7377"),
            ("::1", "[::1]:7377"),
            ("::", "[::]:7377"),
            ("2001:db8:0:1:0:0:0:0", "[2001:db8:0:1::]:7377"),
            ("2001:0:0:1:0:0:0:1", "[2001:0:0:1::1]:7377"),
            ("2001:db8:1:1:1:1:1:0", "[2001:db8:1:1:1:1:1:0]:7377"),
            ("1:2:3:4:5:6:7:8", "[1:2:3:4:5:6:7:8]:7377"),
            ("2001:DB8:0:0:0:0:0:1", "[2001:db8::1]:7377"),
            ("fe80::1%1", "[fe80::1%1]:7377"),
            ("fe80::1%lo", "[fe80::1%1]:7377"),
            ("::ffff:10.0.0.1", "10.0.0.1:7377"),
        ]
    )
    func prints(text: String, printed: String) throws {
        let address = try #require(SocketAddress(numericHost: text, port: 7377))
        #expect("\(address)" == printed)
    }

    @Test(
        "other text is not an address",
        arguments: [
            "", "db1", "10.0.0", "10.0.0.256", "[::1]", "::1::", "10.0.0.1%lo", "fe80::1%",
            "fe80::1%no-such-interface", "::1 ", String(repeating: "1", count: 1000),
        ]
    )
    func refuses(text: String) {
        #expect(SocketAddress(numericHost: text, port: 1) == nil)
    }

    @Test("two halves can hold both kinds of address")
    func halves() throws {
        let four = SocketAddress(ipv4: (10, 0, 0, 1), port: 5)
        #expect(four.high == 0 && four.low == 0xffff_0a00_0001)
        #expect(SocketAddress(high: four.high, low: four.low, port: 5) == four)
        #expect(four.isIPv4)

        let six = try #require(
            SocketAddress(numericHost: "102:304:506:708:90a:b0c:d0e:f10", port: 5)
        )
        #expect(six.high == 0x0102_0304_0506_0708 && six.low == 0x090a_0b0c_0d0e_0f10)
        #expect(SocketAddress(high: six.high, low: six.low, port: 5) == six)
        #expect(!six.isIPv4)
    }

    @Test("common leading bits are counted")
    func commonBits() {
        let one = SocketAddress(ipv4: (127, 0, 0, 1), port: 5)
        #expect(one.commonBits(with: SocketAddress(ipv4: (127, 0, 0, 1), port: 9)) == 128)
        #expect(one.commonBits(with: SocketAddress(ipv4: (127, 0, 0, 2), port: 9)) == 126)
        #expect(one.commonBits(with: SocketAddress(ipv4: (10, 0, 0, 2), port: 9)) == 97)
        #expect(one.commonBits(with: .anyIPv6(port: 9)) == 80)
    }

    @Test("addresses are equal if host, interface and port are")
    func equality() {
        let one = SocketAddress(numericHost: "fe80::1%1", port: 5)
        #expect(one == SocketAddress(numericHost: "fe80:0::1%1", port: 5))
        #expect(one != SocketAddress(numericHost: "fe80::1%2", port: 5))
        #expect(one != SocketAddress(numericHost: "fe80::1%1", port: 6))
        #expect(SocketAddress.anyIPv4(port: 5) != SocketAddress.anyIPv6(port: 5))
    }
}
