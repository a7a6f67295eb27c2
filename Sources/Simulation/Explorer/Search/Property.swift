// SPDX-License-Identifier: Apache-2.0

/// A guarantee that the explorer checks in every state. Where the simulator has the same guarantee, it
/// has the same name.
package enum Property: String, Sendable {
    // The guarantees of the acceptors and proposers of "Paxos Made Simple".

    /// Only a single value is chosen in each slot.
    case oneValueIsChosen
    /// A proposer learns only a value that a majority has accepted.
    case whatIsLearntIsChosen
    /// An acceptor never returns to a lower ballot, and replies only under a ballot that is on its disk.
    case promisesNeverGoDown
    /// A proposal has the value of the highest earlier vote of some majority, if that majority has voted.
    case p2c = "P2c"

    // The guarantees of whole replicas.

    /// At most one lease page says at any time that its host leads.
    case leasesNeverOverlap
    /// Only the host that a decree names may lead in its epoch.
    case oneLeaderPerEpoch
    /// A lease page never returns to an older slot or epoch.
    case epochsNeverGoBack
    /// The epoch rises by one with each new leader, and stays the same otherwise.
    case epochsRiseWithTheLeader
    /// No two hosts take different decrees as decided in the same slot.
    case chosenNeverChanges
    /// A decided decree has the votes of a majority under one ballot.
    case decidedIsChosen
    /// A lease page shows no decree that is newer than the decree on disk.
    case publishedNeverExceedsDecided
    /// A promise, vote or grant is sent only when the disk has what it depends on.
    case durableThenSent
    /// A host keeps its promises, even across a crash.
    case promisesSurvive
    /// No host warns of a copied disk, another cluster or a contradiction, since these worlds have none.
    case noFalseAlarm
}
