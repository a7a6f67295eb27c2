// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials

/// The request of RotateKey: a new cluster key for this host.
public struct RotateKey: Hashable, Sendable, CustomStringConvertible {
    /// The new key, 32 bytes.
    public var key: [UInt8]
    /// Also drop the old key if members that are down do not have the new one.
    public var force: Bool

    public init(key: [UInt8], force: Bool = false) {
        self.key = key
        self.force = force
    }

    /// Hides the key, because printed text ends up in logs.
    public var description: String { "RotateKey" }

    func writeFields(to writer: inout JSONWriter) {
        writer.field("key", Data(key).base64EncodedString())
        if force { writer.field("force", true) }
    }
}
