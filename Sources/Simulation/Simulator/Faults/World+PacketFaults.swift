// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import Session
import Wire

extension World {
    mutating func transmit(_ packet: Packet, to place: Int) {
        var packet = packet
        packet.source = hosts[packet.from].move
        packet.target = place
        netDice = netLanes.next(packet.from * plan.hosts + packet.to)
        if cuts[packet.from][packet.to] > 0 { return lost(packet) }
        if sickness?.drops(packet) == true { return lost(packet) }
        guard injectsFaults else {
            return carry(packet, for: netDice.pick(plan.delay) + (sickness?.delay(of: packet) ?? 0))
        }
        if netDice.chance(ppm: plan.lossPPM), strikes(.loss, on: packet.from, packet.text) {
            return
        }
        var copies = 1
        if netDice.chance(ppm: plan.duplicationPPM),
            strikes(.duplication, on: packet.from, packet.text)
        {
            copies += 1 + netDice.below(2)
        }
        for _ in 0..<copies {
            var delay = netDice.pick(plan.delay)
            if plan.has(.delay), netDice.one(in: 50),
                strikes(.delay, on: packet.from, packet.text)
            {
                delay += netDice.pickLog(plan.lease / 50...plan.lease * 5)
            }
            if plan.has(.damage), netDice.one(in: 40),
                strikes(.damage, on: packet.from, packet.text)
            {
                var damaged = packet
                damage(&damaged)
                carry(damaged, for: delay)
            } else {
                carry(packet, for: delay)
            }
        }
    }

    mutating func damage(_ packet: inout Packet) {
        switch packet.content {
        case .first, .second: return
        case .letter(var letter, let session):
            packet.damage = spoil(&letter.bytes)
            packet.content = .letter(letter, session: session)
        case .sealed(var datagram):
            packet.damage = spoil(&datagram.bytes)
            packet.content = .sealed(datagram)
        }
    }

    private mutating func spoil(_ bytes: inout [UInt8]) -> Packet.Damage {
        if netDice.one(in: 2) {
            bytes.removeLast(netDice.below(bytes.count) + 1)
            return .cut
        }
        for _ in 0...netDice.below(3) {
            bytes[netDice.below(bytes.count)] ^= 1 << UInt8(netDice.below(8))
        }
        return .flipped
    }

    /// An attacker records datagrams and sends them again, from any address.
    mutating func record(_ packet: Packet) {
        if recorded.count < 64 {
            recorded.append(packet)
        } else {
            recorded[netDice.below(64)] = packet
        }
        guard netDice.one(in: 20),
            strikes(.replay, on: packet.from, "a recorded datagram is sent again")
        else {
            return
        }
        var again = recorded[netDice.below(recorded.count)]
        if netDice.one(in: 4) {
            again = Packet(
                from: netDice.below(plan.hosts),
                to: again.to,
                content: again.content,
                sent: again.sent
            )
        }
        again.source = hosts[again.from].move
        again.target = hosts[again.to].move
        trace.record(now, again.from, .replay, UInt64(again.to), "REPLAYED: \(again.text)")
        carry(again, for: netDice.pickLog(plan.delay.lowerBound...plan.lease * 4))
    }
}
