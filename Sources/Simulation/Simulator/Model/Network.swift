// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import Session
import Wire

struct Packet {
    let from: Int
    let to: Int
    var content: Content
    let sent: Moment
    var damage = Damage.none
    /// Numbers of addresses (`Place`).
    var source = 0
    var target = 0

    enum Content {
        /// Sketched sessions.
        case first(session: Int)
        case second(session: Int, run: UInt64)
        case letter(SketchedMessage, session: Int)
        case sealed(Datagram)
    }

    enum Damage {
        case none
        case flipped
        case cut
    }

    var text: String {
        let road = "n\(from + 1) -> n\(to + 1)"
        switch content {
        case .first: return "\(road) handshake"
        case .second: return "\(road) handshake answered"
        case .letter(let letter, _):
            let again = letter.attempt > 0 ? " (again, \(letter.attempt))" : ""
            guard let message = letter.patchText ?? World.decode(letter.bytes)?.description else {
                return "\(road) \(letter.bytes.count) bytes"
            }
            return "\(road) \(message)\(again)"
        case .sealed(let datagram):
            return "\(road) datagram \(datagram.serial), \(datagram.bytes.count) bytes"
        }
    }
}

extension DecodedMessage {
    var text: String {
        switch self {
        case .message(let message): "\(message)"
        case .unusablePatch(let patch): "an unusable patch against slot \(patch.base)"
        case .probe, .probeReply, .unknownKind: "no message"
        }
    }
}

struct SketchedMessage {
    var bytes: [UInt8]
    /// For the trace, which cannot decode a patch.
    var patchText: String?
    /// The number of the message and how often it was sent before, for the trace.
    let number: UInt64
    let attempt: Int
    /// Whether handshake message 3 comes first. The initiator repeats it until it gets a reply.
    let withThird: Bool
}

