// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// A trial in which one voter, the *survivor*, is recovered as a new cluster and then meets the
/// other members (R25, recovery). They must *give way*, which means stop, unless the recovery was a
/// mistake.
///
/// A world with the fault `recovery` plays this trial at its end, if it still has only one cluster.
struct RecoveryTrial {
    enum Kind: Equatable {
        /// The others have lost power. They return together after the recovery, and must give way.
        case lostMajority
        /// The others were running all along. They restart one after another, and must not give
        /// way.
        case mistaken
        /// The others have been frozen from the moment `since`, and their packets queue up. They
        /// continue after the recovery, and must give way.
        case frozenMajority(survivor: Int, since: Moment, stopsClocks: Bool)
    }

    let kind: Kind
    /// The members other than the survivor.
    let others: [Int]
    /// The newest decree before the recovery.
    let newest: Decree
    /// How many rounds have been played. `playRecoveryTrialRound()` says what happens in each.
    var round = 0
    /// A host that gives way before this moment has not waited for a new leader.
    var waitsUntil = Moment.zero
    /// Set once a server has begun to join a survivor that was a witness.
    var handsBackBy: Moment?

    /// Whether the others may elect a leader. After a mistake their cluster is intact, and hosts
    /// whose clocks stood still cannot know of the outage before they reach the survivor.
    var mayElect: Bool {
        switch kind {
        case .lostMajority: false
        case .mistaken: true
        case .frozenMajority(_, _, let stopsClocks): stopsClocks
        }
    }
}
