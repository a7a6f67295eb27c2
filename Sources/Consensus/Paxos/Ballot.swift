// SPDX-License-Identifier: Apache-2.0

/// The position of a decree in the chain: 0 before any decree, 1 for the first.
public typealias Slot = UInt64

/// The number under which a proposer asks ("proposal number n" in Paxos Made Simple, 2.2).
///
/// Ballots are totally ordered, and no two proposers share one (R3, ballots).
public struct Ballot: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// At least 1 in every ballot that is sent.
    public let round: UInt64
    /// The only node that may use this ballot. It never uses the ballot again after a restart.
    public let owner: NodeID

    /// Lower than every ballot: the promise of an acceptor that has promised nothing.
    public static let zero = Ballot(round: 0, owner: .nobody)

    /// No round, slot or epoch of this host ever reaches this number (R3).
    public static let roundLimit: UInt64 = 1 << 62
    /// The exclusive upper bound for received rounds, slots and epochs. It leaves ample room to
    /// increment them without reaching `roundLimit`.
    public static let receivedNumberLimit: UInt64 = 1 << 61

    public init(round: UInt64, owner: NodeID) {
        self.round = round
        self.owner = owner
    }

    public static func < (a: Ballot, b: Ballot) -> Bool {
        a.round == b.round ? a.owner < b.owner : a.round < b.round
    }

    /// `3.db2`: round 3 of db2.
    public var description: String { round == 0 ? "none" : "\(round).\(owner)" }
}
