// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Session

/// The simulated name service, which knows every address that a host of a world can have.
enum Resolver {
    private static let addresses = (0..<Plan.hostCountMax).flatMap { host in
        (0..<HostAddress.countPerHost).map { HostAddress(host: host, number: $0) }
    }
    private static let byText = Dictionary(uniqueKeysWithValues: addresses.map { ($0.text, $0) })
    private static let byEndpoint = Dictionary(
        uniqueKeysWithValues: addresses.map { ($0.endpoint, $0) }
    )

    /// Like a real resolver, this returns a list, which is empty for an unknown name.
    static func resolve(_ text: String) -> [HostAddress] { byText[text].map { [$0] } ?? [] }

    static func address(at endpoint: SocketAddress) -> HostAddress? { byEndpoint[endpoint] }
}
