// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobRules
import Paxos

// Two promises of docs/supervision.adoc, and the properties on which they rest. The third one, at
// least once, is in World+JobProgress.swift.

struct JobWatch {
    /// The host on which the job must continue.
    var protected: Int?
    /// When a daemon last announced a hand-over, or its end.
    var announcedAt: Moment = 0
    var progress = JobProgress()
}

extension World {
    mutating func recordEpoch() {
        guard plan.profile == .jobs, let state = history.newest?.state,
            state.epoch != installation.epoch
        else { return }
        installation.epoch = state.epoch
        installation.isNamed =
            state.cause == .transfer && state.initiator.memberName != nil
        switch state.reason.map(MoveReason.init) {
        case .unready, .shutdown: installation.unreadyMoves += 1
        default: installation.unreadyMoves = 0
        }
        if installation.isNamed { jobWatch.progress.wasComplete = false }
    }
}
