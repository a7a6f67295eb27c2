// SPDX-License-Identifier: Apache-2.0

/// The call with which `electctl hold-address` says which virtual IP it has on this host.
package struct HoldAddress: Hashable, Sendable {
    package static let method = "io.electd.HoldAddress"
    package static let reply = Array(#"{"parameters":{}}"#.utf8) + [0]

    /// Nil once the address has been removed.
    package var address: String?

    package init(address: String?) { self.address = address }

    /// The whole Varlink call, including its NUL. It asks for no reply, so that electd serves it
    /// even if the caller has exited by then.
    package func bytes() -> [UInt8] {
        Call.bytes(of: Self.method, oneway: true) { $0.object { $0.field("address", address) } }
    }
}
