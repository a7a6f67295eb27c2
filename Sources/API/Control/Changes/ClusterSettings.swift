// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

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
    /// The largest error of a clock's rate, in parts per million. It has no effect.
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
