// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat

extension World {
    /// An epoch never has two leaders.
    func oneLeaderPerEpoch(_ host: Int) {
        guard leads(host), let decree = hosts[host].page.decree else { return }
        guard decree.leader == hosts[host].node else {
            return violate(
                "oneLeaderPerEpoch",
                "\(hosts[host].node) leads by a decree of \(decree.leader)"
            )
        }
        let own = cluster(of: decree)
        if let before = histories[own].led(hosts[host].node, epoch: decree.epoch) {
            violate(
                "oneLeaderPerEpoch",
                "epoch \(decree.epoch) was led by \(before), now by \(hosts[host].node)"
            )
        }
    }

    /// The epoch that an identity publishes never goes back.
    func epochsNeverGoBack(_ host: Int) {
        guard let decree = hosts[host].page.decree else { return }
        let node = hosts[host].node
        if let before = history.published(node, slot: decree.slot, epoch: decree.epoch) {
            violate(
                "epochsNeverGoBack",
                "\(node) published slot \(before.slot) epoch \(before.epoch), then slot "
                    + "\(decree.slot) epoch \(decree.epoch)"
            )
        }
    }

    /// A host never shows a leader of an older epoch, even after a lost disk.
    /// R5d, also after the host has lost its disk.
    func epochsNeverGoBackOnAHost(_ host: Int) {
        let page = hosts[host].page
        guard page.standing != .unsure, let decree = page.decree else { return }
        let own = cluster(of: decree)
        // A host that was set up again may have joined a cluster that does not know the last one.
        let isRelated =
            own == hostRecords[host].shownCluster
            || histories[own].parent == hostRecords[host].shownCluster
        if isRelated, decree.epoch < hostRecords[host].shownEpoch {
            violate(
                "epochsNeverGoBackOnAHost",
                "n\(host + 1) shows epoch \(decree.epoch) after \(hostRecords[host].shownEpoch)"
            )
        }
        hostRecords[host].shownEpoch = decree.epoch
        hostRecords[host].shownCluster = own
    }
}
