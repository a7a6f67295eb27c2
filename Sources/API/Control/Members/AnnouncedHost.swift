// SPDX-License-Identifier: Apache-2.0

/// A host that may join and has not joined yet.
public struct AnnouncedHost: Hashable, Sendable, Decodable, JSONWritable {
    public var name: String
    /// The role that it will have.
    public var role: MemberRole

    public init(name: String, role: MemberRole) {
        self.name = name
        self.role = role
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("name", name)
            writer.field("role", role.rawValue)
        }
    }
}
