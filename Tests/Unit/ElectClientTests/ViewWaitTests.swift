// SPDX-License-Identifier: Apache-2.0

import FakeElectd
import Linux
import Synchronization
import Testing

@testable import ElectClient

@Suite("A query for a view that waits for a leader", .timeLimit(.minutes(1)))
struct ViewWaitTests {
    private let directory: TemporaryDirectory
    private let hour: Duration = .seconds(3600)

    init() throws { directory = try TemporaryDirectory() }

    private static func reply(hasLeader: Bool) -> [FakeDaemon.Step] {
        let answer = hasLeader ? Samples.answer() : Samples.answer(left: 0)
        return [.send(StatusReply(status: Samples.status(answer)).reply())]
    }

    @Test("it outlasts a restart, a busy daemon and an unknown leader")
    func outlasts() async throws {
        let daemon = try FakeDaemon(in: directory.path) { connection, _ in
            switch connection {
            case 0, 1: [.close]
            case 2: [.send(ControlError.busy("too many connections").reply())]
            default: Self.reply(hasLeader: connection > 4)
            }
        }
        #expect(try await Electd.view(socket: daemon.socket, wait: hour).leader != nil)
    }

    @Test("a process waits once, and again after any query has found a leader")
    func oncePerOutage() async throws {
        let hasLeader = Atomic(false)
        let daemon = try FakeDaemon(in: directory.path) { _, _ in
            Self.reply(hasLeader: hasLeader.load(ordering: .relaxed))
        }
        _ = Outages.shared.noteMiss(on: daemon.socket, at: .now() - .seconds(10))
        // On a busy machine, the reply may be too late.
        _ = try? await Electd.view(socket: daemon.socket, wait: .seconds(10))
        #expect(daemon.calls.count <= 1)

        hasLeader.store(true, ordering: .relaxed)
        _ = try await Electd.view(socket: daemon.socket)
        let now = Instant.now()
        #expect(Outages.shared.noteMiss(on: daemon.socket, at: now) == now)
    }

    @Test("a miss is forgotten after a minute without queries, and concerns only its socket")
    func forgets() {
        let outages = Outages()
        for (socket, second, began) in [
            ("a", 1, 1), ("b", 2, 2), ("a", 60, 1), ("a", 119, 1), ("a", 179, 179),
        ] {
            let firstMiss = outages.noteMiss(on: socket, at: Instant.zero + .seconds(second))
            #expect(firstMiss == Instant.zero + .seconds(began))
        }
    }

    @Test("a daemon that hangs gets only the remaining time")
    func hangs() async throws {
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [] }
        await #expect(throws: ClientError.silent(socket: daemon.socket)) {
            try await Electd.view(socket: daemon.socket, timeout: hour, wait: .milliseconds(50))
        }
    }

    @Test("a permanent error ends it")
    func refused() async throws {
        let error = ControlError.methodNotFound("io.electd.GetStatus")
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [.send(error.reply())] }
        await #expect(throws: ClientError.answered(error)) {
            try await Electd.view(socket: daemon.socket, wait: hour)
        }
    }

    @Test("a cancellation ends it, however long it may wait for electd to start")
    func cancelled() async throws {
        let socket = directory.path + "/electd.sock"
        let query = Task { try await Electd.view(socket: socket, wait: .seconds(Int64.max)) }
        try await Task.sleep(for: .milliseconds(50))
        query.cancel()
        await #expect(throws: CancellationError.self) { try await query.value }
    }

    @Test("the query without a wait is still a function value that needs no type")
    func functionValue() async throws {
        let daemon = try FakeDaemon(in: directory.path) { _, _ in Self.reply(hasLeader: true) }
        let query = Electd.view
        #expect(try await query(daemon.socket, hour).leader != nil)
    }
}
