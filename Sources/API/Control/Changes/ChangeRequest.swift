// SPDX-License-Identifier: Apache-2.0

/// A change, and the options that all changing methods share.
public struct ChangeRequest: Hashable, Sendable {
    public var change: Change
    /// Also make the change if it leaves no spare voter. No change may remove the majority.
    public var force: Bool
    /// The longest time to wait, in milliseconds; 0 or nil means no limit.
    public var timeoutMilliseconds: UInt64?

    public init(_ change: Change, force: Bool = false, timeoutMilliseconds: UInt64? = nil) {
        self.change = change
        self.force = force
        self.timeoutMilliseconds = timeoutMilliseconds
    }

    func writeFields(to writer: inout JSONWriter) {
        switch change {
        case .addMember(let name, let role):
            writer.field("name", name)
            writer.field("role", role.rawValue)
        case .removeMember(let name):
            writer.field("name", name)
        case .replaceMember(let name, let other):
            writer.field("name", name)
            writer.field("by", other)
        case .setMember(let name, let settings):
            writer.field("name", name)
            settings.writeFields(to: &writer)
        case .drain(let name), .undrain(let name):
            if let name { writer.field("name", name) }
        case .pause(let milliseconds): writer.field("duration_ms", milliseconds)
        case .resume: break
        case .set(let settings): settings.writeFields(to: &writer)
        }
        if force { writer.field("force", true) }
        if let timeoutMilliseconds { writer.field("timeout_ms", timeoutMilliseconds) }
    }
}
