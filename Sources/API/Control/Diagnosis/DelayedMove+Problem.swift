// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

extension DelayedMove: JSONWritable {
    func problem(at now: Instant, showsTimes: Bool) -> Problem {
        let left = until.map { (max(now, Instant(nanoseconds: $0)) - now).roundedText }
        // Only the suspect host itself knows when its ten minutes end.
        let limit = cause == .suspect ? "10min" : left
        let time = limit.map { showsTimes ? "for up to \($0)" : "for a limited time" }
        return Problem(
            .moveDelayed,
            "the leadership does not move to \(to) yet, because \(explanation)",
            remedy: "electd waits \(time ?? "until you change that"); to move it now, run "
                + "\(command: "electctl transfer --to \(to)")"
        )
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
