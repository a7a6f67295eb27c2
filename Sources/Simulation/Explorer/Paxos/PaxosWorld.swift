// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The world of "Paxos Made Simple": two proposers, three acceptors, and a network that may lose,
/// repeat and reorder messages.
struct PaxosWorld: Hashable, Sendable {
    /// How many ballots each of the proposers may take.
    var ballotCounts = [1, 1]
    /// How many slots the proposers try to decide, one after the other.
    var slotCount: Slot = 1
    /// How many times an acceptor may die. With crashes, each sync is a step of its own, so that a
    /// crash can come before it.
    var crashes: UInt8 = 0

    /// Searches the world. Tests pass broken roles in place of the real ones.
    func explore<AcceptorRole: AcceptorProtocol, ProposerRole: ProposerProtocol>(
        acceptor: AcceptorRole.Type = Acceptor<ProposedValue>.self,
        proposer: ProposerRole.Type = Proposer<ProposedValue>.self,
        depth: Int? = nil,
        progress: (SearchProgress) -> Void = { _ in }
    ) -> SearchResult {
        precondition(ballotCounts.count == PaxosNodes.proposers.count)
        var hosts: [PaxosHost<AcceptorRole, ProposerRole>] = []
        for index in PaxosNodes.proposers {
            let host = ProposerHost<ProposerRole>(
                index: index,
                ballotCount: ballotCounts[index],
                lastSlot: slotCount
            )
            hosts.append(.proposer(host))
        }
        for index in PaxosNodes.acceptors {
            hosts.append(.acceptor(AcceptorHost(index: index, syncsSeparately: crashes > 0)))
        }
        let start = ClusterWorld(hosts, budget: Budget(crashes: crashes)) {
            PaxosProperties($0).violation
        }
        return Search(from: start).run(depth: depth, progress: progress)
    }
}
