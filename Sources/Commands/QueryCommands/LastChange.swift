// SPDX-License-Identifier: Apache-2.0

import Control
import Election
import JobTypes

extension HistoryEntry {
    /// This decree in plain words, for `electctl status`. The history itself is terse, and cannot be
    /// reworded because programs read it.
    var message: String {
        if Cause(name: cause) == .elected { return "\(leader) became the first leader" }
        if let why = reasonForNewLeader { return "\(leader) took over because \(why)" }
        return memberEvent ?? "\(topic): \(changeWithReason)"
    }

    private var reasonForNewLeader: String? {
        let known = Cause(name: cause)
        return switch known {
        case .expired, .stop, .unhealthy, .recovered: known?.explanation
        case .transfer: reasonForTransfer
        default: nil
        }
    }

    private var reasonForTransfer: String {
        guard let reason else {
            return askedBy.isEmpty
                ? Cause.transfer.explanation
                : "a transfer was requested on \(askedBy)"
        }
        return switch MoveReason(text: reason) {
        case .priority: "it has a higher priority"
        case .noJob: "the previous leader lacked the job"
        case .lostUnit: "the previous leader lacked a part of the job"
        case .missedRenewals: "the previous leader kept renewing its lease too late"
        case .unready(let detail): "the previous leader was not ready" + Self.clause(detail)
        case .shutdown: "the job was told to stop on the previous leader"
        case .steppedDown(let detail): "the previous leader stepped down" + Self.clause(detail)
        case .witness: "the previous leader was a witness, which leads only after a recovery"
        case .other: "the previous leader handed over: \(reason)"
        }
    }

    /// A decree has room for 61 characters of a reason. If it was truncated, its last part is dropped.
    private static func clause(_ detail: String) -> String {
        guard detail.hasSuffix("...") else { return detail.isEmpty ? "" : ": \(detail)" }
        let end = detail.lastIndex { ":;(".contains($0) } ?? detail.startIndex
        let words = detail[..<end].split(separator: " ")
        let complete = words.isEmpty ? "" : ": " + words.joined(separator: " ")
        return complete + " (its journal has the details)"
    }

    /// The change as a sentence, if it is a single event of one member, such as `db3 down`.
    private var memberEvent: String? {
        guard let (name, event) = MemberEvent.parse(change) else { return nil }
        return switch event {
        case .down: "\(name) was declared down"
        case .stopped: "electd was stopped on \(name)"
        case .up: "\(name) is up again"
        case .removed where Cause(name: cause) == .left: "\(name) left the cluster"
        case .removed: "\(name) was removed"
        case .drained: "\(name) was drained"
        case .undrained: "\(name) was undrained"
        case .forgotten: "the ephemeral member \(name) was removed"
        case .changedRole(.observer, .voter): "\(name) became a voter"
        case .changedRole: nil
        case .joined: change
        case .claims(let lock): "\(name) claimed the lock \(lock)"
        case .releases(let lock): "\(name) released the lock \(lock)"
        }
    }

    private var topic: String {
        switch Cause(name: cause) {
        case .settings: "the settings changed"
        case .address: "an address changed"
        default: "the cluster changed"
        }
    }
}
