// SPDX-License-Identifier: Apache-2.0

// A gate stops a job until the test releases it, so no test needs to sleep.

import Linux
import Synchronization
import SystemPackage
import Testing

@Suite("The worker")
struct WorkerTests {
    /// Waits until this many jobs are done.
    private func wait(for count: Int, of worker: borrowing Worker) throws -> [Completion] {
        var done: [Completion] = []
        while done.count < count {
            try waitUntilReadable(worker.descriptor)
            done += worker.completions()
        }
        return done
    }

    @Test("jobs run in order, and their errors are reported")
    func order() throws {
        let worker = try Worker()
        let failure = SystemError("sync", "/x", .ioError)
        for id in UInt64(1)...20 {
            worker.submit(id: id) { () throws(SystemError) in
                if id == 13 { throw failure }
            }
        }
        let done = try wait(for: 20, of: worker)
        #expect(done.map(\.id) == Array(1...20))
        #expect(done.compactMap(\.error) == [failure])
        #expect(done[12].error == failure)
        #expect(done.allSatisfy { $0.duration >= .zero })
        let busySince = worker.busySince
        #expect(busySince == nil)
        #expect(worker.completions() == [])
    }

    @Test("a job that hangs does not block other calls, and is reported as running")
    func hanging() throws {
        let worker = try Worker()
        let gate = Gate(began: try WakeEvent(), goOn: try WakeEvent(blocking: true))
        let before = Instant.now()
        worker.submit(id: 1) { gate.pass() }
        worker.submit(id: 2) {}
        try waitUntilReadable(gate.began.descriptor)
        #expect(worker.completions() == [])
        let busySince = worker.busySince
        let since = try #require(busySince)
        #expect(since >= before)
        #expect(since <= Instant.now())

        gate.goOn.signal()
        #expect(try wait(for: 2, of: worker).map(\.id) == [1, 2])
    }

    @Test("the end of a worker waits for no job, and drops those that have not started")
    func endWhileHanging() throws {
        let gate = Gate(began: try WakeEvent(), goOn: try WakeEvent(blocking: true))
        let last = Gate(began: try WakeEvent(), goOn: try WakeEvent(blocking: true))
        let ended = Ending(event: try WakeEvent())
        do {
            let worker = try Worker()
            let token = EndingToken(ended)
            worker.submit(id: 1) {
                gate.pass()
                _ = token
            }
            worker.submit(id: 2) { last.pass() }
            try waitUntilReadable(gate.began.descriptor)
        }
        gate.goOn.signal()
        // The worker drops the first job when it is done; then the thread ends.
        try waitUntilReadable(ended.event.descriptor)
        let poller = try Poller()
        try poller.add(last.began.descriptor, .readable, token: 1)
        #expect(try poller.wait(timeout: .zero) == [])
    }

    @Test("the worker's thread gets no signals")
    func signals() throws {
        let worker = try Worker()
        let found = Found()
        worker.submit(id: 1) { () throws(SystemError) in
            let status = try File.contents("/proc/thread-self/status", limit: 1 << 16)
            found.text.withLock { text in text = String(decoding: status, as: UTF8.self) }
        }
        #expect(try wait(for: 1, of: worker).compactMap(\.error) == [])
        let text = found.text.withLock { text in text }
        let line = text.split(separator: "\n").first { $0.hasPrefix("SigBlk:") }
        let mask = try #require(line?.split(separator: "\t").last.flatMap { UInt64($0, radix: 16) })
        // SIGTERM, SIGHUP, SIGINT, SIGUSR1
        for signal in [15, 1, 2, 10] { #expect(mask >> UInt64(signal - 1) & 1 == 1) }
    }
}

/// Stops a job. The test waits until the job has begun, and the job until the test signals `goOn`.
final class Gate: Sendable {
    let began: WakeEvent
    let goOn: WakeEvent

    init(began: consuming WakeEvent, goOn: consuming WakeEvent) {
        self.began = began
        self.goOn = goOn
    }

    func pass() {
        began.signal()
        goOn.clear()
    }
}

/// Signals its event when the last reference to its token is gone.
private final class Ending: Sendable {
    let event: WakeEvent

    init(event: consuming WakeEvent) { self.event = event }
}

private final class EndingToken: Sendable {
    private let ending: Ending

    init(_ ending: Ending) { self.ending = ending }

    deinit { ending.event.signal() }
}

/// The text that a job has read.
private final class Found: Sendable {
    let text = Mutex("")
}
