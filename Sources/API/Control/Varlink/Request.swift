// SPDX-License-Identifier: Apache-2.0

/// A request to electd.
package enum Request: Hashable, Sendable {
    case getLeader
    case getStatus
    case waitLeader(WaitLeader)
    /// Returns the status now and after each event.
    case watch
    /// Holds this host's leadership while the connection is open.
    case hold
    case keepHold
    /// Says which virtual IP `electctl hold-address` has on this host; nil once it is removed.
    case holdAddress(String?)
    case setReady(SetReady)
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

    package var method: Method {
        switch self {
        case .getLeader: .getLeader
        case .getStatus: .getStatus
        case .waitLeader: .waitLeader
        case .watch: .watch
        case .hold: .hold
        case .keepHold: .keepHold
        case .holdAddress: .holdAddress
        case .setReady: .setReady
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

extension Request: JSONWritable {
    /// Writes the parameters, without those that are nil.
    package func write(to writer: inout JSONWriter) {
        writer.object { writer in
            switch self {
            case .getLeader, .getStatus, .watch, .hold, .listMembers, .getTiming, .getMetrics,
                .measure, .getInfo, .keepHold:
                break
            case .holdAddress(let address): writer.field("address", address)
            case .setReady(let report): report.writeFields(to: &writer)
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
