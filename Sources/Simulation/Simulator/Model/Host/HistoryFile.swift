// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos

/// The changes of leader in a host's file `history`, from which a daemon restores its planned stops.
/// Unlike the real file, this one loses no line in a power cut.
struct HistoryFile {
    private struct Leadership {
        let epoch: UInt64
        let leader: String
    }

    private(set) var leaderChanges: [PlannedStops.LeaderChange] = []
    private var newest: Leadership?

    /// Notes a decree that the host has learned. It is a change of leader if its epoch is new.
    mutating func append(_ decree: Decree, unixTime: Int) {
        if let newest, newest.epoch != decree.epoch {
            let change: PlannedStops.LeaderChange = (
                from: newest.leader,
                to: decree.leader.name,
                reason: decree.state.reason,
                unixTime: unixTime
            )
            leaderChanges.append(change)
        }
        newest = Leadership(epoch: decree.epoch, leader: decree.leader.name)
    }
}
