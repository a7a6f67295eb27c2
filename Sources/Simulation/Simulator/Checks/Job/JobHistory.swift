// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import JobTypes
import Paxos

/// What the checks remember about the job.
struct JobHistory {
    /// The host on which the job must keep running, because the world has only tolerable faults.
    var protectedHost: Int?
    /// When a daemon last asked the job to stop, or withdrew that request.
    var stopRequestChangedAt = Moment.zero
    var leaderChanges = LeaderChanges()
    var progress = JobProgress()
    /// Whether a leader has run all units of the job together; see `lostUnitsReturn`.
    var wasComplete = false
    /// Since when the leader has lacked a unit although another host could run them all.
    var incompleteSince: Moment?
    /// For each host that wrongly reports the job as running, since when it has done so.
    var falseReportSince: [Int: Moment] = [:]
}

/// How the present leader came to lead.
struct LeaderChanges {
    var epoch: UInt64 = 0
    /// Whether an operator has named this leader in a transfer.
    var isChosenByOperator = false
    /// How many epochs in a row have begun with a hand-over by a leader that was unready or
    /// shutting down.
    var unreadyMoves = 0
}

extension World {
    /// In the profile `jobs`, notes the cause of a new epoch, if there is one.
    func recordLeaderChange() {
        guard plan.profile == .jobs, let state = history.newest?.state,
            state.epoch != jobHistory.leaderChanges.epoch
        else { return }
        var changes = jobHistory.leaderChanges
        changes.epoch = state.epoch
        changes.isChosenByOperator = state.cause == .transfer && state.initiator.memberName != nil
        switch state.reason.map(MoveReason.init) {
        case .unready, .shutdown: changes.unreadyMoves += 1
        default: changes.unreadyMoves = 0
        }
        jobHistory.leaderChanges = changes
        // An operator may choose a host that lacks some of the units.
        if changes.isChosenByOperator { jobHistory.wasComplete = false }
    }
}
