// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// One episode of a fault that keeps returning to the same host, which is then called *sick*. While
/// the episode lasts, the network and the disks ask it which packets to drop and what to delay.
struct RecurringFault {
    enum Symptom: CaseIterable {
        /// The daemon is frozen.
        case frozen
        /// The host receives no packets.
        case deaf
        /// The host's own packets are lost.
        case mute
        /// Packets are lost in both directions.
        case cutOff
        /// Packets reach the host late.
        case latePackets
        /// Each sync takes longer.
        case slowDisk
    }

    let host: Int
    let symptom: Symptom
    /// How long an outage lasts, or by how much packets or syncs are late.
    let duration: TimeSpan

    func drops(_ packet: Packet) -> Bool {
        switch symptom {
        case .deaf: packet.to == host
        case .mute: packet.from == host
        case .cutOff: packet.to == host || packet.from == host
        case .frozen, .latePackets, .slowDisk: false
        }
    }

    func delay(of packet: Packet) -> TimeSpan {
        symptom == .latePackets && packet.to == host ? duration : .zero
    }

    func syncDelay(on syncingHost: Int) -> TimeSpan {
        symptom == .slowDisk && syncingHost == host ? duration : .zero
    }
}
