// SPDX-License-Identifier: Apache-2.0

/// Changes to a member's entry. A field that is nil stays as it is.
public struct MemberSettings: Hashable, Sendable {
    /// The valid priorities, as in electd.conf.
    public static let priorities: ClosedRange<Int64> = 0...1000

    public var role: MemberRole?
    /// The member with the highest priority is preferred as the leader; 0 never leads.
    public var priority: UInt16?
    /// All its addresses, at least one. They replace the old ones.
    public var addresses: [String]?
    /// All its labels. They replace the old ones.
    public var labels: Labels?
    /// Limits the change of `labels` to these keys, 1 to 32, so that it does not undo a concurrent
    /// change of other labels.
    public var labelKeys: [String]?

    public init() {}
}

extension MemberSettings {
    func writeFields(to writer: inout JSONWriter) {
        if let role { writer.field("role", role.rawValue) }
        if let priority { writer.field("priority", priority) }
        if let addresses {
            writer.field("addresses", addresses)
        }
        if let labels { writer.field("labels", labels) }
        if let labelKeys { writer.field("label_keys", labelKeys) }
    }
}
