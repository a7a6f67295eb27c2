// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
import JobTypes

extension DelayedMove: JSONWritable {
    package var message: String {
        "the leadership does not move to \(to) yet, because \(explanation)"
    }

    /// What the operator can do. The remaining time is left out if `now` is nil.
    package func remedy(at now: Instant?) -> String {
        "electd waits \(length(at: now)); to move it now, run "
            + "\(command: "electctl transfer --to \(to)")"
    }

    private func length(at now: Instant?) -> String {
        // Only the suspect host itself knows when its ten minutes end.
        if cause == .suspect { return now == nil ? "for a limited time" : "for up to 10min" }
        guard let until else { return "until you change that" }
        guard let now else { return "for a limited time" }
        return "for up to \((max(now, Instant(nanoseconds: until)) - now).roundedText)"
    }

    private var explanation: String {
        switch cause {
        case .unready: "\(to) became unready during or soon after the last move there"
        case .election: "\(to) lost its lease soon after the last move there"
        case .shutdown: "\(to) or its program stopped during or soon after several moves there"
        case .silent: "\(to) stopped answering during the last move there"
        case .missedRenewals, .suspect: "\(to) has repeatedly renewed its lease too late"
        case .missingUnit: "\(to) lacks a unit or a program of the job"
        case .stoppedUnit: "a unit is stopped here, and would be started there"
        case .abortedStop: "the job did not stop for the last move"
        case .scheduledRun: "a scheduled run is under way"
        }
    }

    package func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("to", to)
            writer.field("cause", cause.rawValue)
            if let until { writer.field("until_boottime_ns", UInt64(clamping: until)) }
        }
    }
}
