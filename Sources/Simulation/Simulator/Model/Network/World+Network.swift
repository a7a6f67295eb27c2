// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import Session
import Wire

extension World {
    mutating func lost(_ packet: Packet) {
        trace.record(now, packet.from, .packetLost, UInt64(packet.to), "lost: \(packet.text)")
    }

    mutating func carry(_ packet: Packet, for delay: Int64) {
        guard let wait = queueTime(of: packet) else { return lost(packet) }
        queue.plan(.packet(packet), at: now + wait + delay)
    }

    mutating func arrive(_ packet: Packet) {
        // The host has moved since.
        if packet.target != hosts[packet.to].move { return lost(packet) }
        // A packet that was delayed by a fault ends with the faults.
        if !injectsFaults, packet.sent < ending.faultsEndedAt,
            now > ending.faultsEndedAt + plan.delay.upperBound
        {
            return
        }
        let host = packet.to
        guard let process = hosts[host].process, process.isStarted else {
            if plan.has(.hint), hosts[host].process == nil { hint(packet) }
            return
        }
        if process.isPaused {
            if process.inbox.count < 200 {
                hosts[host].process?.inbox.append(.packet(packet))
            }
        } else {
            receive(packet)
        }
    }

    /// No process has the port, so the receiver's kernel replies "port unreachable".
    private mutating func hint(_ packet: Packet) {
        let sender = packet.from
        guard let process = hosts[sender].process, process.isStarted, !process.isPaused,
            cuts[packet.to][sender] == 0, netDice.one(in: 2),
            strikes(.hint, on: sender, "no process runs on n\(packet.to + 1)")
        else { return }
        step(sender, .unreachable(hosts[packet.to].node))
    }

    mutating func dispatch(_ packet: Packet) {
        if finds(packet.from, packet.to) { transmit(packet, to: hosts[packet.to].move) }
    }
}
