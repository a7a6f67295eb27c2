// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

struct ReplicaRules {
    private var acceptances: [(ballot: Ballot, decree: DecreeID, by: NodeID)] = []
    private var decrees: [Decree] = []
    private var leaders: [(epoch: UInt64, by: Int)] = []

    /// Whether the first decree existed from the start.
    private let beginsDecided: Bool

    init<R>(of stage: ClusterWorld<ReplicaHost<R>>, beginsDecided: Bool) {
        self.beginsDecided = beginsDecided
        stage.forEachMark { letter in
            switch letter {
            case .hasAccepted(let ballot, let decree, let by):
                acceptances.append((ballot, decree, ReplicaNodes.nodes[by]))
            case .holds(let decree): decrees.append(decree)
            case .hasLed(let epoch, let by): leaders.append((epoch, by))
            case .message: break
            }
        }
    }

    var violation: Violation? {
        oneLeaderPerEpoch ?? chosenNeverChanges ?? decidedIsChosen ?? epochsRiseWithTheLeader
    }

    private var oneLeaderPerEpoch: Violation? {
        for a in leaders {
            for b in leaders where a.epoch == b.epoch && a.by < b.by {
                return Violation(
                    "oneLeaderPerEpoch",
                    "\(ReplicaNodes.name(a.by)) and \(ReplicaNodes.name(b.by)) have both led epoch "
                        + "\(a.epoch)"
                )
            }
        }
        return nil
    }

    private var chosenNeverChanges: Violation? {
        for a in decrees {
            for b in decrees where a.slot == b.slot && a != b {
                return Violation(
                    "chosenNeverChanges",
                    "slot \(a.slot) is decided twice: \(a.leader) leads epoch \(a.epoch), and "
                        + "\(b.leader) leads epoch \(b.epoch)"
                )
            }
        }
        return nil
    }

    /// R12, chosen.
    private var decidedIsChosen: Violation? {
        for decree in decrees where decree.slot > 1 || !beginsDecided {
            let before = decrees.first { $0.slot + 1 == decree.slot }
            guard let voters = decree.slot == 1 ? decree.quorum : before?.quorum else { continue }
            let isChosen = acceptances.contains { accepted in
                accepted.decree == decree.id
                    && voters.isMet { voter in
                        acceptances.contains {
                            $0.decree == decree.id && $0.ballot == accepted.ballot && $0.by == voter
                        }
                    }
            }
            if !isChosen {
                return Violation(
                    "decidedIsChosen",
                    "slot \(decree.slot) is decided without a majority"
                )
            }
        }
        return nil
    }

    /// R13, proposing.
    private var epochsRiseWithTheLeader: Violation? {
        for a in decrees {
            for b in decrees where a.slot + 1 == b.slot {
                let isRight = b.epoch == a.epoch + (a.leader == b.leader ? 0 : 1)
                if !isRight {
                    return Violation(
                        "epochsRiseWithTheLeader",
                        "epoch \(b.epoch) of \(b.leader) follows epoch \(a.epoch) of \(a.leader)"
                    )
                }
            }
        }
        return nil
    }
}
