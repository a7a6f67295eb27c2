// SPDX-License-Identifier: Apache-2.0

/// A node in a story without clocks, which only reacts to messages. Nodes know each other by name.
protocol UntimedNode {
    associatedtype Message: CustomStringConvertible

    /// Takes a message, and returns what the node sends.
    mutating func receive(_ message: Message, from sender: String) -> [Outgoing<Message>]
}

/// A message that a node sends.
enum Outgoing<Message> {
    case send(Message, to: String)
    /// Goes to every node, including the sender.
    case broadcast(Message)
}
