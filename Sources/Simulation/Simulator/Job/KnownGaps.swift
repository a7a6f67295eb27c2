// SPDX-License-Identifier: Apache-2.0

// The cases in which electd does not keep a promise about the job yet. The checks excuse only these,
// and electd(7) names each of them. A rule that closes a gap deletes its line.

import Election
import Jobs

extension World {
    /// A leader that cannot run units still counts as ready, and keeps the leadership.
    var isKnownGapOfLeader: Bool {
        guard let defect = leader.flatMap({ hosts[$0].machine.defect }) else { return false }
        return [.noCompanion, .fullRun, .silentSystemd].contains(defect)
    }

    /// The result of a check expires while the whole host stalls, however long the lease is.
    func isKnownGap(endingJobOn host: Int) -> Bool {
        !setup.ready.checks.isEmpty
            && jobWatch.longestStall * 11 / 10 >= ReadySettings.grace.nanoseconds
    }
}
