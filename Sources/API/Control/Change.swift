// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// A change that an operator can ask for. One decree makes it, or electd refuses it with a reason.
public enum Change: Hashable, Sendable {
    /// Allows a host of this name to join.
    case addMember(name: String, role: MemberRole)
    case removeMember(name: String)
    /// Gives the place of `name` to the member `by`.
    case replaceMember(name: String, by: String)
    case setMember(name: String, MemberSettings)
    /// Hands over the member's leadership and keeps it from leading; this host if the name is nil.
    case drain(name: String?)
    /// Allows a drained member to lead again; this host if the name is nil.
    case undrain(name: String?)
    /// Keeps any other host from becoming the leader, even if the leader fails.
    case pause(milliseconds: UInt64)
    case resume
    case set(ClusterSettings)
}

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

/// The hosts that may join a cluster.
public enum JoinRule: String, CaseIterable, Hashable, Sendable, Decodable {
    /// Any host that has the cluster key.
    case open
    /// Only hosts that an operator has added.
    case approve
}

/// The settings of the cluster, or changes to them. A field that is nil stays as it is.
public struct ClusterSettings: Hashable, Sendable {
    /// The same values by setting, for code that treats all settings alike.
    package var values: SettingsChange = [:]

    public init() {}

    /// The length of the lease, in milliseconds.
    public var lease: UInt32? {
        get { values[.lease] }
        set { values[.lease] = newValue }
    }
    /// The longest time between two heartbeats, in milliseconds.
    public var heartbeat: UInt32? {
        get { values[.heartbeat] }
        set { values[.heartbeat] = newValue }
    }
    /// The largest error of a clock's rate, in parts per million. Only release 0.1.0 uses it.
    public var drift: UInt32? {
        get { values[.drift] }
        set { values[.drift] = newValue }
    }
    /// Whether observers that ask for a vote get one automatically.
    public var autoPromote: Bool? {
        get { values[.autoPromote].map { $0 != 0 } }
        set { values[.autoPromote] = newValue.map { $0 ? 1 : 0 } }
    }
    /// Whether a host that lost its disk gets its old place back automatically.
    public var autoReplace: Bool? {
        get { values[.autoReplace].map { $0 != 0 } }
        set { values[.autoReplace] = newValue.map { $0 ? 1 : 0 } }
    }
    /// The largest number of voters that automatic promotion makes.
    public var maxVoters: UInt8? {
        get { values[.maxVoters].map { UInt8(clamping: $0) } }
        set { values[.maxVoters] = newValue.map { UInt32($0) } }
    }
    /// How long a member may fail to answer before it is declared down, in milliseconds; 0 means 2
    /// s or 4 leases, whichever is longer.
    public var downAfter: UInt32? {
        get { values[.downAfter] }
        set { values[.downAfter] = newValue }
    }
    public var admission: JoinRule? {
        get { values[.admission].map { $0 == Admission.open.number ? .open : .approve } }
        set {
            values[.admission] = newValue.map { ($0 == .open ? Admission.open : .approve).number }
        }
    }
    /// A better candidate takes over after this time, in milliseconds; 0 means never.
    public var preemptAfter: UInt32? {
        get { values[.preemptAfter] }
        set { values[.preemptAfter] = newValue }
    }
    /// The version of the protocol that the cluster uses.
    public var protocolVersion: UInt8? {
        get { values[.protocolVersion].map { UInt8(clamping: $0) } }
        set { values[.protocolVersion] = newValue.map { UInt32($0) } }
    }
    /// Whether the leader runs the job. With false, no host does.
    public var jobs: Bool? {
        get { values[.jobs].map { $0 != 0 } }
        set { values[.jobs] = newValue.map { $0 ? 1 : 0 } }
    }
}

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

extension ClusterSettings: Decodable, JSONWritable {
    public init(from decoder: any Decoder) throws { self = try clusterSettings(from: decoder) }

    public func write(to writer: inout JSONWriter) { writer.object { writeFields(to: &$0) } }

    func writeFields(to writer: inout JSONWriter) {
        for setting in Setting.allCases {
            guard let value = values[setting] else { continue }
            writer.field(key: setting.key) { writer in
                switch setting.unit {
                case .milliseconds, .partsPerMillion, .count: writer.integer(value)
                case .yesOrNo: writer.boolean(value != 0)
                case .admission: writer.string(setting.text(value))
                }
            }
        }
    }
}

/// The reply to a change that has been decided.
public struct ChangeReply: Hashable, Sendable, Decodable, JSONWritable {
    /// The slot of the decree that made the change.
    public var decree: UInt64
    /// The epoch that this host knows after that decree.
    public var epoch: UInt64

    public init(decree: UInt64, epoch: UInt64) {
        self.decree = decree
        self.epoch = epoch
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("decree", decree)
            writer.field("epoch", epoch)
        }
    }
}
