// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// A value for each node. There are about a dozen nodes, so a search is faster than hashing name
/// and key: with dictionaries, runs take 8 % more time.
struct NodeTable<Value> {
    private var entries: [(node: NodeID, value: Value)] = []

    subscript(node: NodeID) -> Value? {
        entries.first { $0.node == node }?.value
    }

    func map<Text>(_ text: ((node: NodeID, value: Value)) -> Text) -> [Text] { entries.map(text) }

    mutating func change(
        _ node: NodeID,
        from first: @autoclosure () -> Value,
        _ change: (inout Value) -> Void
    ) {
        if let index = entries.firstIndex(where: { $0.node == node }) {
            change(&entries[index].value)
        } else {
            entries.append((node, first()))
        }
    }

    mutating func set(_ value: Value, of node: NodeID) {
        if let index = entries.firstIndex(where: { $0.node == node }) {
            entries[index].value = value
        } else {
            entries.append((node, value))
        }
    }
}
