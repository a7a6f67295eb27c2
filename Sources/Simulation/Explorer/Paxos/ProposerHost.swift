// SPDX-License-Identifier: Apache-2.0

import Paxos

/// A proposer that tries to get its own value chosen in one slot after another, and keeps its ballot
/// from one slot to the next (R13, proposing).
struct ProposerHost<Role: ProposerProtocol>: Hashable, Sendable {
    private let index: Int
    private let lastSlot: Slot
    private(set) var ballotsLeft: Int
    /// The role for the present ballot; nil before the first one.
    private var proposer: Role?
    private var learner = Learner<ProposedValue>()

    init(index: Int, ballotCount: Int, lastSlot: Slot) {
        self.index = index
        self.lastSlot = lastSlot
        ballotsLeft = ballotCount
    }

    var name: String { PaxosNodes.name(index) }

    /// The first slot whose value this proposer does not know.
    private var openSlot: Slot { learner.slot + 1 }

    private var hasProposedInOpenSlot: Bool { proposer?.proposed?.slot == openSlot }

    mutating func takeNewBallot(_ reaction: inout Reaction<PaxosFact>) {
        let previous = proposer?.ballot ?? .zero
        ballotsLeft -= 1
        proposer = Role(ballot: Ballot(round: previous.round + 1, owner: PaxosNodes.ids[index]))
        requestMissingPromises(&reaction)
    }

    mutating func receive(
        _ message: PaxosMessage,
        from sender: Int,
        _ reaction: inout Reaction<PaxosFact>
    ) {
        switch message {
        case .promise(let promise):
            proposer?.receive(promise, from: PaxosNodes.ids[sender])
            proposeIfPrepared(&reaction)
        case .accepted(let accepted): countVote(accepted, of: sender, &reaction)
        case .decided(let value): learn(value, &reaction)
        case .prepare, .accept: break
        }
    }

    private mutating func countVote(
        _ accepted: Accepted,
        of acceptor: Int,
        _ reaction: inout Reaction<PaxosFact>
    ) {
        guard hasProposedInOpenSlot else { return }
        proposer?.receive(accepted, from: PaxosNodes.ids[acceptor])
        guard let value = proposer?.chosen(by: PaxosNodes.quorum), learner.learn(value) else {
            return
        }
        announce(value, &reaction)
        beginNextSlot(&reaction)
    }

    /// Learns a decision that the other proposer has announced.
    private mutating func learn(_ value: ProposedValue, _ reaction: inout Reaction<PaxosFact>) {
        if learner.contradicts(value) {
            reaction.violation = Violation(
                .oneValueIsChosen,
                "\(name) has decided otherwise than \(value)"
            )
        }
        if learner.learn(value) { beginNextSlot(&reaction) }
    }

    /// Notes a decision as a fact, and tells all other participants. Nobody needs to hear of the
    /// last slot, however, and leaving out those messages saves many states.
    private func announce(_ value: ProposedValue, _ reaction: inout Reaction<PaxosFact>) {
        let fact = PaxosFact.hasLearned(value, by: index)
        reaction.facts.append(fact)
        reaction.notes.append(fact.description)
        guard value.slot < lastSlot else { return }
        for other in PaxosNodes.ids.indices where other != index {
            reaction.facts.append(.sent(.decided(value), from: index, to: other))
        }
    }

    private mutating func beginNextSlot(_ reaction: inout Reaction<PaxosFact>) {
        requestMissingPromises(&reaction)
        proposeIfPrepared(&reaction)
    }

    private func requestMissingPromises(_ reaction: inout Reaction<PaxosFact>) {
        guard let proposer, openSlot <= lastSlot else { return }
        let prepare = Prepare(ballot: proposer.ballot, slot: openSlot)
        for acceptor in PaxosNodes.acceptors
        where !proposer.hasPromise(of: PaxosNodes.ids[acceptor], for: openSlot) {
            reaction.facts.append(.sent(.prepare(prepare), from: index, to: acceptor))
        }
    }

    private mutating func proposeIfPrepared(_ reaction: inout Reaction<PaxosFact>) {
        guard var proposer, openSlot <= lastSlot, !hasProposedInOpenSlot,
            proposer.isPrepared(for: openSlot, by: PaxosNodes.quorum)
        else { return }
        let ownValue = ProposedValue(slot: openSlot, proposer: index)
        let accept = proposer.propose(ownValue, for: openSlot, quorum: PaxosNodes.quorum)
        self.proposer = proposer
        reaction.notes.append("\(name) proposes \(accept.value) under \(accept.ballot)")
        for acceptor in PaxosNodes.acceptors {
            reaction.facts.append(.sent(.accept(accept), from: index, to: acceptor))
        }
    }
}
