// SPDX-License-Identifier: Apache-2.0

public struct Proposal<Value: Hashable & Sendable>: Hashable, Sendable {
    public let ballot: Ballot
    public let value: Value

    public init(ballot: Ballot, value: Value) {
        self.ballot = ballot
        self.value = value
    }
}

/// Phase 1a: asks the acceptor to answer nothing below this ballot from now on, and to report
/// what it has accepted.
public struct Prepare: Hashable, Sendable {
    public let ballot: Ballot
    /// The open slot, by the proposer's newest decree.
    public let slot: Slot

    public init(ballot: Ballot, slot: Slot) {
        self.ballot = ballot
        self.slot = slot
    }
}

/// Phase 1b: the promise, and the newest proposal that the acceptor has accepted for this slot.
public struct Promise<Value: Hashable & Sendable>: Hashable, Sendable {
    public let ballot: Ballot
    public let slot: Slot
    public let accepted: Proposal<Value>?

    public init(ballot: Ballot, slot: Slot, accepted: Proposal<Value>?) {
        self.ballot = ballot
        self.slot = slot
        self.accepted = accepted
    }
}

/// Phase 2a: asks the acceptor to accept this value.
public struct Accept<Value: Hashable & Sendable>: Hashable, Sendable {
    public let ballot: Ballot
    public let slot: Slot
    public let value: Value

    public init(ballot: Ballot, slot: Slot, value: Value) {
        self.ballot = ballot
        self.slot = slot
        self.value = value
    }
}

/// Phase 2b: the proposal is accepted. Only the owner of the ballot receives this (R12, chosen).
public struct Accepted: Hashable, Sendable {
    public let ballot: Ballot
    public let slot: Slot

    public init(ballot: Ballot, slot: Slot) {
        self.ballot = ballot
        self.slot = slot
    }
}
