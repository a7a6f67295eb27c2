// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Linux
import Synchronization
import SystemPackage
import Testing

@testable import Daemon

@Suite("writing records")
struct RecordWriterTests {
    private let disk = TestDisk()

    private func record(_ number: UInt64) -> Record {
        Record(id: RecordID(number), node: Samples.db1, origin: .join)
    }

    /// Waits for results of the worker.
    private func outcomes(_ writer: inout RecordWriter) throws -> [RecordWriter.Outcome] {
        let poller = try Poller()
        try poller.add(writer.descriptor, .readable, token: 1)
        let ready = try poller.wait(timeout: .seconds(20))
        #expect(!ready.isEmpty, "the worker is silent")
        return writer.takeOutcomes()
    }

    @Test("a record is stored, and its copy follows after a pause")
    func stored() throws {
        var writer = try RecordWriter(to: disk)
        writer.write(record(2))
        let isBusy = writer.isBusy
        #expect(isBusy)
        #expect(try outcomes(&writer) == [.stored(RecordID(2))])
        let isStillBusy = writer.isBusy
        #expect(!isStillBusy)
        let deadline = writer.deadline
        let due = try #require(deadline)
        writer.mirrorIfDue(at: due + TimeSpan(nanoseconds: -1))
        #expect(disk.state.withLock { $0.mirrored } == 0)
        writer.mirrorIfDue(at: due)
        #expect(try outcomes(&writer) == [])
        #expect(disk.state.withLock { $0.mirrored } == 1)
        let next = writer.deadline
        #expect(next == nil)
    }

    @Test("a new record does not wait for the copy of the last one")
    func noMirrorBetween() throws {
        var writer = try RecordWriter(to: disk)
        writer.write(record(2))
        _ = try outcomes(&writer)
        writer.write(record(3))
        let deadline = writer.deadline
        #expect(deadline == nil)
        #expect(try outcomes(&writer) == [.stored(RecordID(3))])
        #expect(disk.state.withLock { $0.written } == [2, 3])
        #expect(disk.state.withLock { $0.mirrored } == 0)
    }

    @Test("a failed write is reported, and so is a failed copy")
    func failing() throws {
        let failure = SystemError("sync", "record", .ioError)
        var writer = try RecordWriter(to: disk)
        writer.write(record(2))
        _ = try outcomes(&writer)
        disk.state.withLock { $0.failure = failure }
        writer.mirrorIfDue(at: .never)
        #expect(try outcomes(&writer) == [.failed(failure)])
        var other = try RecordWriter(to: disk)
        other.write(record(2))
        #expect(try outcomes(&other) == [.failed(failure)])
    }

    @Test("a failed side job does not affect records")
    func aside() throws {
        let failure = SystemError("write", "history", .noSpace)
        var writer = try RecordWriter(to: disk)
        for task in RecordWriter.BackgroundTask.allCases {
            writer.submit(task) { () throws(SystemError) in throw failure }
            #expect(try outcomes(&writer) == [.backgroundTaskFailed(task, failure)])
        }
        writer.submit(.history) {}
        #expect(try outcomes(&writer).isEmpty, "a job that succeeds is not reported")
        writer.write(record(2))
        #expect(try outcomes(&writer) == [.stored(RecordID(2))])
    }

    @Test("a failed test of the disk is a fault until a test passes, and is no failed write")
    func failingTest() throws {
        disk.state.withLock { $0.failure = SystemError("sync", "record", .ioError) }
        var writer = try RecordWriter(to: disk)
        writer.testDisk(writing: true, at: .now())
        #expect(try outcomes(&writer) == [])
        var fault = writer.fault(at: .now())
        var hasPassed = writer.hasPassedTest(since: .zero)
        #expect(fault == "sync record: Input/output error" && !hasPassed)
        disk.state.withLock { $0.failure = nil }
        writer.testDisk(writing: true, at: .now())
        #expect(try outcomes(&writer) == [])
        fault = writer.fault(at: .now())
        hasPassed = writer.hasPassedTest(since: .zero)
        #expect(fault == nil && hasPassed)
    }

    @Test("a late write is no fault, but one that hangs is, until it returns")
    func lateTest() throws {
        var writer = try RecordWriter(to: disk)
        let began = Instant.now()
        disk.gate.withLock { _ in
            writer.testDisk(writing: true, at: began)
            while disk.state.withLock({ $0.testsBegun }) == 0 { sleep(for: .milliseconds(1)) }
            let late = writer.fault(at: began + .seconds(29))
            let hung = writer.fault(at: .now() + .seconds(30))
            #expect(late == nil && hung == "a write has hung for more than 30s")
        }
        _ = try outcomes(&writer)
        let afterwards = writer.fault(at: .now() + .seconds(30))
        #expect(afterwards == nil)
    }

    @Test("the test of an observer writes nothing")
    func testWithoutWrite() throws {
        var writer = try RecordWriter(to: disk)
        writer.testDisk(writing: false, at: .now())
        _ = try outcomes(&writer)
        #expect(disk.state.withLock { $0.testsBegun } == 0)
    }

    @Test("a test that hangs does not use up the time of the next record")
    func hangingTest() throws {
        var writer = try RecordWriter(to: disk)
        disk.gate.withLock { _ in
            writer.testDisk(writing: true, at: .now())
            while disk.state.withLock({ $0.testsBegun }) == 0 { sleep(for: .milliseconds(1)) }
            let whileIdle = writer.busySince
            let queuedAt = Instant.now()
            writer.write(record(2))
            let withRecord = writer.busySince ?? .zero
            #expect(whileIdle == nil && withRecord >= queuedAt)
        }
    }

    @Test("a disk that hangs does not block the caller")
    func hanging() throws {
        var writer = try RecordWriter(to: disk)
        disk.gate.withLock { _ in
            writer.write(record(2))
            let outcomes = writer.takeOutcomes()
            let isBusy = writer.isBusy
            #expect(outcomes.isEmpty)
            #expect(isBusy)
        }
        #expect(try outcomes(&writer) == [.stored(RecordID(2))])
    }
}