struct Datagram {
    var bytes: [UInt8]
    /// Copies of a datagram have the same number.
    let serial: UInt64
    /// The message that it carries; nil for a fragment or a handshake.
    let message: [UInt8]?
}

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

    private mutating func damage(_ packet: inout Packet) {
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

    /// A damaged message must not trap, even if a real session would drop it.
    mutating func open(_ packet: Packet, _ bytes: [UInt8]) -> DecodedMessage? {
        if case .none = packet.damage {
            if let arrival = decode(bytes, on: packet.to) { return arrival }
            violate("whatIsSentIsRead", "n\(packet.to + 1) cannot read \(bytes)")
            return nil
        }
        if decode(bytes, on: packet.to) != nil, packet.damage == .cut {
            violate("whatIsCutShortIsRefused", "n\(packet.to + 1) reads \(bytes)")
        }
        trace.record(now, packet.to, .damagedPacket, UInt64(bytes.count), "drops what was damaged")
        return nil
    }

    static func decode(_ bytes: [UInt8]) -> Message? {
        let arrival = try? Message.decode(bytes, digest: MixDigest.self)
        return if case .message(let message)? = arrival { message } else { nil }
    }

    /// Returns a message or an unusable patch; nil for anything else.
    func decode(_ bytes: [UInt8], on host: Int) -> DecodedMessage? {
        let bases =
            abilities(of: host).isEmpty ? nil : hosts[host].process?.inspect { $0.patchBases }
        let arrival = try? Message.decode(bytes, bases: bases ?? [], digest: MixDigest.self)
        switch arrival {
        case .message, .unusablePatch: return arrival
        default: return nil
        }
    }

    /// An older release drops a patch without a reply.
    mutating func handleArrival(
        _ arrival: DecodedMessage,
        on host: Int,
        from node: NodeID,
        _ session: Instant
    ) {
        if case .message(let message) = arrival {
            hear(host, message, from: node, session)
        } else if case .unusablePatch(let patch) = arrival, !abilities(of: host).isEmpty {
            step(host, .unusablePatch(patch, from: node))
        }
    }

    private mutating func lost(_ packet: Packet) {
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
}

struct Place: Hashable, Sendable {
    let host: Int
    /// 0 is the first address.
    let number: Int

    init(_ host: Int, _ number: Int = 0) {
        self.host = host
        self.number = number
    }

    var text: String { number == 0 ? "n\(host + 1):7377" : "n\(host + 1).\(number):7377" }

    init?(_ text: String) {
        let parts = text.dropFirst().prefix { $0 != ":" }.split(separator: ".")
        guard let name = parts.first.flatMap({ Int($0) }), parts.count <= 2 else { return nil }
        let number = parts.count == 2 ? Int(parts[1]) : 0
        guard let number, name >= 1 else { return nil }
        self.init(name - 1, number)
    }

    init?(_ endpoint: SocketAddress) {
        self.init(Int(endpoint.low & 0xffff), Int(endpoint.low >> 16 & 0xff))
        guard self.endpoint == endpoint else { return nil }
    }

    var endpoint: SocketAddress {
        SocketAddress(
            ipv4: (10, UInt8(number), UInt8(host >> 8 & 255), UInt8(host & 255)),
            port: 7377
        )
    }
}

// A host gets another address, and no other host is told. Its next messages show the address:
//
//     n3 ── moves ──▶ n3.2      heartbeats for n3 are lost
//     n3.2 ── canvass ──▶ n1    decrypted: n3 is at n3.2, and n1 answers there
//     n1: a decree, `address`   all others use that address as well
//
// Two hosts that move at the same time cannot always find each other, so no property requires it.

extension Host {
    var place: Place { Place(index, move) }
}

extension World {
    static let places = 4

    mutating func move(_ host: Int) {
        let number = faultDice.below(Self.places)
        guard number != hosts[host].move, host < plan.members else { return }
        hosts[host].move = number
        trace.record(now, host, .newAddress, UInt64(number), "MOVES TO \(hosts[host].place.text)")
    }

    /// Whether the host sends to the present address of the other one.
    func finds(_ host: Int, _ other: Int) -> Bool {
        let place = hosts[other].place
        if place.number == 0 || hosts[host].process?.links[other].heardFrom == place.number {
            return true
        }
        return isWritten(hosts[other].place, of: other, in: hosts[host].page.decree)
    }

    private func isWritten(_ place: Place, of host: Int, in decree: Decree?) -> Bool {
        decree?.state.member(named: hosts[host].node.name)?.allAddresses.contains(place.text)
            ?? false
    }

    /// Replies go to the source address of the newest packet.
    mutating func recordSource(of packet: Packet) {
        guard plan.has(.move), let process = hosts[packet.to].process,
            packet.sent >= process.links[packet.from].heardAt
        else { return }
        process.links[packet.from].heardAt = packet.sent
        process.links[packet.from].heardFrom = packet.source
    }

    /// Reports an address that the decree does not have, by the daemon's own rule.
    mutating func recordPlace(_ host: Int, of node: NodeID, _ place: Place) {
        guard plan.has(.move) || plan.isSealed, let process = hosts[host].process,
            process.isStarted, !process.isPaused
        else { return }
        let decree = hosts[host].page.decree
        let news = process.observedAddresses.observe(place, of: node) {
            decree?.state.member(node)?.addresses.map { [Place($0)].compactMap(\.self) }
        }
        switch news {
        case .elsewhere: step(host, .located(node, address: place.text))
        case .found: step(host, .located(node, address: nil))
        case nil: break
        }
    }

    /// If a new decree has other addresses, the host uses them, and may report earlier ones again.
    mutating func lookElsewhere(_ host: Int, than old: Decree?) {
        let new = hosts[host].page.decree
        guard new?.id != old?.id else { return }
        let now = new?.state.members ?? []
        let before = old?.state.members ?? []
        let isSame =
            now.map(\.id) == before.map(\.id)
            && now.map(\.allAddresses) == before.map(\.allAddresses)
        if isSame { return }
        hosts[host].process?.observedAddresses.reset()
        for member in now where member.allAddresses != old?.state.member(member.id)?.allAddresses {
            for other in hosts.indices where hosts[other].node == member.id {
                beginAnew(host, other)
            }
        }
    }

    /// After the faults, one of two hosts that cannot find each other returns to its first address.
    mutating func restoreLostAddresses() {
        for one in hosts.indices where hosts[one].move > 0 {
            for other in hosts.indices where other > one && hosts[other].move > 0 {
                if willKnow(one, other) || willKnow(other, one) { continue }
                hosts[other].move = 0
                trace.record(now, other, .firstAddress, UInt64(one), "RETURNS TO ITS FIRST ADDRESS")
            }
        }
    }

    private func willKnow(_ host: Int, _ other: Int) -> Bool {
        let newest = histories[cluster(of: host)].newest
        return knows(host, other) && isWritten(hosts[other].place, of: other, in: newest)
    }

    /// Whether the host has the present address of the other one on its disk.
    func knows(_ host: Int, _ other: Int) -> Bool {
        isWritten(hosts[other].place, of: other, in: hosts[host].record?.decided)
    }

    /// A member that runs alone is exempt, because a host learns its own address from others. So
    /// is a full decree.
    var addressesAreWritten: Bool {
        guard plan.has(.move), hasRoom(for: 16) else { return true }
        return hosts.allSatisfy { host in
            let own = cluster(of: host.index)
            guard let newest = histories[own].newest else { return true }
            return host.move == 0 || host.process == nil || !isElectable(own)
                || newest.state.member(host.node) == nil || isAlone(host, by: newest)
                || isWritten(host.place, of: host.index, in: newest)
        }
    }

    private func isAlone(_ host: Host, by decree: Decree) -> Bool {
        !hosts.contains { other in
            other.index != host.index && other.process != nil
                && decree.state.member(other.node) != nil
                && cluster(of: other.index) == cluster(of: host.index)
        }
    }
}
