// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

enum PageRules {
    static func violation(of page: Answer, after before: Answer, disk: Record) -> Violation? {
        guard let decree = page.decree else { return nil }
        // R5b, learned decrees.
        guard let held = disk.decided, held.slot >= decree.slot else {
            return Violation(
                "publishedNeverExceedsDecided",
                "\(disk.node) publishes slot \(decree.slot), on disk is \(disk.decided?.slot ?? 0)"
            )
        }
        if let old = before.decree, old.slot > decree.slot || old.epoch > decree.epoch {
            return Violation(
                "epochsNeverGoBack",
                "\(disk.node) published slot \(old.slot) epoch \(old.epoch), then slot "
                    + "\(decree.slot) epoch \(decree.epoch)"
            )
        }
        if page.standing == .leader, decree.leader != disk.node {
            return Violation(
                "oneLeaderPerEpoch",
                "\(disk.node) says that it leads epoch \(decree.epoch) of \(decree.leader)"
            )
        }
        return nil
    }
}
