// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The participants of a `PaxosWorld`, by their indices: the proposers `p1` and `p2`, followed by the
/// acceptors `a1`, `a2` and `a3`.
enum PaxosNodes {
    static let proposers = 0..<2
    static let acceptors = 2..<5

    static let ids = (proposers.lowerBound..<acceptors.upperBound).map { index in
        NodeID(name: name(index), index: index)
    }

    /// Only the acceptors vote.
    static let quorum = Quorum(of: Array(ids[acceptors]))

    static func name(_ index: Int) -> String {
        proposers.contains(index) ? "p\(index + 1)" : "a\(index - acceptors.lowerBound + 1)"
    }
}
