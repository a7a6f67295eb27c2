// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A removed host must exit, but not while the remaining voters still need it (R22, leaving).

extension World {
    /// A removed voter exits only once a majority of the new voters has the decree on disk.
    func removedVotersStay(_ host: Int) {
        guard let decree = hosts[host].record?.decided else { return }
        let history = histories[clusterIndex(of: decree)]
        let wasVoter = history.chosen(decree.slot - 1)?.quorum.contains(hosts[host].node) == true
        guard wasVoter else { return }
        // This reads the history instead of the disks, because a voter may have lost its disk
        // since.
        let isStored = decree.quorum.isMet { (history.storedSlots[$0] ?? 0) >= decree.slot }
        guard !isStored else { return }
        violate(
            .removedVotersStay,
            "\(hosts[host].node) exits before the new voters have slot \(decree.slot) on disk"
        )
    }

    /// An ephemeral member that the cluster has forgotten does not exit, because it must join
    /// again. This is a part of `hostsGetIn`.
    func checkForgottenHostStays(_ host: Int) {
        let node = hosts[host].node
        guard !commands.askedToLeave.contains(node), let removal = history.removal(of: node),
            removal.state.cause == .removed, removal.state.initiator == .proposer
        else { return }
        violate(.hostsGetIn, "\(node) was forgotten in slot \(removal.slot), and exits")
    }

    /// By the end of a world, a removed host has left if it can reach a majority of the next
    /// voters.
    func removedHostsLeave() {
        waive(.strandedHost, if: hosts.contains { pendingRemoval(of: $0) != nil && !mustLeave($0) })
        guard let node = lingeringHost else { return }
        violate(.removedHostsLeave, "\(node) was removed and does not exit")
    }

    /// A removed host that could have left, but still runs.
    var lingeringHost: NodeID? { hosts.first(where: mustLeave)?.node }

    /// The decree that has removed a host that still runs; nil if the host is not expected to exit.
    ///
    /// A host that never knew of its membership asks to join instead of leaving. So does a
    /// forgotten ephemeral member in the profile `passing`, which the property `hostsGetIn` covers.
    private func pendingRemoval(of host: Host) -> Decree? {
        guard host.process != nil, !plan.has(.turnover), let record = host.record,
            record.promised > .zero || record.decided?.state.member(host.node) != nil
        else { return nil }
        return histories[clusterIndex(of: host.index)].removal(of: host.node)
    }

    /// Whether the host is removed, and can reach the members that it must hear from before it
    /// exits.
    private func mustLeave(_ host: Host) -> Bool {
        let cluster = clusterIndex(of: host.index)
        func runs(_ node: NodeID) -> Bool {
            hosts.contains {
                $0.node == node && $0.process != nil && clusterIndex(of: $0.index) == cluster
            }
        }
        guard let removal = pendingRemoval(of: host), let newest = histories[cluster].newest
        else { return false }
        // After a recovery, the old cluster may have lost its majority.
        if hasSeveralClusters, !canElect(in: cluster) { return false }
        guard removal.quorum.isMet(where: runs) else { return false }
        guard plan.has(.move) else { return true }
        // The members no longer contact the removed host, so it must know where one of them is now.
        return hosts.contains { member in
            member.process != nil && newest.state.member(member.node) != nil
                && (member.hasFirstAddress || hasStoredAddress(of: member.index, on: host.index))
        }
    }
}
