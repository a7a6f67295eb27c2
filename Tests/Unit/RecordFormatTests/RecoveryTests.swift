// SPDX-License-Identifier: Apache-2.0

import Election
import ForkIsolation
import GoldenFile
import Paxos
@testable import RecordFormat
import Testing

/// Reading two copies after a crash, with a damaged disk, or from a restored backup.
@Suite struct RecoveryTests {
    private let voter = RecordSample.voter.record

    @Test("an interrupted write leaves the old record or the new one")
    func torn() throws {
        let old = voter.numbered(8)
        let new = voter.numbered(9)
        var slots = RecordSlots<ToyHash>(a: RecordID(8), b: RecordID(7))
        let write = slots.next(new)
        #expect(write.side == .b)
        for count in 0...write.bytes.count {
            var areas = Areas(old, voter.numbered(7))
            areas.perform(write, upTo: count)
            let record = try areas.recovered().record
            #expect(record == (count == write.bytes.count ? new : old), "torn at \(count)")
        }
    }

    @Test("an interrupted write over a longer or shorter copy leaves the old record or the new one")
    func otherLengths() throws {
        let long = voter
        let short = RecordSample.joiner.record
        for (old, new) in [(long, short), (short, long)] {
            var slots = RecordSlots<ToyHash>(a: RecordID(8), b: RecordID(8))
            let write = slots.next(new.numbered(9))
            for count in 0...write.bytes.count {
                var areas = Areas(old.numbered(8), old.numbered(8))
                areas.perform(write, upTo: count)
                let expected = count == write.bytes.count ? new.numbered(9) : old.numbered(8)
                #expect(try areas.recovered().record == expected, "torn at \(count)")
            }
        }
    }

    @Test("blocks that reach the disk in any order leave the old record or the new one")
    func shuffled() throws {
        var chance = SplitMix64(seed: firstSeed)
        let old = voter.numbered(8)
        let new = voter.numbered(9)
        let bytes = RecordCopy.bytes(of: new, ToyHash.self)
        for _ in 0..<200 {
            var areas = Areas(voter.numbered(7), old)
            areas.a += [UInt8](repeating: 0, count: max(0, bytes.count - areas.a.count))
            for start in stride(from: 0, to: bytes.count, by: 64) where chance.below(2) == 0 {
                let range = start..<min(start + 64, bytes.count)
                areas.a.replaceSubrange(range, with: bytes[range])
            }
            let record = try areas.recovered().record
            #expect(record == old || record == new)
            #expect((record == new) == areas.a.starts(with: bytes))
        }
    }

    @Test(
        "a copy with a wrong bit is ignored, and the other is used",
        arguments: RecordSide.allCases
    )
    func damagedCopy(side: RecordSide) throws {
        let record = voter.numbered(8)
        let whole = Areas(record, record)
        for index in whole.a.indices {
            var areas = whole
            let bit: UInt8 = 1 << (index % 8)
            if side == .a { areas.a[index] ^= bit } else { areas.b[index] ^= bit }
            var (recovered, slots) = try areas.recovered()
            #expect(recovered == record)
            // The first write repairs the damaged copy.
            let write = slots.next(record.numbered(9))
            #expect(write.side == side)
        }
    }

    @Test("every wrong bit of a copy is detected")
    func everyBit() {
        let whole = Areas(RecordSample.joiner.record, nil)
        for index in whole.a.indices {
            for bit in 0..<8 {
                var areas = whole
                areas.a[index] ^= 1 << bit
                #expect(areas.recovery() == .lost(.noWholeCopy))
            }
        }
    }

    @Test("two damaged copies are a lost memory")
    func nothingWhole() {
        #expect(Areas(nil, nil).recovery() == .lost(.noWholeCopy))
        var areas = Areas(voter, voter)
        areas.a[100] ^= 1
        areas.b[200] ^= 1
        #expect(areas.recovery() == .lost(.noWholeCopy))
        areas.a = [UInt8](repeating: 0, count: RecordCopy.areaLength)
        #expect(areas.recovery() == .lost(.noWholeCopy))
    }

