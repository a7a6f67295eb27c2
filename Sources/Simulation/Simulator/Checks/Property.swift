// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The properties that still hold after a disk was copied or an older image was restored.
///
/// A node may then contradict itself, so no majority proves anything. Alarms are true, and there
/// need not be a leader, because a copy that was told votes no longer. But hosts must notice the
/// copies (R23), and each host must agree with its own disk.
enum CopyChecks {
    private static let asked: Set = [
        // Detection.
        "copiesAreNoticed", "copiesAreNotCounted", "toldHostsVoteNoMore", "livingCopiesAreFound",
        // Messages that arrive are those that were sent.
        "whatIsSentIsRead", "whatIsCutShortIsRefused", "nothingIsHeardTwice",
        "onlyWhatWasSentIsHeard", "otherClustersGetNoWord",
        // One host and its disk.
        "recordsAreReadable", "durableThenSent", "failedHostsVoteNoMore", "watchHasNoGap",
    ]

    static func asks(_ property: String) -> Bool { asked.contains(property) }
}
