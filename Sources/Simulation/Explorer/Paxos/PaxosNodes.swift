// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The nodes `p1 p2 a1 a2 a3`.
enum PaxosNodes {
    static let proposers = 2
    static let acceptors = 3

    static func node(_ index: Int) -> NodeID {
        NodeID(name: name(index), key: PublicKey(words: (UInt64(index) + 1, 0, 0, 0)))
    }

    static func name(_ index: Int) -> String {
        index < proposers ? "p\(index + 1)" : "a\(index - proposers + 1)"
    }

    static let nodes = (0..<proposers + acceptors).map(node)
    static let quorum = Quorum(of: Array(nodes[proposers...]))
}
