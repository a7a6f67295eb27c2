// SPDX-License-Identifier: Apache-2.0

/// A host that asks to join under the name of a living member.
package struct NameConflict: Hashable, Sendable, Decodable, JSONWritable {
    package let name: String
    package let address: String?
    /// For how many milliseconds the member must be down to be replaced; nil if that needs a command.
    package let replacesAfter: UInt32?

    package init(name: String, address: String?, replacesAfter: UInt32?) {
        self.name = name
        self.address = address
        self.replacesAfter = replacesAfter
    }

    private enum CodingKeys: String, CodingKey {
        case name, address
        case replacesAfter = "replaces_after_ms"
    }

    package func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("name", name)
            writer.field("address", address)
            if let replacesAfter { writer.field("replaces_after_ms", UInt64(replacesAfter)) }
        }
    }
}
