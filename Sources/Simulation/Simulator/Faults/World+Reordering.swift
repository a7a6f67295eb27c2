// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

extension World {
    func host(of node: NodeID) -> Int? { hosts.indices.first { hosts[$0].node == node } }
}

// Nearly all messages are heartbeats and acks, so random delays and crashes seldom hit the few
// messages of an election. These two faults begin with such a message.
//
//     overtake    n1 ── decided ──────────────────╮
//                 n1 ── release ──▶ n2            ╰──▶ n2     any kinds, on any links
//
//     midRound    n1 ── accept ───▶ n2,  then n1 dies or is cut off

/// The kinds of message that safety depends on.
enum MessageKind: CaseIterable {
    case prepare, promise, accept, accepted, decided, release, heartbeat, ack

    init?(_ body: Message.Body) {
        switch body {
        case .prepare: self = .prepare
        case .promise: self = .promise
        case .accept: self = .accept
        case .accepted: self = .accepted
        case .decided: self = .decided
        case .release: self = .release
        case .heartbeat: self = .heartbeat
        case .ack: self = .ack
        default: return nil
        }
    }
}

/// Messages of one kind wait in front of a host until messages of other kinds have passed them.
struct Holdup {
    let kind: MessageKind
    let senders: [Int]
    /// How many messages must still pass.
    var passes: Int64
    /// The messages continue then, even if too few have passed.
    let until: Moment
    var packets: [Packet] = []
}

extension World {
    /// Called for each message that leaves a host.
    mutating func disturb(_ envelope: Envelope, of host: Int) {
        guard injectsFaults, envelope.attempt == 0,
            let kind = MessageKind(envelope.message.body), kind != .heartbeat, kind != .ack
        else { return }
        // A new ballot begins with a Prepare, and a change of the voters with an Accept.
        if plan.has(.overtake), kind == .prepare || kind == .accept {
            let receiver = hosts.indices.first { hosts[$0].node == envelope.to } ?? host
            for end in [receiver, receiver, host] { holdUp(at: end) }
        }
        if plan.has(.midRound) { interrupt(host, after: kind) }
    }

    private mutating func holdUp(at host: Int) {
        let injected = faultFilter.next(.overtake)
        var dice = Dice(injected, of: plan.seed)
        guard let kind = dice.choose(MessageKind.allCases), !dice.one(in: 3),
            strikes(injected, on: host, "other messages pass each \(kind)")
        else { return }
        let holdup = Holdup(
            kind: kind,
            senders: hosts.indices.filter { _ in !dice.one(in: 4) },
            passes: dice.one(in: 2) ? 1 : dice.pickLog(1...32),
            until: now + dice.pickLog(plan.lease / 4...plan.lease * 4)
        )
        hosts[host].holdups.append(holdup)
        queue.plan(.endHoldups(host: host), at: holdup.until)
    }

    /// Returns true if the packet must wait. Otherwise it passes those that wait.
    mutating func holdsBack(_ packet: Packet) -> Bool {
        let host = packet.to
        guard injectsFaults, !hosts[host].holdups.isEmpty, let kind = packet.kind else {
            return false
        }
        let holder = hosts[host].holdups.firstIndex {
            $0.kind == kind && $0.senders.contains(packet.from)
        }
        if let holder {
            hosts[host].holdups[holder].packets.append(packet)
            return true
        }
        for (index, holdup) in hosts[host].holdups.enumerated()
        where holdup.kind != kind && !holdup.packets.isEmpty {
            hosts[host].holdups[index].passes -= 1
        }
        endHoldups(host)
        return false
    }

    mutating func endHoldups(_ host: Int) {
        for (index, holdup) in hosts[host].holdups.enumerated().reversed()
        where holdup.passes == 0 || holdup.until <= now {
            hosts[host].holdups.remove(at: index)
            for packet in holdup.packets { carry(packet, for: 1) }
        }
    }

    private mutating func interrupt(_ host: Int, after kind: MessageKind) {
        let injected = faultFilter.next(.midRound)
        var dice = Dice(injected, of: plan.seed)
        guard dice.one(in: plan.hosts * 4), strikes(injected, on: host, "after its \(kind)") else {
            return
        }
        let time = dice.pickLog(plan.lease / 4...plan.lease * 4)
        if dice.one(in: 2) { return queue.plan(.turn(host: host, away: time), at: now) }
        let others = hosts.indices.filter { $0 != host && !dice.one(in: 4) }
        cut(others.flatMap { [host * 256 + $0, $0 * 256 + host] }, for: time)
    }
}