    @Test("two different copies with one number are a lost memory, two equal ones are not")
    func contradiction() throws {
        var other = voter.numbered(8)
        other.promised = Ballot(round: 500, owner: Sample.db2)
        let areas = Areas(voter.numbered(8), other)
        #expect(areas.recovery() == .lost(.contradiction(RecordID(8))))
        let same = Areas(voter.numbered(8), voter.numbered(8))
        #expect(try same.recovered().record == voter.numbered(8))
    }

    @Test("copies more than one write apart are a lost memory, copies one apart are not")
    func apart() throws {
        let gap = Areas(voter.numbered(8), voter.numbered(10))
        #expect(gap.recovery() == .lost(.apart(RecordID(8), RecordID(10))))
        let swapped = Areas(voter.numbered(10), voter.numbered(8))
        #expect(swapped.recovery() == .lost(.apart(RecordID(8), RecordID(10))))
        let next = Areas(voter.numbered(8), voter.numbered(9))
        #expect(try next.recovered().record == voter.numbered(9))
    }

    @Test("a record with the highest number that is read can be renewed")
    func highestNumber() throws {
        var record = voter
        record.id = RecordID(Ballot.receivedNumberLimit - 1)
        var slots = try Areas(record, record).recovered().slots
        record = slots.renew(record).record
        #expect(record.id.number == Ballot.receivedNumberLimit)
        let reason = "its write number is \(Ballot.receivedNumberLimit)"
        let unreadable = Unreadable(file: "record", reason: reason)
        #expect(Areas(record, record).recovery() == .unreadable(unreadable))
    }

    @Test("another identity's record is a lost memory; a single copy of it is ignored")
    func foreign() throws {
        var foreign = voter.numbered(9)
        foreign.node = Sample.db2
        #expect(Areas(foreign, foreign).recovery() == .lost(.foreign))
        #expect(Areas(foreign, nil).recovery() == .lost(.foreign))
        var (record, slots) = try Areas(foreign, voter.numbered(3)).recovered()
        #expect(record == voter.numbered(3))
        let write = slots.next(voter.numbered(4))
        #expect(write.side == .a)
    }

    @Test("a copy of a newer release is not read, and does not count as damaged")
    func newerFormat() {
        var bytes = Array(RecordCopy.bytes(of: voter, ToyHash.self).dropLast(32))
        bytes[11] = 2
        var areas = Areas(nil, nil)
        areas.a = sealed(bytes, ToyHash.self)
        guard case .unreadable(let reason) = areas.recovery() else {
            Issue.record("\(areas.recovery())")
            return
        }
        #expect(
            "\(reason)"
                == "the file record is whole, but its format is 2: it was written by another "
                + "release of electd; start that one, nothing was changed"
        )
    }

    @Test(
        "a complete copy with impossible contents is rejected",
        arguments: [
            ([200, 0, 1, 1], "its field 200 has no meaning"),
            ([9, 0, 2, 0, 1], "its field 9 has a wrong length"),
            ([8, 0, 1, 1], "its field 8 out of order"),
        ]
    )
    func unreadableContent(field: [UInt8], reason: String) {
        let bytes = RecordCopy.bytes(of: RecordSample.joiner.record, ToyHash.self)
        var content = Array(bytes.dropLast(32)) + field
        content[71] += UInt8(field.count)
        var areas = Areas(nil, nil)
        areas.b = sealed(content, ToyHash.self)
        let unreadable = Unreadable(file: "record", reason: reason)
        #expect(areas.recovery() == .unreadable(unreadable))
    }

    @Test("each reason says what happens and what to do")
    func sentences() {
        let sentence = """
            the copies in the file record are of writes #8 and #10: this identity has lost its \
            memory and never votes again; electd renames its files and joins again with a new \
            identity; if this host was restored from a backup, never restore the old state again; \
            if it does not join by itself, remove the old member with 'electctl remove'
            """
        #expect("\(StateLoss.apart(RecordID(8), RecordID(10)))" == sentence)
        #expect(StateLoss.noWholeCopy.reason == "both copies in the file record are damaged")
    }
}

