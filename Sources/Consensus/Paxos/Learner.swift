// SPDX-License-Identifier: Apache-2.0

/// A value with a position in the chain of decrees.
public protocol Chained: Hashable, Sendable {
    var slot: Slot { get }
}

/// The newest decree that this node knows to be chosen. Each decree is the whole state, so a node
/// that missed some needs only the newest one (R6, jumps).
public struct Learner<Value: Chained>: Hashable, Sendable {
    /// Nil before the first decree.
    public private(set) var decided: Value?

    /// The slot of the newest decree; 0 before the first decree.
    public var slot: Slot { decided?.slot ?? 0 }

    public init(decided: Value? = nil) {
        self.decided = decided
    }

    /// Takes the decree if it is newer than the known one, and returns whether it was.
    public mutating func learn(_ value: Value) -> Bool {
        guard value.slot > slot else { return false }
        decided = value
        return true
    }

    /// Whether a different decree is known for the same slot, which must never happen.
    public func contradicts(_ value: Value) -> Bool {
        guard let decided, decided.slot == value.slot else { return false }
        return decided != value
    }
}
