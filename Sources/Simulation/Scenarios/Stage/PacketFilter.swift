// SPDX-License-Identifier: Apache-2.0

/// Selects the packets that a command of a script acts on. Nil stands for any host, or any kind.
struct PacketFilter {
    var from: String?
    var to: String?
    var kind: PacketKind?

    func matches(_ packet: Packet) -> Bool {
        (from == nil || from == packet.from.label)
            && (to == nil || to == packet.to.label)
            && (kind == nil || kind == packet.kind)
    }
}
