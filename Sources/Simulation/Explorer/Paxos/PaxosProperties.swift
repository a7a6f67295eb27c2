// SPDX-License-Identifier: Apache-2.0

import Paxos

struct PaxosRules {
    private var acceptances: [(proposal: Proposal<ProposedValue>, by: Int)] = []
    private var chosen: [ProposedValue] = []
    private var issued: [Accept<ProposedValue>] = []

    init<A, P>(of stage: ClusterWorld<PaxosHost<A, P>>) {
        stage.forEachMark { letter in
            switch letter {
            case .hasAccepted(let proposal, let by): acceptances.append((proposal, by))
            case .hasChosen(let value, _): chosen.append(value)
            case .accept(let accept, _, _): issued.append(accept)
            default: break
            }
        }
    }

    var violation: Violation? { oneValueIsChosen ?? whatIsLearntIsChosen ?? p2c }

    private var majorities: [Proposal<ProposedValue>] {
        var majorities: [Proposal<ProposedValue>] = []
        for (proposal, _) in acceptances where !majorities.contains(proposal) {
            let count = acceptances.count { $0.proposal == proposal }
            if count >= PaxosNodes.quorum.needed { majorities.append(proposal) }
        }
        return majorities
    }

    /// Only a single value is chosen (2.1), in each slot.
    private var oneValueIsChosen: Violation? {
        let majorities = majorities
        for a in majorities {
            for b in majorities where a.value.slot == b.value.slot && a.value != b.value {
                return Violation(
                    "oneValueIsChosen",
                    "\(a.value) under \(a.ballot), and \(b.value) under \(b.ballot)"
                )
            }
        }
        return nil
    }

    /// A process never learns that a value has been chosen unless it actually has been (2.1).
    private var whatIsLearntIsChosen: Violation? {
        if chosen.isEmpty { return nil }
        let majorities = majorities
        for value in chosen where !majorities.contains(where: { $0.value == value }) {
            return Violation("whatIsLearntIsChosen", "\(value) has no majority")
        }
        return nil
    }

    /// P2c (2.2): for every proposal there is a majority that has accepted nothing below its
    /// ballot, or whose highest acceptance below it has the same value.
    private var p2c: Violation? {
        for accept in issued {
            let free = PaxosNodes.nodes.indices.dropFirst(PaxosNodes.proposers)
            let below = acceptances.filter {
                $0.proposal.ballot < accept.ballot && $0.proposal.value.slot == accept.slot
            }
            let silent = free.count { index in !below.contains { $0.by == index } }
            if silent >= PaxosNodes.quorum.needed { continue }
            let allowed = below.filter { $0.proposal.value == accept.value }
                .contains { candidate in
                    let members = free.count { index in
                        !below.contains {
                            $0.by == index && $0.proposal.ballot > candidate.proposal.ballot
                        }
                    }
                    let isIn = !below.contains {
                        $0.by == candidate.by && $0.proposal.ballot > candidate.proposal.ballot
                    }
                    return isIn && members >= PaxosNodes.quorum.needed
                }
            if !allowed {
                return Violation(
                    "P2c",
                    "\(accept.value) is proposed under \(accept.ballot) against what a majority "
                        + "has accepted"
                )
            }
        }
        return nil
    }
}
