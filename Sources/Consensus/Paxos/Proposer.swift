// SPDX-License-Identifier: Apache-2.0

/// One ballot of a proposer: the promises for it, the value proposed under it, and the acceptances.
/// A later run of the process never continues it (R3, ballots).
///
/// A promise for slot s is also good for slot s + 1. The acceptor reported what it held when it
/// promised, and has taken nothing below the ballot since. So Phase 1 runs once (R13, proposing).
///
/// Promises and acceptances are kept in the order of the nodes, so two proposers that received the
/// same ones are equal.
public struct Proposer<Value: Hashable & Sendable>: Hashable, Sendable {
    public let ballot: Ballot

    private struct ReceivedPromise: Hashable, Sendable {
        let node: NodeID
        let slot: Slot
        let accepted: Proposal<Value>?
    }
    private var receivedPromises: [ReceivedPromise] = []

    /// The proposal for the newest slot. A ballot has only one value for each slot (R13).
    public private(set) var proposed: Accept<Value>?
    private var acceptedBy: [NodeID] = []

    public init(ballot: Ballot) {
        self.ballot = ballot
    }

    /// Counts a promise. If a node has promised for two slots, the promise for the lower slot is
    /// kept, because it is good for both.
    public mutating func receive(_ promise: Promise<Value>, from node: NodeID) {
        guard promise.ballot == ballot else { return }
        let pledge = ReceivedPromise(node: node, slot: promise.slot, accepted: promise.accepted)
        guard let index = self.pledge(of: node) else {
            receivedPromises.append(pledge)
            return receivedPromises.sort { $0.node < $1.node }
        }
        if promise.slot < receivedPromises[index].slot { receivedPromises[index] = pledge }
    }

    private func pledge(of node: NodeID) -> Int? {
        for index in receivedPromises.indices where receivedPromises[index].node == node {
            return index
        }
        return nil
    }

    public func hasPromise(of node: NodeID, for slot: Slot) -> Bool {
        pledge(of: node).map { receivedPromises[$0].slot <= slot } ?? false
    }

    // A leader calls the next three functions at every step. They are inlined, so that the proposer
    // is read in place and not copied.

    /// Whether Phase 1 is complete.
    @inline(__always)
    public func isPrepared(for slot: Slot, by quorum: Quorum) -> Bool {
        var missing = quorum.needed
        for index in receivedPromises.indices where receivedPromises[index].slot <= slot {
            if quorum.contains(receivedPromises[index].node) { missing -= 1 }
        }
        return missing <= 0
    }

    /// Whether Phase 1 is complete and no value of an older ballot can have been chosen for this
    /// slot: some quorum of promises reports no value (R14, i). A value of this ballot counts as
    /// well, because it may hide an older one that the node had accepted before.
    @inline(__always)
    public func isClear(for slot: Slot, by quorum: Quorum) -> Bool {
        var missing = quorum.needed
        for index in receivedPromises.indices where receivedPromises[index].slot <= slot {
            // A value that was accepted for an earlier slot does not matter here.
            if receivedPromises[index].slot == slot, receivedPromises[index].accepted != nil {
                continue
            }
            if quorum.contains(receivedPromises[index].node) { missing -= 1 }
        }
        return missing <= 0
    }

    /// The value that must be proposed in place of this host's own, because it may already be
    /// chosen: the reported value with the highest ballot (Paxos Made Simple, P2c).
    @inline(__always)
    public func pending(for slot: Slot, by quorum: Quorum) -> Proposal<Value>? {
        isClear(for: slot, by: quorum) ? nil : highestAccepted(for: slot)
    }

    private func highestAccepted(for slot: Slot) -> Proposal<Value>? {
        var highest: Proposal<Value>?
        for pledge in receivedPromises where pledge.slot == slot {
            guard let accepted = pledge.accepted else { continue }
            if highest.map({ accepted.ballot > $0.ballot }) ?? true { highest = accepted }
        }
        return highest
    }

    /// Phase 2: proposes the pending value, or `own` if there is none. A second call for the same
    /// slot returns the same request (R11, R13).
    public mutating func propose(
        _ own: Value,
        for slot: Slot,
        quorum: Quorum
    ) -> Accept<Value> {
        invariant(isPrepared(for: slot, by: quorum), "slot \(slot) is not prepared: \(self)")
        if let proposed, proposed.slot == slot { return proposed }
        if let proposed {
            invariant(slot > proposed.slot, "slot \(slot) after \(proposed.slot): \(self)")
        }
        let value = pending(for: slot, by: quorum)?.value ?? own
        let accept = Accept(ballot: ballot, slot: slot, value: value)
        proposed = accept
        acceptedBy = []
        return accept
    }

    /// Counts an acceptance of the present proposal, and ignores late ones of earlier proposals.
    public mutating func receive(_ accepted: Accepted, from node: NodeID) {
        guard accepted.ballot == ballot, accepted.slot == proposed?.slot else { return }
        if !acceptedBy.contains(node) { acceptedBy.append(node) }
        acceptedBy.sort()
    }

    /// The proposed value, if a majority of the slot's voters has accepted it. Only the process
    /// that owns the ballot may conclude that a value is chosen (R12, chosen).
    public func chosen(by quorum: Quorum) -> Value? {
        guard let proposed, quorum.isMet(where: { acceptedBy.contains($0) }) else {
            return nil
        }
        return proposed.value
    }
}
