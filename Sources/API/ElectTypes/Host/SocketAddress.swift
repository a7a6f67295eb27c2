// SPDX-License-Identifier: Apache-2.0

/// The address of a UDP socket, IPv4 or IPv6, in 24 bytes without a heap allocation.
///
/// An IPv4 address is stored as `::ffff:a.b.c.d` (RFC 4291, section 2.5.5.2), so that all addresses
/// are compared, hashed and sent in one form.
public struct SocketAddress: Hashable, Sendable {
    /// The first 64 bits of the address.
    public let high: UInt64
    /// The last 64 bits.
    public let low: UInt64
    /// The interface of a link-local IPv6 address; 0 otherwise.
    public let scope: UInt32
    public var port: UInt16

    public init(high: UInt64, low: UInt64, port: UInt16, scope: UInt32 = 0) {
        self.high = high
        self.low = low
        self.port = port
        self.scope = scope
    }

    public init(ipv4: (UInt8, UInt8, UInt8, UInt8), port: UInt16) {
        let number =
            UInt64(ipv4.0) << 24 | UInt64(ipv4.1) << 16 | UInt64(ipv4.2) << 8 | UInt64(ipv4.3)
        self.init(high: 0, low: 0xffff << 32 | number, port: port)
    }

    /// `0.0.0.0`, all IPv4 addresses of this host.
    public static func anyIPv4(port: UInt16) -> SocketAddress {
        SocketAddress(ipv4: (0, 0, 0, 0), port: port)
    }

    /// `::`, all IPv6 addresses of this host.
    public static func anyIPv6(port: UInt16) -> SocketAddress {
        SocketAddress(high: 0, low: 0, port: port)
    }

    public var isIPv4: Bool { high == 0 && low >> 32 == 0xffff }

    /// Returns the length of the common prefix of both addresses, in bits.
    public func commonBits(with other: SocketAddress) -> Int {
        let difference = high ^ other.high
        if difference != 0 { return difference.leadingZeroBitCount }
        return 64 + (low ^ other.low).leadingZeroBitCount
    }

    /// The address without the port, as in RFC 5952: `10.0.0.1`, `fe80::1%2`.
    public var host: String {
        if isIPv4 { return [24, 16, 8, 0].map { "\(low >> $0 & 0xff)" }.joined(separator: ".") }
        let groups = [high, low].flatMap { half in
            [48, 32, 16, 0].map { UInt16(truncatingIfNeeded: half >> $0) }
        }
        return shortened(groups) + (scope == 0 ? "" : "%\(scope)")
    }

    /// Writes `::` for the first of the longest runs of zeros.
    private func shortened(_ groups: [UInt16]) -> String {
        func hex(_ groups: ArraySlice<UInt16>) -> String {
            groups.map { String($0, radix: 16) }.joined(separator: ":")
        }
        var longest = 0..<0
        var start = 0
        while start < groups.count {
            let end = groups[start...].firstIndex { $0 != 0 } ?? groups.count
            if end - start > longest.count { longest = start..<end }
            start = end + 1
        }
        guard longest.count > 1 else { return hex(groups[...]) }
        return hex(groups[..<longest.lowerBound]) + "::" + hex(groups[longest.upperBound...])
    }
}

extension SocketAddress: CustomStringConvertible {
    /// `10.0.0.1:7377` or `[::1]:7377`.
    public var description: String { isIPv4 ? "\(host):\(port)" : "[\(host)]:\(port)" }
}
