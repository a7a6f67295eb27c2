// SPDX-License-Identifier: Apache-2.0

/// The voters, and how many of them must agree.
///
/// Any two majorities of the same voters have a voter in common. All safety rests on that fact.
///
/// Voters are identities, not names (R2, identity): a host that lost its disk is a voter that is
/// silent forever, not one that votes again.
public struct Quorum: Hashable, Sendable {
    public let voters: [NodeID]
    public let needed: Int

    private init(_ voters: [NodeID], needed: Int) {
        for (i, voter) in voters.enumerated() {
            invariant(!voters[..<i].contains(voter), "a voter stands twice in \(voters)")
        }
        self.voters = voters
        self.needed = needed
    }

    public init(of voters: [NodeID]) {
        self.init(voters, needed: voters.count / 2 + 1)
    }

    /// All of these voters, for Phase 1 of the first decree (R10, founding).
    public static func everyone(of voters: [NodeID]) -> Quorum {
        Quorum(voters, needed: max(voters.count, 1))
    }

    public func contains(_ node: NodeID) -> Bool { voters.contains(node) }

    public func isAlone(_ node: NodeID) -> Bool { voters.count == 1 && voters[0] == node }

    /// Whether enough voters satisfy the condition. It is always false if there are no voters.
    @inlinable
    public func isMet(where condition: (NodeID) -> Bool) -> Bool {
        var count = 0
        for voter in voters where condition(voter) {
            count += 1
            if count >= needed { return true }
        }
        return false
    }

    /// The highest value that a quorum reaches: the `needed`-th highest of the voters' values; nil
    /// if too few voters have one.
    @inlinable
    public func reached<Value: Comparable>(by value: (NodeID) -> Value?) -> Value? {
        var values: [Value] = []
        values.reserveCapacity(voters.count)
        for voter in voters {
            guard let value = value(voter) else { continue }
            // Sorts by insertion, the highest value first, because there are few voters.
            let index = values.firstIndex { $0 < value } ?? values.endIndex
            values.insert(value, at: index)
        }
        return values.count >= needed ? values[needed - 1] : nil
    }
}
