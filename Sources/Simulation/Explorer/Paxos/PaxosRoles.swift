// SPDX-License-Identifier: Apache-2.0

import Paxos

// The two roles of Paxos as protocols, so that a test can replace the real ones with broken ones, and
// show that the search finds their mistakes.

/// The interface of `Acceptor`.
protocol AcceptorProtocol: Hashable, Sendable {
    init()
    var slot: Slot { get }
    var promised: Ballot { get }
    var accepted: Proposal<ProposedValue>? { get }
    mutating func receive(_ prepare: Prepare) -> Acceptor<ProposedValue>.PrepareAnswer
    mutating func receive(_ accept: Accept<ProposedValue>) -> Acceptor<ProposedValue>.AcceptAnswer
    mutating func open(_ slot: Slot)
}

extension Acceptor<ProposedValue>: AcceptorProtocol {
    init() { self.init(slot: 1) }
}

/// The interface of `Proposer`.
protocol ProposerProtocol: Hashable, Sendable {
    init(ballot: Ballot)
    var ballot: Ballot { get }
    var proposed: Accept<ProposedValue>? { get }
    mutating func receive(_ promise: Promise<ProposedValue>, from node: NodeID)
    func isPrepared(for slot: Slot, by quorum: Quorum) -> Bool
    func hasPromise(of node: NodeID, for slot: Slot) -> Bool
    mutating func propose(_ own: ProposedValue, for slot: Slot, quorum: Quorum)
        -> Accept<ProposedValue>
    mutating func receive(_ accepted: Accepted, from node: NodeID)
    func chosen(by quorum: Quorum) -> ProposedValue?
}

extension Proposer<ProposedValue>: ProposerProtocol {}
