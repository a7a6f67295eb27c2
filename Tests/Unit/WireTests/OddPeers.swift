// SPDX-License-Identifier: Apache-2.0

import Election
import Glibc
import GoldenFile
import JobTypes
import LongTests
import Paxos
import Testing
import Wire
import Placement

// A host among peers that have the cluster key and send invalid messages. Each message is valid but
// for a few changes. Most requests of the host get a valid reply, so that it can become the leader.
//
//     craft or answer ──▶ bytes ──▶ bend ──▶ decode ──▶ step ──▶ records, messages ──▶ checked

/// The role of the host at its start.
enum OddRole: CaseIterable, Sendable {
    case voter, leader, alone, observer, founder, joiner, removed
}

struct OddPeers {
    static let strangers = [node("db8", 0xD8), node("db9", 0xD9)]
    static let hosts = [Sample.db1, Sample.db2, Sample.db3]
    static let list = InitialList(hosts.map { .init(name: $0.name, addresses: []) })
    let me = Sample.db1
    private var replica: Replica<ToyDigest, JobPolicy>
    var chance: SplitMix64
    /// The time of the host, which has been up for more than a year.
    var now = Instant(nanoseconds: 400 * 86_400_000_000_000)
    var decided: Decree?
    var promised = Ballot.zero
    var accepted: Decree?
    private var replies: [(body: Message.Body, from: NodeID)] = []
    private var writing: [RecordID] = []

    init(_ role: OddRole, seed: UInt64) {
        chance = SplitMix64(seed: seed)
        replica = Replica(seed: seed)
        var record = Record(id: RecordID(9), node: me, origin: .join)
        switch role {
        case .founder: record.origin = .bootstrap(Self.list)
        case .joiner: break
        case .voter, .leader, .alone, .observer, .removed:
            record.decided = Self.decree(role, me)
            record.promised = Ballot(round: 4, owner: role == .leader ? me : Sample.db2)
            record.maxLease = .milliseconds(500)
        }
        decided = record.decided
        promised = record.promised
        var start = Recovered(
            record: record,
            member: MemberEntry(id: me),
            clusterName: "odd",
            settings: Settings(),
            run: 1
        )
        if role == .leader { start.inherited = now + .milliseconds(400) }
        step(.started(start))
        for host in Self.hosts where host != me { greet(host) }
    }

    private static func decree(_ role: OddRole, _ me: NodeID) -> Decree {
        var members = hosts.map { MemberEntry(id: $0) }
        switch role {
        case .alone: members = [MemberEntry(id: me), MemberEntry(id: Sample.db2, role: .observer)]
        case .observer: members[0].role = .observer
        case .removed: members.removeFirst()
        default: break
        }
        let leader = members[0].id == me && role != .voter && role != .observer ? me : Sample.db2
        return Decree(
            ClusterState(
                cluster: ToyDigest.digest([1]),
                slot: 5,
                previous: ToyDigest.digest([2]),
                epoch: 3,
                leader: leader,
                name: "odd",
                settings: Settings(),
                members: members,
                cause: .elected
            ),
            digest: ToyDigest.self
        )
    }

    /// Plays a number of random events, and then stops the host.
    mutating func play(_ count: Int) {
        for _ in 0..<count { turn() }
        step(.asked(.stop))
        for _ in 0..<20 {
            say(anything(), from: anybody(), bends: 2)
            pass()
        }
    }

    private mutating func turn() {
        switch chance.below(22) {
        case 0..<7: say(anything(), from: anybody(), bends: 2)
        case 7..<13:
            guard !replies.isEmpty else { return }
            let reply = replies.removeFirst()
            say(reply.body, from: reply.from, bends: 6)
        case 13..<17: pass()
        case 17:
            let asked = command()
            let force = chance.below(2) == 0
            step(.asked(.command(Ask(id: request(), command: asked, force: force))))
        case 18: greet(anybody())
        case 19:
            var job = LocalJob()
            job.isHeld = chance.below(2) == 0
            step(.asked(.report(job)))
        case 20: step(.asked(.restart(grace: .milliseconds(Int64(chance.below(120_000))))))
        default:
            let text = text()
            step(
                chance.below(2) == 0
                    ? .unreachable(anybody()) : .located(anybody(), address: text)
            )
        }
    }

    // Time, and what the host does.

    private mutating func pass() {
        let long = chance.below(50) == 0
        let span = TimeSpan.milliseconds(Int64(chance.below(long ? 86_400_000 : 300)))
        let end = now + span
        for _ in 0..<20 {
            guard let deadline = replica.deadline, deadline <= end else { break }
            now = max(now, deadline)
            step(.deadline)
        }
        now = end
        step(.deadline)
    }

