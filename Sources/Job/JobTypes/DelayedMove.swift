// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// A move for `priority` or `lost unit` that is due, but which the leader puts off.
package struct DelayedMove: Hashable, Sendable, Decodable {
    package enum Cause: String, Sendable, Decodable {
        // How the last move to the successor has failed.
        case unready, election, silent, shutdown
        case missedRenewals = "missed-renewals"
        // What is wrong with the successor now.
        case suspect
        case missingUnit = "missing-unit"
        // What keeps the job on the leader.
        case stoppedUnit = "stopped-unit"
        case abortedStop = "aborted-stop"
        case scheduledRun = "scheduled-run"
    }

    package let to: String
    package let cause: Cause
    /// When the delay ends at the latest, in nanoseconds; nil if that is unknown.
    package let until: Int64?

    package init(to: String, _ cause: Cause, until: Instant? = nil) {
        self.to = to
        self.cause = cause
        self.until = until?.nanoseconds
    }

    private enum CodingKeys: String, CodingKey {
        case to, cause
        case until = "until_boottime_ns"
    }
}
