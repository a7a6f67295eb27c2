// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat
import Testing

@testable import Simulator

@Suite("parts of a world") struct WorldPartTests {
    @Test("events come in the order of their time, then of their insertion")
    func queue() {
        var queue = EventQueue<Int>()
        var dice = Dice(seed: 5, 1)
        var expected: [(at: Moment, event: Int)] = []
        for event in 0..<500 {
            let at = Moment(dice.below(40))
            queue.plan(event, at: at)
            expected.append((at, event))
        }
        expected.sort { ($0.at, $0.event) < ($1.at, $1.event) }
        for (at, event) in expected {
            let next = queue.next()
            #expect(next?.at == at)
            #expect(next?.event == event)
        }
        #expect(queue.isEmpty)
    }

    @Test(
        "a clock reaches an instant at the computed moment, and a new rate is not a jump",
        arguments: [Int64(-50_000), -1000, 0, 1, 1000, 50_000]
    )
    func clock(ppm: Int64) {
        var clock = HostClock(at: 7_000, reading: 1_000_000, ppm: ppm)
        for ahead in [Int64(0), 1, 999, 1_000_000, 500_000_000, 60_000_000_000, 1 << 48] {
            let instant = Instant(nanoseconds: 1_000_000 + ahead)
            let moment = clock.moment(of: instant)
            #expect(clock.now(at: moment) >= instant)
            if moment > 7_000 { #expect(clock.now(at: moment - 1) < instant) }
        }
        let before = clock.now(at: 900_000_000)
        clock.run(ppm: -ppm, from: 900_000_000)
        #expect(clock.now(at: 900_000_000) == before)
        #expect(clock.now(at: 900_001_000) > before)
    }

    @Test("a log-uniform number stays in its range and reaches both ends")
    func dice() {
        var dice = Dice(seed: 9, 1)
        var low = Int64.max
        var high = Int64.min
        for _ in 0..<2000 {
            let pick = dice.pickLog(10...10_000)
            #expect((10...10_000).contains(pick))
            low = min(low, pick)
            high = max(high, pick)
        }
        #expect(low < 20)
        #expect(high > 6000)
        #expect(dice.pickLog(7...7) == 7)
    }

    @Test("different bytes have different digests")
    func digest() {
        var seen: Set<Digest> = []
        for length in 0..<40 {
            for last in UInt8(0)...9 {
                seen.insert(MixDigest.digest([UInt8](repeating: 1, count: length) + [last]))
            }
        }
        #expect(seen.count == 400)
    }
}

@Suite("the disk of a simulated host") struct DriveTests {
    private let node = World.identity("n1", host: 0, incarnation: 0)
    private var dice = Dice(seed: 5, 1)

    private func record(_ number: UInt64) -> Record {
        Record(id: RecordID(number), node: node, origin: .join, maxLease: .milliseconds(number))
    }

    /// A drive with write 7 on both sides.
    private func filled() -> (Drive, RecordSlots<MixDigest>) {
        (Drive(record(7)), RecordSlots(a: RecordID(7), b: RecordID(7)))
    }

    private func seen(_ drive: Drive) -> RecordID? {
        guard case .recovered(let record, _) = drive.recover(node) else { return nil }
        #expect(record == self.record(record.id.number))
        return record.id
    }

    @Test("a write is readable at once, and durable after a sync")
    func cache() {
        var (drive, slots) = filled()
        drive.write(slots.next(record(8)))
        #expect(seen(drive) == RecordID(8))
        #expect(drive.durable(node)?.id == RecordID(7))
        drive.sync()
        #expect(drive.durable(node)?.id == RecordID(8))
    }

    @Test("a power failure during a write leaves the old record or the new one")
    mutating func tornWrites() {
        var found: Set<UInt64> = []
        for _ in 0..<200 {
            var (drive, slots) = filled()
            drive.write(slots.next(record(8)))
            drive.losePower(tears: true, &dice)
            found.insert(seen(drive)?.number ?? 0)
        }
        #expect(found == [7, 8])
    }

    @Test("one damaged copy is ignored, two are a lost record")
    mutating func rot() {
        for side in RecordSide.allCases {
            var (drive, _) = filled()
            drive.rot(side, &dice)
            #expect(drive.number(side, of: node) == nil)
            #expect(seen(drive) == RecordID(7))
            drive.rot(side == .a ? .b : .a, &dice)
            #expect(drive.recover(node) == .lost(.noWholeCopy))
        }
    }

    @Test("after a failed sync one complete record is left")
    mutating func failedSync() {
        for _ in 0..<100 {
            var (drive, slots) = filled()
            drive.write(slots.next(record(8)))
            drive.failSync(tears: true, &dice)
            drive.losePower(tears: true, &dice)
            #expect([7, 8].contains(seen(drive)?.number))
        }
    }
}
