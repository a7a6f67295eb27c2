// SPDX-License-Identifier: Apache-2.0

import GoldenFile
import Paxos
import Testing

@testable import Election

@Suite struct MemberTableTests {
    private static let entry = Heartbeat.TableEntry(writeNumber: 1, isHeard: true)
    private var members = (1...20).map(Self.member)
    private var whole = Heartbeat(
        ballot: Ballot(round: 5, owner: ThreeVoters.n1),
        slot: 5,
        sentAt: .zero,
        lease: .milliseconds(500),
        leaseLeft: .milliseconds(500),
        table: Array(repeating: entry, count: 20)
    )
    private var sent = SentTable()
    private var heard = HeardTable()

    private static func member(_ number: UInt8) -> MemberEntry {
        MemberEntry(id: node("n\(number)", number), role: number <= 3 ? .voter : .observer)
    }

    private mutating func beat(to index: Int) -> Heartbeat {
        sent.update(to: whole, of: members)
        return sent.shorten(whole, for: members[index].id)
    }

    private mutating func acknowledge(_ heartbeat: Heartbeat, by index: Int) {
        var ack = Ack(
            ballot: heartbeat.ballot,
            slot: heartbeat.slot,
            sentAt: .zero,
            lease: .zero,
            durableSlot: 5,
            writeNumber: 1
        )
        ack.tableVersion = heard.version(under: heartbeat.ballot)
        sent.acknowledged(ack, by: members[index].id)
    }

    /// Returns the places that each heartbeat has carried; nil for the whole table.
    private mutating func exchange(_ count: Int, with index: Int) -> [[Int]?] {
        (0..<count).map { _ in
            let heartbeat = beat(to: index)
            _ = heard.merge(heartbeat, of: members)
            acknowledge(heartbeat, by: index)
            return heartbeat.changes?.entries.map(\.index)
        }
    }

    @Test("an idle heartbeat has one entry, and a change is in the next heartbeat")
    mutating func idle() {
        var indices = exchange(2, with: 9)
        whole.table[12].hints.isReady = false
        indices += exchange(2, with: 9)
        #expect(indices == [nil, [9], [9, 12], [9]])
    }

    @Test("an observer gets the write numbers of the voters, and all others when it gets a vote")
    mutating func writeNumbers() {
        var indices = exchange(1, with: 9)
        for index in whole.table.indices { whole.table[index].writeNumber += 1 }
        indices += exchange(1, with: 9)
        members[9].role = .voter
        whole.slot = 6
        indices += exchange(1, with: 9)
        #expect(indices == [nil, [0, 1, 2, 9], nil])
    }

    @Test("a host that has lost its table gets the whole one")
    mutating func missed() {
        var indices = exchange(1, with: 9)
        heard = HeardTable()
        indices += exchange(3, with: 9)
        #expect(indices == [nil, [9], nil, [9]])
    }

    @Test("a voter has the leader's table after each heartbeat, whatever was lost or late before")
    mutating func lossy() {
        var random = SplitMix64(seed: firstSeed)
        var late = beat(to: 1)
        for number in UInt8(21)...250 {
            let index = 2 + Int(random.below(18))
            switch random.below(12) {
            case 0: whole.ballot = Ballot(round: whole.ballot.round + 1, owner: ThreeVoters.n1)
            case 1, 2:
                members.remove(at: index)
                whole.table.remove(at: index)
                members.append(Self.member(number))
                whole.table.append(Self.entry)
                whole.slot += 1
            case 3...7: whole.table[index].isHeard.toggle()
            default: whole.table[index].writeNumber += 1
            }
            let heartbeat = beat(to: 1)
            if random.below(3) == 0 {
                late = heartbeat
                continue
            }
            let table = heard.merge(heartbeat, of: members)
            #expect(table == whole.table)
            if random.below(3) > 0 { acknowledge(heartbeat, by: 1) }
            if late.slot == whole.slot, late.ballot == whole.ballot {
                _ = heard.merge(late, of: members)
            }
        }
    }

    @Test("the receiver's entry alone shows an old image of its disk")
    mutating func olderImage() {
        var host = ThreeVoters.candidate { _, _ in nil }
        let own = TableChanges.Change(index: 1, entry: .init(writeNumber: 99, isHeard: true))
        whole.table = []
        whole.tableVersion = 7
        whole.changes = TableChanges(since: 7, entries: [own])
        host.hear(.heartbeat(whole), slot: 5, from: ThreeVoters.n1)
        #expect(host.events.contains(.olderImage(told: 99, own: 9, by: ThreeVoters.n1)))
    }
}
