// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Session

/// One of the addresses that a host can have. As in a real cluster, decrees hold it as text, and
/// sessions as a socket address:
///
///     host n3, first address    n3:7377      10.0.0.2:7377
///     host n3, address 2        n3.2:7377    10.2.0.2:7377
struct HostAddress: Hashable, Sendable {
    /// The number of the address with which every host begins.
    static let firstNumber = 0
    /// How many addresses each host can have.
    static let countPerHost = 4
    private static let port: UInt16 = 7377

    let host: Int
    let number: Int

    init(host: Int, number: Int = firstNumber) {
        self.host = host
        self.number = number
    }

    var text: String {
        let suffix = number == Self.firstNumber ? "" : ".\(number)"
        return "\(hostLabel(host))\(suffix):\(Self.port)"
    }

    var endpoint: SocketAddress {
        SocketAddress(ipv4: (10, UInt8(number), 0, UInt8(host)), port: Self.port)
    }
}
