// SPDX-License-Identifier: Apache-2.0

// The commands of a script that show or hide packets, hold them back, repeat them or lose them.

extension Stage {
    func play(_ verb: NetworkVerb, _ words: inout ScriptWords) throws(ScriptError) {
        switch verb {
        case .show where words.peek == "all": hiddenKinds = []
        case .show where words.peek == "less": hiddenKinds = PacketKind.routine
        case .show: hiddenKinds.subtract(try words.rest().map(ScriptWords.packetKind))
        case .hide: hiddenKinds.formUnion(try words.rest().map(ScriptWords.packetKind))
        case .hold: holds.append(try words.nextFilter())
        case .unhold: holds = []
        case .deliver: try deliverHeldPackets(words.nextFilter())
        case .drop:
            for packet in try takeHeldPackets(words.nextFilter()) { log("\(packet) (dropped)") }
        case .duplicate:
            // The packets stay held back, so that they can arrive once more.
            let originals = heldBack
            try deliverHeldPackets(words.nextFilter())
            heldBack = originals
        case .cut: cuts.append(try words.nextFilter())
        case .partition: partition(into: words.rest().split(separator: "|").map(Array.init))
        case .heal: cuts = []
        }
    }

    private func deliverHeldPackets(_ filter: PacketFilter) throws(ScriptError) {
        for packet in try takeHeldPackets(filter) { deliver(packet) }
    }

    /// Removes the matching packets from those that are held back, and returns them oldest first.
    private func takeHeldPackets(_ filter: PacketFilter) throws(ScriptError) -> [Packet] {
        let taken = heldBack.filter(filter.matches)
        guard !taken.isEmpty else { throw ScriptError("nothing of that is held back") }
        heldBack.removeAll(where: filter.matches)
        return taken
    }
}
