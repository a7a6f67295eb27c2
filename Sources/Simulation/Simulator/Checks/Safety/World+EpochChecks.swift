// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Applications use the epoch as a fencing token, so each epoch must have one leader, and epochs
// must only rise.

extension World {
    /// An epoch never has two leaders, and only the host that a decree names leads by it.
    func oneLeaderPerEpoch(on host: Int) {
        guard leads(host), let decree = hosts[host].page.decree else { return }
        let node = hosts[host].node
        guard decree.leader == node else {
            return violate(.oneLeaderPerEpoch, "\(node) leads by a decree of \(decree.leader)")
        }
        let cluster = clusterIndex(of: decree)
        if let earlier = histories[cluster].leadersByEpoch[decree.epoch] {
            guard earlier != node else { return }
            violate(
                .oneLeaderPerEpoch,
                "epoch \(decree.epoch) was led by \(earlier), now by \(node)"
            )
        } else {
            histories[cluster].leadersByEpoch[decree.epoch] = node
        }
    }

    /// The slot and the epoch that a node publishes never go back.
    func epochsNeverGoBack(on host: Int) {
        guard let decree = hosts[host].page.decree else { return }
        let node = hosts[host].node
        if let earlier = history.publications[node],
            earlier.slot > decree.slot || earlier.epoch > decree.epoch
        {
            violate(
                .epochsNeverGoBack,
                "\(node) published slot \(earlier.slot) epoch \(earlier.epoch), then slot "
                    + "\(decree.slot) epoch \(decree.epoch)"
            )
        } else {
            history.publications[node] = (slot: decree.slot, epoch: decree.epoch)
        }
    }

    /// A host never shows a leader of an older epoch, even after it has lost its disk and
    /// become another node (R5d, learned decrees).
    func epochsNeverGoBackOnAHost(_ host: Int) {
        let page = hosts[host].page
        guard page.standing != .unsure, let decree = page.decree else { return }
        let cluster = clusterIndex(of: decree)
        let shownEpoch = hostHistories[host].shownEpoch
        let shownCluster = hostHistories[host].shownCluster
        // A host that was set up again may have joined a cluster that knows nothing of its last
        // one.
        let areEpochsComparable =
            cluster == shownCluster || histories[cluster].parent == shownCluster
        if areEpochsComparable, decree.epoch < shownEpoch {
            violate(
                .epochsNeverGoBackOnAHost,
                "\(hostLabel(host)) shows epoch \(decree.epoch) after \(shownEpoch)"
            )
        }
        hostHistories[host].shownEpoch = decree.epoch
        hostHistories[host].shownCluster = cluster
    }
}
