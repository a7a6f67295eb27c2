// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos

/// The changes of leader in a host's file `history`, from which a daemon restores its planned stops.
/// Unlike the real file, this one loses no line in a power cut.
struct HistoryFile {
    private(set) var leaderChanges: [PlannedStops.LeaderChange] = []
    private var newest: (epoch: UInt64, leader: String)?

    /// Notes a decree that the host has learned. It is a change of leader if its epoch is new.
    mutating func append(_ decree: Decree, unixTime: Int) {
        if let newest, newest.epoch != decree.epoch {
            leaderChanges.append((newest.leader, decree.leader.name, decree.state.reason, unixTime))
        }
        newest = (decree.epoch, decree.leader.name)
    }
}
