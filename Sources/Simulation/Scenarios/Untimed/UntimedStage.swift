// SPDX-License-Identifier: Apache-2.0

import Election

/// The world of a story as papers tell it: there are no timeouts, and a message arrives when the script
/// says so. The naive protocols run here, and so do the bare roles of Paxos.
struct UntimedStage<Node: UntimedNode> {
    private struct Packet {
        let from: String
        let to: String
        let message: Node.Message
    }

    private let names: [String]
    private(set) var nodes: [Node]
    private var inFlight: [Packet] = []
    private var crashed: [String] = []
    /// Advances with each step that is drawn, because only events of one step may share a row.
    private var time = TimeSpan.zero
    private var diagram: Diagram
    private var conclusions: [Conclusion] = []

    /// - Parameter makeNode: Makes the node of each name.
    init(_ names: [String], makeNode: (String) -> Node) {
        self.names = names
        nodes = names.map(makeNode)
        diagram = Diagram(hostNames: names, states: names.map { _ in .follower }, showsTime: false)
    }

    subscript(name: String) -> Node { nodes[column(of: name)] }

    /// Whether no message is under way to a living node, so that nothing more can happen.
    var isQuiet: Bool { inFlight.allSatisfy { isDown($0.to) } }

    // The steps of a script.

    /// Lets a node take the initiative, and sends the messages that it returns.
    mutating func run(on name: String, _ action: (inout Node) -> [Outgoing<Node.Message>]) {
        dispatch(action(&nodes[column(of: name)]), from: name)
    }

    /// Lets a node send a message to the given receivers, or else to all nodes.
    mutating func send(_ message: Node.Message, from sender: String, to receivers: String...) {
        dispatch(
            receivers.isEmpty ? [.broadcast(message)] : receivers.map { .send(message, to: $0) },
            from: sender
        )
    }

    /// Delivers the oldest matching message from the sender to each receiver, all at the same moment.
    ///
    /// - Parameter late: Whether the diagram draws the message as one that was delayed.
    mutating func deliver(
        from sender: String,
        to receivers: String...,
        late: Bool = false,
        where matches: (Node.Message) -> Bool = { _ in true }
    ) {
        beginStep()
        for receiver in receivers {
            deliver(takeOldest(from: sender, to: receiver, where: matches), late: late)
        }
    }

    /// Delivers every message and every reply, until the stage is quiet.
    mutating func deliverAll() {
        while !isQuiet {
            beginStep()
            for packet in inFlight {
                deliver(takeOldest(from: packet.from, to: packet.to), late: false)
            }
        }
    }

    /// Loses the oldest message from the sender to each receiver.
    mutating func lose(from sender: String, to receivers: String...) {
        beginStep()
        for receiver in receivers { draw(takeOldest(from: sender, to: receiver), .lost) }
    }

    /// Crashes a node. The messages that it has sent stay under way.
    mutating func crash(_ name: String) {
        annotate(name, .crash, "crashes")
        crashed.append(name)
        diagram.states[column(of: name)] = .down
    }

    /// Writes a remark beside a node's line.
    mutating func annotate(_ name: String, _ mark: Diagram.Mark, _ text: String) {
        beginStep()
        diagram.add(.mark(mark, text), on: column(of: name), at: time)
    }

    /// Writes a sentence across the diagram.
    mutating func annotate(_ text: String) {
        beginStep()
        diagram.add(.note(text), at: time)
    }

    mutating func conclude(_ summary: String, _ holds: Bool) {
        conclusions.append(Conclusion(summary: summary, holds: holds))
    }

    /// Ends the act. It adds no conclusions of safety, because some protocols here are meant to be
    /// unsafe.
    consuming func finishAct(_ title: String? = nil) -> Act {
        Act(title: title, diagram: diagram, conclusions: conclusions)
    }

    // The network.

    private mutating func dispatch(_ sent: [Outgoing<Node.Message>], from sender: String) {
        for outgoing in sent {
            switch outgoing {
            case .broadcast(let message):
                dispatch(names.map { .send(message, to: $0) }, from: sender)
            case .send(let message, let receiver) where receiver == sender:
                // A message to the sender itself arrives at once.
                run(on: sender) { $0.receive(message, from: sender) }
            case .send(let message, let receiver):
                inFlight.append(Packet(from: sender, to: receiver, message: message))
            }
        }
    }

    private mutating func takeOldest(
        from sender: String,
        to receiver: String,
        where matches: (Node.Message) -> Bool = { _ in true }
    ) -> Packet {
        let index = inFlight.firstIndex {
            $0.from == sender && $0.to == receiver && matches($0.message)
        }
        guard let index else {
            preconditionFailure("no such message is under way from \(sender) to \(receiver)")
        }
        return inFlight.remove(at: index)
    }

    private mutating func deliver(_ packet: Packet, late: Bool) {
        guard !isDown(packet.to) else { return draw(packet, .lost) }
        draw(packet, late ? .deliveredLate : .delivered)
        run(on: packet.to) { $0.receive(packet.message, from: packet.from) }
    }

    // The diagram.

    /// The diagram shows no times here, so the length of a step is arbitrary.
    private mutating func beginStep() { time = time + .milliseconds(1) }

    private mutating func draw(_ packet: Packet, _ fate: Diagram.Fate) {
        let arrow = Diagram.Entry.arrow(
            from: column(of: packet.from),
            label: packet.message.description,
            fate
        )
        diagram.add(arrow, on: column(of: packet.to), at: time)
    }

    private func isDown(_ name: String) -> Bool { crashed.contains(name) }

    private func column(of name: String) -> Int {
        guard let index = names.firstIndex(of: name) else {
            preconditionFailure("no node \(name) in this story")
        }
        return index
    }
}
