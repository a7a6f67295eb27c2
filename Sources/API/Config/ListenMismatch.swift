// SPDX-License-Identifier: Apache-2.0

/// Addresses at which the other hosts look for this one, but on which its daemon does not listen.
/// That is never an error, because a router may forward them (NAT).
package struct ListenMismatch: Hashable, Sendable {
    package let message: String
    package let remedy: String

    /// Returns nil if the daemon listens on all `published` addresses.
    package init?(published: [String], _ configuration: Configuration) {
        let addresses: [Endpoint] = published.compactMap { try? Endpoint($0) }
        let listen: [Endpoint] = configuration.listen
        let missed: [Endpoint] = addresses.filter { !listen.receives(at: $0) }
        if missed.isEmpty { return nil }
        // The first `Listen=` replaces the default, so it has to cover every address. A further
        // line adds to the others, and must not overlap with them.
        var line: [Endpoint]
        if configuration.places[.listen] == nil {
            line = Self.wildcards(for: addresses)
        } else {
            line = Self.wildcards(for: missed.filter { $0.kind == .name })
            for address in missed where !line.receives(at: address) { line.append(address) }
        }
        message =
            "the other hosts look for this one at \(missed.text), but electd listens on "
            + listen.text
        remedy =
            "unless a router forwards that address (NAT), add 'Listen=\(line.text)' to [Node], "
            + "and restart electd if it is running"
    }

    private static func wildcards(for addresses: [Endpoint]) -> [Endpoint] {
        Set(addresses.map(\.port)).sorted().flatMap { port in
            Configuration.defaultListen.map { $0.with(port: port) }
        }
    }
}
