// SPDX-License-Identifier: Apache-2.0

/// A guarantee that the explorer checks in every state. Where the simulator has the same guarantee, it
/// has the same name.
package enum Property: String, Sendable {
    // Of the acceptors and proposers of "Paxos Made Simple".
    case oneValueIsChosen, whatIsLearntIsChosen, promisesNeverGoDown
    case p2c = "P2c"

    // Of whole replicas.
    case leasesNeverOverlap, oneLeaderPerEpoch, epochsNeverGoBack, epochsRiseWithTheLeader
    case chosenNeverChanges, decidedIsChosen, publishedNeverExceedsDecided
    case durableThenSent, promisesSurvive, noFalseAlarm
}
