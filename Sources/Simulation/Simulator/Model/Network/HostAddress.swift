// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat
import Session
import Wire

// Hosts are upgraded one at a time. Each new release supports one more protocol version, and one
// version is common to all. Operators raise the version in the decree, usually too early.

extension World {
    static let newestVersion: UInt8 = 4
}

struct Place: Hashable, Sendable {
    let host: Int
    /// 0 is the first address.
    let number: Int

    init(_ host: Int, _ number: Int = 0) {
        self.host = host
        self.number = number
    }

    var text: String { number == 0 ? "n\(host + 1):7377" : "n\(host + 1).\(number):7377" }

    init?(_ text: String) {
        let parts = text.dropFirst().prefix { $0 != ":" }.split(separator: ".")
        guard let name = parts.first.flatMap({ Int($0) }), parts.count <= 2 else { return nil }
        let number = parts.count == 2 ? Int(parts[1]) : 0
        guard let number, name >= 1 else { return nil }
        self.init(name - 1, number)
    }

    init?(_ endpoint: SocketAddress) {
        self.init(Int(endpoint.low & 0xffff), Int(endpoint.low >> 16 & 0xff))
        guard self.endpoint == endpoint else { return nil }
    }

    var endpoint: SocketAddress {
        SocketAddress(
            ipv4: (10, UInt8(number), UInt8(host >> 8 & 255), UInt8(host & 255)),
            port: 7377
        )
    }
}

extension World {
    func owner(of endpoint: SocketAddress) -> Int? {
        hosts.indices.first { hosts[$0].place.endpoint == endpoint }
    }
}
