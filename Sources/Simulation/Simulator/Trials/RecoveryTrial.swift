// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The trial of what happens when the other members meet a recovered survivor (R25, recovery). A world
/// with the fault `recovery` plays it if it still has only one cluster at its end.
struct RecoveryTrial {
    enum Kind: Equatable {
        /// The others have lost power. They return together after the recovery, and must give way.
        case lostMajority
        /// The others were running all along. They restart one after another, and must not give way.
        case mistaken
        /// The others have been paused since that moment, and their packets queue up. They continue
        /// after the recovery, and must give way.
        case pausedMajority(survivor: Int, since: Moment, stopsClocks: Bool)
    }

    let kind: Kind
    /// The members other than the survivor.
    let others: [Int]
    /// The newest decree before the recovery.
    let newest: Decree
    /// How many rounds have been played. Each is long enough for an election, and for a host to give way.
    var round = 0
    /// A host that gives way before this moment has not waited for a new leader.
    var waitsUntil = Moment.zero

    /// Whether the others may elect a leader. Hosts whose clocks stood still cannot know of the outage
    /// before they reach the survivor.
    var mayElect: Bool {
        switch kind {
        case .lostMajority: false
        case .mistaken: true
        case .pausedMajority(_, _, let stopsClocks): stopsClocks
        }
    }
}