/// The order in which copies are written. One complete copy of the newest promise is never touched.
@Suite(.startsProcesses) struct RecordSlotsTests {
    private let voter = RecordSample.voter.record

    private func slots(_ a: UInt64, _ b: UInt64) -> RecordSlots<ToyHash> {
        RecordSlots(a: RecordID(a), b: RecordID(b))
    }

    @Test("a record is written over the older copy, then over the other")
    func quiet() {
        var slots = slots(8, 7)
        let write = slots.next(voter.numbered(9))
        #expect(write.side == .b && write.id == RecordID(9))
        #expect(slots.stored == RecordID(8))
        let tooEarly = slots.mirror()
        #expect(tooEarly == nil)

        slots.done(write)
        #expect(slots.stored == RecordID(9))
        let mirror = slots.mirror()
        #expect(mirror?.side == .a && mirror?.bytes == write.bytes)
        let underWay = slots.mirror()
        #expect(underWay == nil)

        if let mirror { slots.done(mirror) }
        let nothing = slots.mirror()
        #expect(nothing == nil)
        #expect(slots == self.slots(9, 9))
    }

    @Test("successive records alternate, and only the last one is copied to both sides")
    func busy() {
        var slots = slots(8, 8)
        var sides: [RecordSide] = []
        for number in UInt64(9)...12 {
            let write = slots.next(voter.numbered(number))
            sides.append(write.side)
            slots.done(write)
        }
        #expect(sides == [.a, .b, .a, .b])
        let mirror = slots.mirror()
        #expect(mirror?.side == .a)
    }

    @Test("a record that arrives during the second write does not overwrite its source")
    func overtaken() throws {
        var slots = slots(9, 8)
        let first = slots.next(voter.numbered(10))
        slots.done(first)
        let begun = slots.mirror()
        let mirror = try #require(begun)
        #expect(mirror.side == .a)
        let next = slots.next(voter.numbered(11))
        #expect(next.side == .a)
        // The sync of the mirror ends late, when the next record is being written there.
        slots.done(mirror)
        #expect(slots.stored == RecordID(10))
        slots.done(next)
        #expect(slots.stored == RecordID(11))
        let again = slots.mirror()
        #expect(again?.side == .b)
    }

    @Test("a record with a wrong number ends the process")
    func outOfTurn() async {
        await #expect(processExitsWith: .failure) {
            var slots = RecordSlots<ToyHash>(a: RecordID(8), b: RecordID(8))
            _ = slots.next(RecordSample.voter.record.numbered(10))
        }
    }

    @Test("a start writes the record over both copies, the older or damaged one first")
    func renew() throws {
        for (a, b, first) in [(8, 9, RecordSide.a), (9, 8, .b), (9, 9, .a)]
            as [(UInt64, UInt64, RecordSide)]
        {
            var slots = slots(a, b)
            let (record, writes) = slots.renew(voter.numbered(9))
            #expect(record.id == RecordID(10))
            #expect(writes.map(\.side) == [first, first.other])
            #expect(writes.map(\.offset) == writes.map { $0.side == .a ? 0 : 1_048_576 })
            #expect(slots == self.slots(10, 10))
        }
        var slots = RecordSlots<ToyHash>(a: RecordID(9), b: nil)
        let (_, writes) = slots.renew(voter.numbered(9))
        #expect(writes.map(\.side) == [.b, .a])
    }

    @Test("a crash during the writes of a start loses nothing")
    func crashWhileRenewing() throws {
        let small = RecordSample.joiner.record
        var broken = Areas(small.numbered(9), small.numbered(8))
        broken.b[50] ^= 1
        for start in [Areas(small.numbered(8), small.numbered(9)), broken] {
            let before = try start.recovered()
            var slots = before.slots
            let (renewed, writes) = slots.renew(before.record)
            let length = writes[0].bytes.count
            for count in 0...2 * length {
                var areas = start
                areas.perform(writes[0], upTo: count)
                if count > length { areas.perform(writes[1], upTo: count - length) }
                let after = try areas.recovered()
                #expect(after.record == (count < length ? before.record : renewed))
                #expect(after.record.promised == before.record.promised)
            }
        }
    }
}
