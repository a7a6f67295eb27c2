// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The properties that concern several replicas, checked against everything that has happened in a
/// `ReplicaWorld`. `HostChecker` has those that concern only one.
struct ReplicaProperties {
    private struct Vote: Equatable {
        let ballot: Ballot
        let decree: DecreeID
        let voter: NodeID
    }

    private var votes: [Vote] = []
    private var decrees: [Decree] = []
    private var leaderships: [(epoch: UInt64, host: Int)] = []
    /// Whether the hosts have chosen the first decree in this world, rather than starting with it.
    private let includesBootstrap: Bool

    init(_ facts: [ReplicaFact], includesBootstrap: Bool) {
        self.includesBootstrap = includesBootstrap
        for fact in facts {
            switch fact {
            case .hasAccepted(let ballot, let id, let host):
                votes.append(Vote(ballot: ballot, decree: id, voter: ReplicaNodes.ids[host]))
            case .isDecided(let decree): decrees.append(decree)
            case .hasLed(let epoch, let host): leaderships.append((epoch, host))
            case .sent: break
            }
        }
    }

    var violation: Violation? {
        oneLeaderPerEpoch ?? chosenNeverChanges ?? decidedIsChosen ?? epochsRiseWithTheLeader
    }

    /// No two hosts have led in the same epoch.
    private var oneLeaderPerEpoch: Violation? {
        for first in leaderships {
            for second in leaderships where first.epoch == second.epoch && first.host < second.host
            {
                let names = "\(ReplicaNodes.name(first.host)) and \(ReplicaNodes.name(second.host))"
                return Violation(.oneLeaderPerEpoch, "\(names) have both led epoch \(first.epoch)")
            }
        }
        return nil
    }

    /// No two hosts take different decrees as decided in the same slot.
    private var chosenNeverChanges: Violation? {
        for first in decrees {
            for second in decrees where first.slot == second.slot && first != second {
                return Violation(
                    .chosenNeverChanges,
                    "slot \(first.slot) is decided twice: \(first.leader) leads epoch \(first.epoch), and "
                        + "\(second.leader) leads epoch \(second.epoch)"
                )
            }
        }
        return nil
    }

    /// A decided decree has the votes of a majority under one ballot (R12, chosen).
    private var decidedIsChosen: Violation? {
        for decree in decrees {
            guard let quorum = electorate(of: decree) else { continue }
            if !isChosen(decree.id, by: quorum) {
                return Violation(
                    .decidedIsChosen,
                    "slot \(decree.slot) is decided without a majority"
                )
            }
        }
        return nil
    }

    private func isChosen(_ decree: DecreeID, by quorum: Quorum) -> Bool {
        let ballots = votes.filter { $0.decree == decree }.map(\.ballot)
        return ballots.contains { ballot in
            quorum.isMet { votes.contains(Vote(ballot: ballot, decree: decree, voter: $0)) }
        }
    }

    /// The voters that had to choose a decree: those of the previous decree, or its own in the first slot.
    /// Nil if the previous decree is unknown, or if the first one was chosen before this world began.
    private func electorate(of decree: Decree) -> Quorum? {
        if decree.slot == 1 { return includesBootstrap ? decree.quorum : nil }
        return decrees.first { $0.slot + 1 == decree.slot }?.quorum
    }

    /// The epoch rises by one with each new leader, and stays the same otherwise (R13, proposing).
    private var epochsRiseWithTheLeader: Violation? {
        for old in decrees {
            for new in decrees where new.slot == old.slot + 1 {
                let expectedEpoch = new.leader == old.leader ? old.epoch : old.epoch + 1
                guard new.epoch != expectedEpoch else { continue }
                return Violation(
                    .epochsRiseWithTheLeader,
                    "epoch \(new.epoch) of \(new.leader) follows epoch \(old.epoch) of \(old.leader)"
                )
            }
        }
        return nil
    }
}
