// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import Glibc
import JobTypes
import Linux
import Synchronization
import Testing

/// An application that calls `Electd.lead`, and records what happens to its work.
private final class Application: Sendable {
    @TaskLocal static var trace = "none"

    private let log = Mutex<[String]>([])
    private let logged = Mutex<[String]>([])

    var events: [String] { log.withLock { $0 } }
    /// What the library has logged. It does that in the background, so these have no order with `events`.
    var messages: [String] { logged.withLock { $0 } }

    func record(_ event: String) { log.withLock { $0.append(event) } }

    /// Waits for events or messages that begin with this text. Unlike `eventually`, this leaves its
    /// thread to the work.
    func wait(for text: String, count: Int = 1) async throws {
        let deadline = Instant.now() + .milliseconds(Program.patience)
        while (events + messages).count(where: { $0.hasPrefix(text) }) < count {
            try #require(.now() < deadline, "'\(text)' is missing from \(events + messages)")
            try await Task.sleep(for: .milliseconds(10))
        }
    }

    /// After its cancellation, the work ends only when the test has recorded `may end`.
    func start(at socket: String, failsWhileStopping: Bool = false) -> Task<Void, any Error> {
        Task {
            try await Electd.lead(
                program: "app",
                socket: socket,
                onOverrun: { self.record("overrun \($0)") },
                log: { message in self.logged.withLock { $0.append(message) } }
            ) { epoch in
                self.record("work \(epoch)")
                try? await Task.sleep(for: .seconds(3600))
                self.record("cancelled")
                try await Task { try await self.wait(for: "may end") }.value
                self.record("end")
                throw failsWhileStopping ? WorkError() : CancellationError()
            }
        }
    }
}

private struct WorkError: Error {}

extension ProcessTests {
    /// Tests/Interop/Clients has the network outages, and the exit of the process.
    @Suite("Electd.lead", .serialized)
    struct Lead {
        private let application = Application()
        private let listed = "[Ready]\nProgram=app"

        @Test("the call logs its steps and an absent daemon, once each")
        func warnings() async throws {
            let cluster = try Cluster(["n1"])
            let call = application.start(at: cluster.hosts[0].socket)
            try await application.wait(for: "waiting for electd at \(cluster.hosts[0].socket)")
            _ = try cluster.startAll()
            try await application.wait(for: "work")
            try await application.wait(for: "'app' is waiting until this host leads")
            try await application.wait(for: "starting the work of 'app' under epoch 1")
            #expect(application.messages.count == 3)
            application.record("may end")
            call.cancel()
            await #expect(throws: CancellationError.self) { try await call.value }
            #expect(application.events.last == "end")
        }

        @Test("a call that waits for the daemon can be cancelled")
        func cancelledWhileWaiting() async throws {
            let cluster = try Cluster(["n1"])
            let call = application.start(at: cluster.hosts[0].socket)
            try await application.wait(for: "waiting")
            call.cancel()
            await #expect(throws: CancellationError.self) { try await call.value }
        }

        @Test("the work has the caller's task-local values, and its result ends the call")
        func results() async throws {
            let cluster = try Cluster(["n1"], election: listed)
            let epoch = try cluster.startAll().epoch
            let host = cluster.hosts[0]
            let result = try await Application.$trace.withValue("caller") {
                try await Electd.lead(program: "app", socket: host.socket) {
                    "\(Application.trace) \($0)"
                }
            }
            #expect(result == "caller \(epoch)")
            // Nobody has cancelled this work, so its error is a failure like any other.
            await #expect(throws: CancellationError.self) {
                try await Electd.lead(program: "app", socket: host.socket) { _ in
                    throw CancellationError()
                }
            }
            try host.wait("it gives way") { !$0.unreadyReasons.isEmpty }
        }

        @Test(
            "the work starts again after jobs=off, unless it fails while stopping",
            arguments: [false, true]
        )
        func jobsOff(fails: Bool) async throws {
            let cluster = try Cluster(["n1"], election: listed)
            _ = try cluster.startAll()
            let host = cluster.hosts[0]
            application.record("may end")
            let call = application.start(at: host.socket, failsWhileStopping: fails)
            try await application.wait(for: "work")
            #expect(try host.run("electctl", ["set", "jobs=off"]).status == 0)
            try await application.wait(for: "end")
            #expect(try host.run("electctl", ["set", "jobs=on"]).status == 0)
            if fails {
                await #expect(throws: WorkError.self) { try await call.value }
            } else {
                try await application.wait(for: "work", count: 2)
                call.cancel()
                await #expect(throws: CancellationError.self) { try await call.value }
            }
        }

        @Test("a crash of electd changes neither deadline of the work")
        func crash() async throws {
            let cluster = try Cluster(["n1"], election: listed)
            let epoch = try cluster.startAll().epoch
            let host = cluster.hosts[0]
            let call = application.start(at: host.socket)
            try await application.wait(for: "work")
            let page = try host.pageFields()
            // Only a lease that the library has read before the crash counts.
            try await Task.sleep(for: .milliseconds(500))
            try host.crash()
            let end = JobEnd(
                writtenAt: Instant(page.writtenAt),
                validUntil: Instant(page.validUntil)
            )
            try await application.wait(for: "cancelled")
            #expect(.now() >= end.stopAt)
            try await application.wait(for: "overrun \(epoch)")
            #expect(.now() >= end.killAt)
            application.record("may end")
            call.cancel()
            await #expect(throws: CancellationError.self) { try await call.value }
            #expect(application.events.count { $0.hasPrefix("overrun") } == 1)
        }
    }
}
