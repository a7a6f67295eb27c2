// SPDX-License-Identifier: Apache-2.0

/// The acceptor of Paxos: the ballot that one voter has promised, and the proposal that it has
/// accepted for the open slot.
///
/// Both must be on disk before a reply leaves (R4, sync before reply). The acceptor has no disk
/// and no clock, and answers every proposer. The `Voter` in front of it decides which proposer may
/// ask (R8, stickiness).
public struct Acceptor<Value: Hashable & Sendable>: Hashable, Sendable {
    /// The open slot: one above the slot of the newest decree that this node knows.
    public private(set) var slot: Slot
    /// The highest ballot promised so far. Requests under a lower ballot are refused.
    public private(set) var promised: Ballot
    public private(set) var accepted: Proposal<Value>?

    public init(slot: Slot = 1, promised: Ballot = .zero, accepted: Proposal<Value>? = nil) {
        invariant(slot >= 1, "no slot \(slot) is ever open")
        if let accepted {
            invariant(
                accepted.ballot <= promised,
                "accepted \(accepted.ballot) above \(promised)"
            )
        }
        self.slot = slot
        self.promised = promised
        self.accepted = accepted
    }

    /// The reason for a refusal. A refusal changes nothing.
    public enum Denial: Hashable, Sendable {
        /// A higher ballot has been promised. The proposer should hear of it (Paxos Made Simple,
        /// end of 2.2).
        case preempted(by: Ballot)
        /// The slot is decided here. The proposer lags and needs the decree.
        case decided
        /// This node lags and needs the decree.
        case behind
    }

    public enum PrepareAnswer: Hashable, Sendable {
        case promise(Promise<Value>)
        case denied(Denial)
    }

    public enum AcceptAnswer: Hashable, Sendable {
        case accepted(Accepted)
        case denied(Denial)
    }

    private func denial(of ballot: Ballot, slot asked: Slot) -> Denial? {
        if asked < slot { return .decided }
        if asked > slot { return .behind }
        return ballot < promised ? .preempted(by: promised) : nil
    }

    /// Phase 1 (R9, Prepare).
    ///
    /// A repeated request gets the same answer. The paper allows an acceptor to ignore it, but the
    /// first answer may have been lost.
    public mutating func receive(_ prepare: Prepare) -> PrepareAnswer {
        if let denial = denial(of: prepare.ballot, slot: prepare.slot) { return .denied(denial) }
        promised = prepare.ballot
        return .promise(Promise(ballot: promised, slot: slot, accepted: accepted))
    }

    /// Phase 2 (R11, Accept). An acceptance is a promise as well.
    public mutating func receive(_ accept: Accept<Value>) -> AcceptAnswer {
        if let denial = denial(of: accept.ballot, slot: accept.slot) { return .denied(denial) }
        if let accepted, accepted.ballot == accept.ballot {
            invariant(
                accepted.value == accept.value,
                "two values under \(accept.ballot) in slot \(slot)"
            )
        }
        promised = accept.ballot
        accepted = Proposal(ballot: accept.ballot, value: accept.value)
        return .accepted(Accepted(ballot: promised, slot: slot))
    }

    /// Whether this request would give one ballot two values. Then its proposer is broken. The
    /// caller refuses the request, because input from outside must never end the process.
    public func contradicts(_ accept: Accept<Value>) -> Bool {
        guard let accepted, accept.slot == slot else { return false }
        return accepted.ballot == accept.ballot && accepted.value != accept.value
    }

    /// Promises a ballot without a Prepare: this node's own new ballot (R3), or a leader's ballot
    /// that it had not seen (R15).
    public mutating func promise(_ ballot: Ballot) {
        invariant(ballot >= promised, "a promise of \(promised) lowered to \(ballot)")
        promised = ballot
    }

    /// Opens a slot. The promise stays, and what was accepted for a lower slot is
    /// dropped (R6, jumps).
    public mutating func open(_ slot: Slot) {
        invariant(slot > self.slot, "slot \(slot) opened after \(self.slot)")
        self.slot = slot
        accepted = nil
    }
}
