// SPDX-License-Identifier: Apache-2.0

import Paxos

/// A proposer that keeps its ballot for the next slot (R13, proposing).
struct ProposerHost<P: Proposing>: Hashable, Sendable {
    let number: Int
    private(set) var attemptsLeft: Int
    let slots: Slot
    private var round: UInt64 = 0
    private var proposer: P?
    private var learner = Learner<ProposedValue>()

    init(number: Int, attempts: Int, slots: Slot) {
        self.number = number
        attemptsLeft = attempts
        self.slots = slots
    }

    private var open: Slot { learner.slot + 1 }

    mutating func stand(_ outcome: inout Outcome<PaxosLetter>) {
        attemptsLeft -= 1
        round += 1
        proposer = P(ballot: Ballot(round: round, owner: PaxosNodes.nodes[number]))
        fetchPromises(&outcome)
    }

    private func fetchPromises(_ outcome: inout Outcome<PaxosLetter>) {
        guard let proposer, open <= slots else { return }
        let prepare = Prepare(ballot: proposer.ballot, slot: open)
        for (index, node) in PaxosNodes.nodes.enumerated() where index >= PaxosNodes.proposers {
            guard !proposer.hasPromise(of: node, for: open) else { continue }
            outcome.letters.append(.prepare(prepare, from: number, to: index))
        }
    }

    mutating func hear(_ letter: PaxosLetter, _ outcome: inout Outcome<PaxosLetter>) {
        switch letter {
        case .promise(let promise, let from, _):
            proposer?.receive(promise, from: PaxosNodes.nodes[from])
        case .accepted(let accepted, let from, _):
            guard let proposed = proposer?.proposed, proposed.slot == open else { return }
            proposer?.receive(accepted, from: PaxosNodes.nodes[from])
            guard let value = proposer?.chosen(by: PaxosNodes.quorum), learner.learn(value) else {
                return
            }
            outcome.told.append("\(PaxosNodes.name(number)) knows: \(value) is chosen")
            outcome.letters.append(.hasChosen(value, by: number))
            for index in PaxosNodes.nodes.indices where index != number && value.slot < slots {
                outcome.letters.append(.decided(value, from: number, to: index))
            }
            fetchPromises(&outcome)
        case .decided(let value, _, _):
            if learner.contradicts(value) {
                outcome.violation = Violation(
                    "oneValueIsChosen",
                    "\(PaxosNodes.name(number)) has decided otherwise than \(value)"
                )
            }
            guard learner.learn(value) else { return }
            fetchPromises(&outcome)
        default: return
        }
        propose(&outcome)
    }

    private mutating func propose(_ outcome: inout Outcome<PaxosLetter>) {
        guard var proposer, open <= slots, proposer.proposed?.slot != open,
            proposer.isPrepared(for: open, by: PaxosNodes.quorum)
        else { return }
        let own = ProposedValue(slot: open, by: number)
        let accept = proposer.propose(own, for: open, quorum: PaxosNodes.quorum)
        self.proposer = proposer
        outcome.told.append(
            "\(PaxosNodes.name(number)) proposes \(accept.value) under \(accept.ballot)"
        )
        for index in PaxosNodes.nodes.indices where index >= PaxosNodes.proposers {
            outcome.letters.append(.accept(accept, from: number, to: index))
        }
    }
}
