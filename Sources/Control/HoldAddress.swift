// SPDX-License-Identifier: Apache-2.0

/// The call with which `electctl hold-address` says whether its virtual IP is on this host.
package struct HoldAddress: Hashable, Sendable {
    package static let method = "io.electd.HoldAddress"
    package static let reply = Array(#"{"parameters":{}}"#.utf8) + [0]

    package var isPresent: Bool

    package init(isPresent: Bool) { self.isPresent = isPresent }

    /// The whole Varlink call, including its NUL. It asks for no reply, so that electd serves it
    /// even if the caller has exited by then.
    package func bytes() -> [UInt8] {
        var writer = JSONWriter()
        writer.object { writer in
            writer.field("method", Self.method)
            writer.field("parameters") { $0.object { $0.field("present", isPresent) } }
            writer.field("oneway", true)
        }
        writer.append(0)
        return writer.bytes
    }
}
