// SPDX-License-Identifier: Apache-2.0

import ElectTypes

/// Tells all neighbours which network card now has an IP address: an ARP announcement (RFC 5227,
/// section 3) or an unsolicited neighbour advertisement (RFC 4861, section 7.2.6).
struct AddressAnnouncement {
    let payload: [UInt8]
    /// The EtherType of the frame.
    let type: UInt16
    let destination: [UInt8]

    private static let arpType: UInt16 = 0x0806
    private static let ipv6Type: UInt16 = 0x86dd

    /// - Parameter isRouter: Sets the Router flag for IPv6. Without the flag, neighbours drop their
    ///   routes through this host.
    init(of address: SocketAddress, at sender: [UInt8], isRouter: Bool = false) {
        if address.isIPv4 {
            let host = Array(bytes(address.low).suffix(4))
            // Ethernet, IPv4, their lengths, request; sender, and target as in RFC 5227.
            payload =
                [0, 1, 8, 0, 6, 4, 0, 1] + sender + host + [0, 0, 0, 0, 0, 0] + host
            type = Self.arpType
            destination = [UInt8](repeating: 0xff, count: 6)
            return
        }
        let host = bytes(address.high) + bytes(address.low)
        let allNodes: [UInt8] = [0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1]
        // The Override flag (0x20), plus the Router flag (0x80) on a router.
        let flags: UInt8 = isRouter ? 0xa0 : 0x20
        // Type 136, flags, target, and the option with the link-layer address.
        var message = [136, 0, 0, 0, flags, 0, 0, 0] + host + [2, 1] + sender
        let length: [UInt8] = [0, UInt8(message.count)]
        let sum = checksum(host + allNodes + [0, 0] + length + [0, 0, 0, 58] + message)
        message.replaceSubrange(2..<4, with: [UInt8(sum >> 8), UInt8(sum & 0xff)])
        // Version 6, the length, next header ICMPv6, hop limit 255.
        payload = [0x60, 0, 0, 0] + length + [58, 255] + host + allNodes + message
        type = Self.ipv6Type
        destination = [0x33, 0x33, 0, 0, 0, 1]
    }
}

/// The Internet checksum (RFC 1071) of an even number of bytes.
private func checksum(_ bytes: [UInt8]) -> UInt16 {
    var sum: UInt32 = 0
    for index in stride(from: 0, to: bytes.count, by: 2) {
        let high = UInt32(bytes[index])
        let low = UInt32(bytes[index + 1])
        sum += high << 8 | low
    }
    while sum > 0xffff { sum = sum & 0xffff + sum >> 16 }
    return ~UInt16(sum)
}

private func bytes(_ number: UInt64) -> [UInt8] {
    (0..<8).map { UInt8(truncatingIfNeeded: number >> UInt64(56 - 8 * $0)) }
}
