// SPDX-License-Identifier: Apache-2.0

import Linux

/// UDP ports that no other test takes, even while their daemons are down.
///
/// They lie below the ports that the kernel assigns by itself. A block belongs to the test that has
/// bound its first port. `Tests/Harness/harness/hosts.py` follows the same rule.
final class PortBlock {
    let ports: Range<UInt16>
    private let claim: UDPSocket

    private static let size = 16

    static func reserve() throws -> PortBlock {
        for first in stride(from: UInt16(20_000), to: 32_000, by: size).shuffled() {
            if let block = try? PortBlock(first) { return block }
        }
        throw Failure("no block of UDP ports is free")
    }

    private init(_ first: UInt16) throws {
        let claim = try Self.bind(first)
        let ports = first + 1..<first + UInt16(Self.size)
        for port in ports { _ = try Self.bind(port) }
        self.claim = claim
        self.ports = ports
    }

    private static func bind(_ port: UInt16) throws -> UDPSocket {
        try UDPSocket(bind: SocketAddress(ipv4: (127, 0, 0, 1), port: port))
    }
}
