// SPDX-License-Identifier: Apache-2.0

import ElectClient
import FakeElectd
import Testing

@Suite("Cancelling a call while electd hangs", .timeLimit(.minutes(1)))
struct CancellationTests {
    @Test("the call closes its connection", arguments: ["view", "follow", "leader", "changes"])
    func closes(call: String) async throws {
        let directory = try TemporaryDirectory()
        defer { withExtendedLifetime(directory) {} }
        let called = AsyncStream.makeStream(of: Void.self)
        let daemon = try FakeDaemon(in: directory.path) { connection, _ in
            called.continuation.finish()
            // Without a first notice, `changes` would give up by itself.
            if connection == 0, call == "changes" {
                let snapshot = Samples.event(12, kind: "snapshot", Samples.status())
                return [.send(snapshot.reply(continues: true))]
            }
            return connection == 0 ? [] : [.send(StatusReply(status: Samples.status()).reply())]
        }
        let socket = daemon.socket
        let task = Task {
            switch call {
            case "view": _ = try await Electd.view(socket: socket, timeout: .seconds(3600))
            case "follow": for try await _ in Electd.follow(socket: socket) {}
            case "leader": _ = try await Electd.leader(matching: WaitLeader(), socket: socket)
            default: for try await _ in Electd.changes(socket: socket) {}
            }
            try Task.checkCancellation()
        }
        for await _ in called.stream {}
        task.cancel()
        await #expect(throws: CancellationError.self) { try await task.value }
        // The fake daemon serves one connection at a time.
        #expect(try await Electd.view(socket: socket, timeout: .seconds(30)).epoch == 418)
    }
}
