// SPDX-License-Identifier: Apache-2.0

/// The characters of an address with its port, such as `[fe80::1%eth0]:7377`.
///
/// Addresses are written to journals and to the environment of units, which could interpret any
/// other character. A stored decree may have an address from a release without this rule, so
/// decoders must not apply it.
package enum AddressText {
    /// How many addresses a member can have.
    package static let perMemberMax = 8

    package static func isPlain(_ text: some StringProtocol) -> Bool {
        text.utf8.allSatisfy { HostName.isPart($0) || "_:%[]".utf8.contains($0) }
    }

    /// The address without its port and brackets. Returns nil if a command could mistake it for
    /// anything else, such as an option.
    package static func host(of address: String) -> String? {
        guard isPlain(address), let colon = address.lastIndex(of: ":") else { return nil }
        let host = address[..<colon].filter { $0 != "[" && $0 != "]" }
        return host.isEmpty || host.hasPrefix("-") ? nil : host
    }
}
