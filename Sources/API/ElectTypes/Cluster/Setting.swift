// SPDX-License-Identifier: Apache-2.0

/// The settings that the members of a cluster agree on.
///
/// Records, datagrams, the socket, `electctl set` and the history all read this list.
/// `Sources/API/README.md` has the steps for a new setting.
public enum Setting: UInt8, CaseIterable, Hashable, Sendable {
    // The raw value is the tag of the field on the wire and on disk. It never changes.
    case lease = 1
    case heartbeat = 2
    case drift = 3
    case autoPromote = 4
    case autoReplace = 5
    case maxVoters = 6
    case downAfter = 7
    case admission = 8
    case preemptAfter = 9
    case protocolVersion = 10
    case jobs = 11

    /// The unit of a setting's value.
    public enum Unit: Sendable {
        case milliseconds
        case partsPerMillion
        /// Up to 255.
        case count
        /// 0 is no, 1 is yes.
        case yesOrNo
        /// One of `Admission`.
        case admission
    }

    private var row: (name: String, unit: Unit) {
        switch self {
        case .lease: ("lease", .milliseconds)
        case .heartbeat: ("heartbeat", .milliseconds)
        case .drift: ("drift", .partsPerMillion)
        case .autoPromote: ("auto-promote", .yesOrNo)
        case .autoReplace: ("auto-replace", .yesOrNo)
        case .maxVoters: ("max-voters", .count)
        case .downAfter: ("down-after", .milliseconds)
        case .admission: ("admission", .admission)
        case .preemptAfter: ("preempt-after", .milliseconds)
        case .protocolVersion: ("protocol", .count)
        case .jobs: ("jobs", .yesOrNo)
        }
    }

    /// The name in `electctl set`.
    public var name: String { row.name }

    public var unit: Unit { row.unit }

    /// The key in the JSON of the socket: `auto_promote`, `lease_ms`.
    public var key: String {
        let key = String(name.map { $0 == "-" ? "_" : $0 })
        return switch unit {
        case .milliseconds: key + "_ms"
        case .partsPerMillion: key + "_ppm"
        case .count, .yesOrNo, .admission: key
        }
    }

    /// The size of the value on the wire and on disk, in bytes.
    public var width: Int {
        switch unit {
        case .milliseconds, .partsPerMillion: 4
        case .count, .yesOrNo, .admission: 1
        }
    }

    /// Returns whether the value is valid by itself. The leader checks whether it fits the other
    /// settings.
    public func allows(_ value: UInt32) -> Bool {
        switch unit {
        case .milliseconds, .partsPerMillion: true
        case .count: value <= UInt8.max
        case .yesOrNo: value <= 1
        case .admission: Admission(number: value) != nil
        }
    }

    /// Returns a value as `electctl set` reads it: `300ms`, `yes`.
    public func text(_ value: UInt32) -> String {
        switch unit {
        case .milliseconds: "\(value)ms"
        case .partsPerMillion: "\(value)ppm"
        case .count: "\(value)"
        case .yesOrNo where self == .jobs: value == 0 ? "off" : "on"
        case .yesOrNo: value == 0 ? "no" : "yes"
        case .admission: Admission(number: value)?.rawValue ?? "\(value)"
        }
    }
}

extension Setting {
    /// Returns an argument of `electctl set`, with a time as a person writes it: `lease=1min30s`.
    package func assignment(_ value: UInt32) -> String {
        let time = TimeSpan.milliseconds(value).timeSpan.filter { $0 != " " }
        return "\(name)=\(unit == .milliseconds ? time : text(value))"
    }
}

extension Setting {
    /// The heartbeat for a lease that an operator gives without one.
    package static func defaultHeartbeat(forLease lease: TimeSpan) -> TimeSpan { lease / 10 }
}
