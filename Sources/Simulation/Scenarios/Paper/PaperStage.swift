// SPDX-License-Identifier: Apache-2.0

import Paxos

/// A node in a story without clocks. It only replies to messages.
protocol PaperRole {
    associatedtype Message: CustomStringConvertible
    /// Takes a message and returns what the node sends.
    mutating func receive(_ message: Message, from sender: Int) -> [Outgoing<Message>]
}

/// A message and its recipient.
struct Outgoing<Message> {
    let to: Int
    let message: Message

    /// The same message to every node, the sender included.
    static func toAll(_ message: Message, of count: Int = 3) -> [Outgoing] {
        (0..<count).map { Outgoing(to: $0, message: message) }
    }
}

/// The world of a story as papers tell it: without timeouts, and with messages that arrive when the
/// script says so.
///
/// The naive protocols run here, and so does Paxos in stories about its roles alone.
struct PaperStage<Role: PaperRole> {
    private struct Packet {
        let from: Int
        let to: Int
        let message: Role.Message
    }

    let names: [String]
    var roles: [Role]
    private var inFlight: [Packet] = []
    /// Counts the steps of the script, because only events of one step may share a row of the diagram.
    private var step: Int64 = 0
    private var diagram: Diagram
    private var claims: [Claim] = []

    init(_ names: [String], role: (Int) -> Role) {
        self.names = names
        roles = names.indices.map(role)
        diagram = Diagram(columns: names, showsTime: false, lines: names.map { _ in .follows })
    }

    /// Whether no message is under way to a live node, so that nothing more can happen.
    var isSilent: Bool { inFlight.allSatisfy { isDown($0.to) } }

    private func isDown(_ index: Int) -> Bool { diagram.lines[index] == .down }

    private func at(_ name: String) -> Int {
        guard let index = names.firstIndex(of: name) else {
            preconditionFailure("no node \(name) in this story")
        }
        return index
    }

    /// Lets a node take the initiative, and sends the messages that it returns.
    mutating func run(on name: String, _ action: (inout Role) -> [Outgoing<Role.Message>]) {
        let at = at(name)
        let sent = action(&roles[at])
        dispatch(sent, from: at)
    }

    /// A message to the sender itself arrives at once.
    private mutating func dispatch(_ sent: [Outgoing<Role.Message>], from: Int) {
        for outgoing in sent {
            if outgoing.to == from {
                let more = roles[from].receive(outgoing.message, from: from)
                dispatch(more, from: from)
            } else {
                inFlight.append(Packet(from: from, to: outgoing.to, message: outgoing.message))
            }
        }
    }

    /// Delivers the oldest message to each receiver, all at one moment. With `word` only messages
    /// that begin with it count.
    mutating func deliver(
        _ from: String,
        to receivers: String...,
        word: String = "",
        late: Bool = false
    ) {
        step += 1
        for name in receivers { deliverOldest(at(from), at(name), word, late: late) }
    }

    /// Delivers every message to live nodes, and the replies, until no message is left.
    mutating func deliverAll() {
        while !isSilent {
            step += 1
            for packet in inFlight { deliverOldest(packet.from, packet.to, late: false) }
        }
    }

    private mutating func deliverOldest(_ from: Int, _ to: Int, _ word: String = "", late: Bool) {
        let packet = take(from, to, word)
        draw(packet, isDown(to) ? .lost : late ? .cameLate : .came)
        guard !isDown(to) else { return }
        let sent = roles[to].receive(packet.message, from: from)
        dispatch(sent, from: to)
    }

    private mutating func take(_ from: Int, _ to: Int, _ word: String = "") -> Packet {
        let index = inFlight.firstIndex {
            $0.from == from && $0.to == to && "\($0.message)".hasPrefix(word)
        }
        guard let index else {
            preconditionFailure("no message \(word) from \(names[from]) to \(names[to])")
        }
        return inFlight.remove(at: index)
    }

    /// Loses the oldest message to each receiver.
    mutating func lose(_ from: String, to receivers: String...) {
        step += 1
        for name in receivers { draw(take(at(from), at(name)), .lost) }
    }

    private mutating func draw(_ packet: Packet, _ fate: Diagram.Fate) {
        diagram.add(.arrow(from: packet.from, "\(packet.message)", fate), on: packet.to, at: step)
    }

    /// Writes a remark beside a node's line.
    mutating func annotate(_ name: String, _ mark: Diagram.Mark, _ text: String) {
        step += 1
        diagram.add(.mark(mark, text), on: at(name), at: step)
    }

    /// Writes a sentence across the diagram.
    mutating func annotate(_ text: String) {
        step += 1
        diagram.add(.note(text), at: step)
    }

    /// Crashes a node. Its messages stay under way.
    mutating func crash(_ name: String) {
        annotate(name, .crashes, "crashes")
        diagram.lines[at(name)] = .down
    }

    mutating func claim(_ summary: String, _ holds: Bool) {
        claims.append(Claim(summary: summary, holds: holds))
    }

    consuming func act(_ title: String? = nil) -> Act {
        Act(title: title, diagram: diagram, claims: claims)
    }
}
