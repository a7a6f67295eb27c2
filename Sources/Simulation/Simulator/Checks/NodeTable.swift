// SPDX-License-Identifier: Apache-2.0

import Paxos

/// A value for each node. A world has only about a dozen nodes, so a linear search is faster than
/// hashing their names and keys: with dictionaries, runs take 8 % more time.
struct NodeTable<Value> {
    /// In the order in which the nodes were added.
    private(set) var entries: [(node: NodeID, value: Value)] = []

    subscript(node: NodeID) -> Value? {
        get { entries.first { $0.node == node }?.value }
        set {
            switch (entries.firstIndex { $0.node == node }, newValue) {
            case (let index?, let value?): entries[index].value = value
            case (let index?, nil): entries.remove(at: index)
            case (nil, let value?): entries.append((node, value))
            case (nil, nil): break
            }
        }
    }
}