    private mutating func step(_ input: Input) {
        let effects = replica.step(input, at: now)
        for record in effects.records { check(record) }
        for envelope in effects.messages { check(envelope) }
        let answer = replica.answer(at: now)
        #expect(answer.standing != .leader || answer.decree?.leader == me)
        #expect(answer.validUntil <= now + .milliseconds(120_000))
        // Sometimes the disk is slow.
        while !writing.isEmpty, chance.below(8) > 0 { step(.stored(writing.removeFirst())) }
    }

    /// The host can read its own records, and no number in them decreases.
    private mutating func check(_ record: Record) {
        for decree in [record.decided, record.accepted?.value].compactMap({ $0 }) {
            #expect(throws: Never.self) {
                try Decree(decoding: decree.bytes, digest: ToyDigest.self)
            }
        }
        #expect(record.promised >= promised)
        #expect(record.decided?.slot ?? 0 >= decided?.slot ?? 0)
        #expect(record.decided?.epoch ?? 0 >= decided?.epoch ?? 0)
        decided = record.decided
        promised = record.promised
        accepted = record.accepted?.value
        writing.append(record.id)
    }

    /// Other hosts can read the messages of this host, unless its numbers have reached their limit.
    private mutating func check(_ envelope: Envelope) {
        let message = envelope.message
        let bytes = message.encoded
        if message.slot < 1 << 61 - 1 {
            #expect(throws: Never.self) { try Message.decode(bytes, digest: ToyDigest.self) }
        }
        guard envelope.attempt == 0, replies.count < 50 else { return }
        if let reply = answer(message.body) { replies.append((reply, envelope.to)) }
    }

    private mutating func greet(_ node: NodeID) {
        let heard = [KnownWriteNumber(node: me, number: 1)]
        say(
            .hello(Hello(run: 2, writeNumber: 1, heard: heard, versions: 1...1)),
            from: node,
            bends: 9
        )
    }

    /// The message goes the way of all messages; one of so many is bent before.
    private mutating func say(_ body: Message.Body, from node: NodeID, bends: UInt64) {
        let slot = decided.map { $0.slot - (chance.below(20) == 0 ? 1 : 0) } ?? 0
        let message = Message(cluster: decided?.cluster, slot: slot, body: body)
        var bytes = message.encoded
        if chance.below(bends) == 0 {
            let row = bend(Array(bytes.dropFirst(4)))
            bytes = Array(bytes.prefix(2)) + [UInt8(row.count >> 8), UInt8(row.count & 0xFF)] + row
        }
        guard let arrival = try? Message.decode(bytes, digest: ToyDigest.self),
            case .message(let heard) = arrival
        else { return }
        step(.received(heard, from: node, session: .zero))
    }
}

extension OddPeers {
    /// Changes a few fields of a row, and of the rows inside them, to numbers at the limits and to
    /// texts that no host writes.
    mutating func bend(_ row: [UInt8]) -> [UInt8] {
        guard let fields = Self.fields(row) else { return row }
        var bent: [UInt8] = []
        for field in fields {
            let value = chance.below(4) == 0 ? bend(value: field.value) : field.value
            for _ in 0..<(chance.below(60) == 0 ? 2 : 1) {
                bent += [field.tag, UInt8(value.count >> 8), UInt8(value.count & 0xFF)] + value
            }
        }
        return bent.count < 65_000 ? bent : row
    }

    mutating func bend(value: [UInt8]) -> [UInt8] {
        switch value.count {
        case 1, 2, 4, 8: return Array(word(number()).suffix(value.count))
        // A number and a node.
        case 40...60 where chance.below(2) == 0: return word(number()) + value.dropFirst(8)
        default:
            if let inner = Self.fields(value), !inner.isEmpty { return bend(value) }
            return Array(text().utf8)
        }
    }

    func word(_ value: UInt64) -> [UInt8] {
        (0..<8).map { UInt8(truncatingIfNeeded: value >> (56 - 8 * $0)) }
    }

    static func fields(_ row: [UInt8]) -> [(tag: UInt8, value: [UInt8])]? {
        var fields: [(tag: UInt8, value: [UInt8])] = []
        var index = 0
        while index < row.count {
            guard index + 3 <= row.count else { return nil }
            let length = Int(row[index + 1]) << 8 | Int(row[index + 2])
            guard index + 3 + length <= row.count else { return nil }
            fields.append((row[index], Array(row[index + 3..<index + 3 + length])))
            index += 3 + length
        }
        return fields
    }
}

@Suite struct OddPeersTests {
    @Test("a host survives peers that send invalid messages", .long, arguments: OddRole.allCases)
    func goesOn(_ role: OddRole) {
        for seed in (0..<4).map({ firstSeed &+ $0 }) {
            // Write the seed at once, because a trap would lose buffered output.
            say("wire: odd peers of a \(role), seed \(seed)\n")
            var peers = OddPeers(role, seed: seed)
            peers.play(300)
        }
    }

    private func say(_ line: String) {
        let bytes = Array(line.utf8)
        _ = unsafe write(2, bytes, bytes.count)
    }
}
