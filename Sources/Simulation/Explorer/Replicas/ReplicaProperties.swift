// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The properties that concern several replicas, checked against everything that has happened in a
/// `ReplicaWorld`. `HostChecker` has those that concern only one.
struct ReplicaProperties {
    private var votes: [(ballot: Ballot, decree: DecreeID, voter: NodeID)] = []
    private var decrees: [Decree] = []
    private var leaderships: [(epoch: UInt64, host: Int)] = []
    /// Whether the hosts have chosen the first decree in this world, rather than starting with it.
    private let includesBootstrap: Bool

    init(_ facts: [ReplicaFact], includesBootstrap: Bool) {
        self.includesBootstrap = includesBootstrap
        for fact in facts {
            switch fact {
            case .hasAccepted(let ballot, let id, let host):
                votes.append((ballot, id, ReplicaNodes.ids[host]))
            case .isDecided(let decree): decrees.append(decree)
            case .hasLed(let epoch, let host): leaderships.append((epoch, host))
            case .sent: break
            }
        }
    }

    var violation: Violation? {
        oneLeaderPerEpoch ?? chosenNeverChanges ?? decidedIsChosen ?? epochsRiseWithTheLeader
    }

    private var oneLeaderPerEpoch: Violation? {
        for one in leaderships {
            for other in leaderships where one.epoch == other.epoch && one.host < other.host {
                let names = "\(ReplicaNodes.name(one.host)) and \(ReplicaNodes.name(other.host))"
                return Violation(.oneLeaderPerEpoch, "\(names) have both led epoch \(one.epoch)")
            }
        }
        return nil
    }

    /// No two hosts take different decrees as decided in the same slot.
    private var chosenNeverChanges: Violation? {
        for one in decrees {
            for other in decrees where one.slot == other.slot && one != other {
                return Violation(
                    .chosenNeverChanges,
                    "slot \(one.slot) is decided twice: \(one.leader) leads epoch \(one.epoch), and "
                        + "\(other.leader) leads epoch \(other.epoch)"
                )
            }
        }
        return nil
    }

    /// A decided decree has the votes of a majority under one ballot (R12, chosen).
    private var decidedIsChosen: Violation? {
        for decree in decrees {
            guard let quorum = electorate(of: decree) else { continue }
            let isChosen = votes.contains { vote in
                vote.decree == decree.id
                    && quorum.isMet { voter in
                        votes.contains { $0 == (vote.ballot, decree.id, voter) }
                    }
            }
            if !isChosen {
                return Violation(
                    .decidedIsChosen,
                    "slot \(decree.slot) is decided without a majority"
                )
            }
        }
        return nil
    }

    /// The voters that had to choose a decree; nil if this world has not seen their votes, or their decree.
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
