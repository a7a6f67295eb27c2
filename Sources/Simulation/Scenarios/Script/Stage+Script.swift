// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

// The interpreter of scripts, and its commands for time and for the network.

extension Stage {
    private static let notePrefix = "# "

    /// Plays these commands as a preparation, and then begins the diagram.
    convenience init(_ commands: String...) {
        self.init()
        hiddenKinds.formUnion([.canvass, .join])
        for command in commands { run(command) }
        beginDiagram()
        clearLog()
    }

    /// Plays commands that are part of the source code, so that a wrong one is a programming error.
    func run(_ commands: String...) {
        for command in commands {
            do { try play(command) } catch { preconditionFailure("\(command): \(error)") }
        }
    }

    /// Plays one line. A line that begins with `#` is a sentence for the diagram.
    func play(_ line: String) throws(ScriptError) {
        if line.first == Self.notePrefix.first {
            return drawNote(String(line.dropFirst(Self.notePrefix.count)))
        }
        var words = ScriptWords(line)
        guard let verb = words.nextIfPresent() else { return }
        if let verb = SetupVerb(rawValue: verb) {
            try play(verb, &words)
        } else if let verb = TimeVerb(rawValue: verb) {
            try play(verb, &words)
        } else if let verb = NetworkVerb(rawValue: verb) {
            try play(verb, &words)
        } else if let verb = HostVerb(rawValue: verb) {
            try play(verb, on: nextHost(&words), &words)
        } else if let verb = EachHostVerb(rawValue: verb) {
            let named = try words.rest().map(host(named:))
            for host in named.isEmpty ? hosts : named { play(verb, on: host) }
        } else {
            throw ScriptError("no story has the word '\(verb)'")
        }
    }

    func host(named label: String) throws(ScriptError) -> Host {
        guard let host = host(label) else { throw ScriptError("there is no host '\(label)'") }
        return host
    }

    func nextHost(_ words: inout ScriptWords) throws(ScriptError) -> Host {
        try host(named: words.next())
    }

    private func play(_ verb: TimeVerb, _ words: inout ScriptWords) throws(ScriptError) {
        switch verb {
        case .advance: advance(by: try words.nextSpan())
        case .settle: settle()
        case .setPacketDelay: packetDelay = try words.nextSpan()
        case .setSyncTime: syncTime = try words.nextSpan()
        case .setExtraDelay:
            let host = try nextHost(&words)
            host.extraDelay = try words.nextSpan()
        case .slew:
            let host = try nextHost(&words)
            host.ownClock.setRate(ppm: try words.nextPPM(), at: now)
        }
    }

    private func play(_ verb: NetworkVerb, _ words: inout ScriptWords) throws(ScriptError) {
        switch verb {
        case .show where words.peek == "all": hiddenKinds = []
        case .show where words.peek == "less": hiddenKinds = PacketKind.routine
        case .show: hiddenKinds.subtract(try words.rest().map(ScriptWords.packetKind))
        case .hide: hiddenKinds.formUnion(try words.rest().map(ScriptWords.packetKind))
        case .hold: holds.append(try words.nextFilter())
        case .unhold: holds = []
        case .deliver: for packet in try takeHeldPackets(words.nextFilter()) { deliver(packet) }
        case .drop:
            for packet in try takeHeldPackets(words.nextFilter()) { log("\(packet) (dropped)") }
        case .duplicate:
            let originals = heldBack
            for packet in try takeHeldPackets(words.nextFilter()) { deliver(packet) }
            heldBack = originals
        case .cut: cuts.append(try words.nextFilter())
        case .partition: partition(into: words.rest().split(separator: "|").map(Array.init))
        case .heal: cuts = []
        }
    }

    /// Returns the packets in the order in which they were sent.
    private func takeHeldPackets(_ filter: PacketFilter) throws(ScriptError) -> [Packet] {
        let taken = heldBack.filter(filter.matches)
        guard !taken.isEmpty else { throw ScriptError("nothing of that is held back") }
        heldBack.removeAll(where: filter.matches)
        return taken
    }
}
