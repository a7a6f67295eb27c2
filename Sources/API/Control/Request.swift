// SPDX-License-Identifier: Apache-2.0

/// A request to electd. The cases never change, because applications may switch over them.
public enum Request: Hashable, Sendable {
    case getLeader
    case getStatus
    case waitLeader(WaitLeader)
    /// Returns the status now and after each event.
    case watch
    /// Holds this host's leadership while the connection is open.
    case hold
    case transfer(Transfer)
    /// Returns the newest decrees, at most `limit`, or all if that is nil.
    case getHistory(limit: UInt64?)
    case listMembers
    case getTiming
    case getMetrics
    case measure
    case change(ChangeRequest)
    case rotateKey(RotateKey)
    case getInfo
    case getInterfaceDescription(interface: String)

    public var method: Method {
        switch self {
        case .getLeader: .getLeader
        case .getStatus: .getStatus
        case .waitLeader: .waitLeader
        case .watch: .watch
        case .hold: .hold
        case .transfer: .transfer
        case .getHistory: .getHistory
        case .listMembers: .listMembers
        case .getTiming: .getTiming
        case .getMetrics: .getMetrics
        case .measure: .measure
        case .change(let asked): asked.change.method
        case .rotateKey: .rotateKey
        case .getInfo: .getInfo
        case .getInterfaceDescription: .getInterfaceDescription
        }
    }
}

/// The methods by name. The IDL describes them.
public enum Method: String, CaseIterable, Hashable, Sendable {
    case getLeader = "io.electd.GetLeader"
    case getStatus = "io.electd.GetStatus"
    case waitLeader = "io.electd.WaitLeader"
    case watch = "io.electd.Watch"
    case hold = "io.electd.Hold"
    case transfer = "io.electd.Transfer"
    case getHistory = "io.electd.GetHistory"
    case listMembers = "io.electd.ListMembers"
    case getTiming = "io.electd.GetTiming"
    case getMetrics = "io.electd.GetMetrics"
    case measure = "io.electd.Measure"
    case addMember = "io.electd.AddMember"
    case removeMember = "io.electd.RemoveMember"
    case replaceMember = "io.electd.ReplaceMember"
    case setMember = "io.electd.SetMember"
    case drain = "io.electd.Drain"
    case undrain = "io.electd.Undrain"
    case pause = "io.electd.Pause"
    case resume = "io.electd.Resume"
    case set = "io.electd.Set"
    case rotateKey = "io.electd.RotateKey"
    case getInfo = "org.varlink.service.GetInfo"
    case getInterfaceDescription = "org.varlink.service.GetInterfaceDescription"

    /// Whether it returns a stream and therefore needs `more`.
    public var streams: Bool { self == .watch || self == .hold }
}

extension Change {
    var method: Method {
        switch self {
        case .addMember: .addMember
        case .removeMember: .removeMember
        case .replaceMember: .replaceMember
        case .setMember: .setMember
        case .drain: .drain
        case .undrain: .undrain
        case .pause: .pause
        case .resume: .resume
        case .set: .set
        }
    }
}

/// The request to hand the leadership over to another host.
public struct Transfer: Hashable, Sendable {
    /// The next leader, or nil for the best candidate.
    public var to: String?
    /// The longest time to wait, in milliseconds; 0 or nil means no limit.
    public var timeoutMilliseconds: UInt64?

    public init(to: String? = nil, timeoutMilliseconds: UInt64? = nil) {
        self.to = to
        self.timeoutMilliseconds = timeoutMilliseconds
    }
}

extension Request: JSONWritable {
    /// Writes the parameters, without those that are nil.
    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            switch self {
            case .getLeader, .getStatus, .watch, .hold, .listMembers, .getTiming, .getMetrics,
                .measure, .getInfo:
                break
            case .getHistory(let limit):
                if let limit { writer.field("limit", limit) }
            case .change(let asked): asked.writeFields(to: &writer)
            case .rotateKey(let asked): asked.writeFields(to: &writer)
            case .waitLeader(let wait): wait.writeFields(to: &writer)
            case .transfer(let transfer):
                if let to = transfer.to { writer.field("to", to) }
                if let timeout = transfer.timeoutMilliseconds {
                    writer.field("timeout_ms", timeout)
                }
            case .getInterfaceDescription(let interface): writer.field("interface", interface)
            }
        }
    }
}
