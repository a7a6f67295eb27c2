// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// What the checks of progress demand: if the living hosts can elect a leader, they must all agree
// on one within `electionBound`.

extension World {
    /// Whether any cluster can elect a leader.
    var canElect: Bool { histories.indices.contains { canElect(in: $0) } }

    /// Whether the living hosts can elect a leader in this cluster. A host is *living* unless it is
    /// removed or stays down, even if its daemon does not run at the moment.
    ///
    /// An election may have to begin with an older decree, namely the newest one that a majority of
    /// its own voters holds. That decree and each later one then needs a living majority, and a
    /// living voter that may lead (R22, leaving). Before the first decree, every listed host must be
    /// a founder, and a majority of the voters among them must have kept their disks.
    func canElect(in cluster: Int) -> Bool {
        func isLiving(_ node: NodeID) -> Bool {
            hosts.contains {
                $0.node == node && !$0.isRemoved && !$0.staysDown
                    && clusterIndex(of: $0.index) == cluster
            }
        }
        func hasStored(_ slot: Slot, on node: NodeID) -> Bool {
            hosts.contains {
                $0.node == node && ($0.record?.decided?.slot ?? 0) >= slot
                    && clusterIndex(of: $0.index) == cluster
            }
        }
        let founders = listedHosts
        guard histories[cluster].newest != nil else {
            return founders.allSatisfy(\.isFounder) && keepsFirstVoters()
        }
        for decree in histories[cluster].chosen.reversed() {
            let hasCandidate = decree.quorum.voters.contains {
                isLiving($0) && decree.state.member($0)?.mayLead == true
            }
            guard hasCandidate, decree.quorum.isMet(where: isLiving) else { return false }
            let isStored = decree.quorum.isMet { isLiving($0) && hasStored(decree.slot, on: $0) }
            if isStored { return true }
        }
        // No decree has reached a living majority, so the election may have to begin before the
        // first one.
        return !hasSeveralClusters && founders.allSatisfy { $0.hasFirstIdentity && !$0.staysDown }
    }

    /// Whether one host leads, and all living members follow it by the newest decree. After a
    /// recovery, that must be so in each cluster that can elect a leader.
    var hostsAgree: Bool {
        guard hasSeveralClusters else { return hostsAgree(in: Self.firstCluster) }
        let electableClusters = histories.indices.filter { canElect(in: $0) }
        return !electableClusters.isEmpty && electableClusters.allSatisfy { hostsAgree(in: $0) }
    }

    private func hostsAgree(in cluster: Int) -> Bool {
        guard let newest = histories[cluster].newest else { return false }
        var hasLeader = false
        for host in hosts where !host.staysDown && !host.isRemoved {
            guard newest.state.member(host.node) != nil, clusterIndex(of: host.index) == cluster
            else {
                continue
            }
            // The page of a dead daemon stays, but says nothing about the next one.
            guard host.process != nil, host.page.decree == newest, host.page.standing != .unsure,
                host.page.validUntil > localTime(on: host.index)
            else { return false }
            if host.page.standing == .leader { hasLeader = true }
        }
        return hasLeader
    }
}

extension Host {
    /// Whether the host is still the node that it was at the beginning of the world.
    fileprivate var hasFirstIdentity: Bool { incarnation == 0 }

    /// Whether `electctl init` has prepared the present identity of this listed host.
    fileprivate var isFounder: Bool { hasFirstIdentity || record?.origin ?? .join != .join }
}
