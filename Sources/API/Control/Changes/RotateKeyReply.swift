// SPDX-License-Identifier: Apache-2.0

/// The reply of RotateKey.
public struct RotateKeyReply: Hashable, Sendable, Decodable, JSONWritable {
    /// Whether a change of the key is in progress or has just ended. If not, all members have this
    /// key.
    public var isChange: Bool
    /// The members that do not have the new key yet, or this host if it only waits for a leader.
    /// When it is empty, the old key is no longer valid.
    public var without: [String]

    public init(isChange: Bool, without: [String]) {
        self.isChange = isChange
        self.without = without
    }

    private enum CodingKeys: String, CodingKey {
        case isChange = "is_change"
        case without
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writeFields(to: &$0) }
    }

    package func writeFields(to writer: inout JSONWriter) {
        writer.field("is_change", isChange)
        writer.field("without", without)
    }
}
