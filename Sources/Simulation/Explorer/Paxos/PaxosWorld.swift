// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The world of "Paxos Made Simple": two proposers, three acceptors, and an arbitrary network.
struct PaxosWorld: Hashable, Sendable {
    /// How many ballots each proposer takes.
    var attempts: [Int]
    var slots: Slot
    /// How many times an acceptor may die. Above 0, each sync is a step of its own.
    var crashes: Int

    init(attempts: [Int] = [1, 1], slots: Slot = 1, crashes: Int = 0) {
        precondition(attempts.count == PaxosNodes.proposers, "\(attempts)")
        self.attempts = attempts
        self.slots = slots
        self.crashes = crashes
    }

    func explore<A: Accepting, P: Proposing>(
        acceptor: A.Type = Acceptor<ProposedValue>.self,
        proposer: P.Type = Proposer<ProposedValue>.self,
        depth: Int? = nil,
        progress: (Int, Int, Int) -> Void = { _, _, _ in }
    ) -> Findings {
        var hosts: [PaxosHost<A, P>] = []
        for (number, attempts) in attempts.enumerated() {
            hosts.append(
                .proposer(ProposerHost(number: number, attempts: attempts, slots: slots))
            )
        }
        for number in PaxosNodes.proposers..<PaxosNodes.nodes.count {
            hosts.append(.acceptor(AcceptorHost(number: number, syncsLater: crashes > 0)))
        }
        let budget = Budget(crashes: UInt8(crashes))
        let stage = ClusterWorld(hosts, letters: [], budget: budget) {
            PaxosRules(of: $0).violation
        }
        return Search(from: stage).run(depth: depth, progress: progress)
    }
}
