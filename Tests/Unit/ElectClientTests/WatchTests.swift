// SPDX-License-Identifier: Apache-2.0

import ElectClient
import FakeElectd
import Linux
import Testing

@Suite("Watching")
struct WatchTests {
    private let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory() }

    private func snapshot(_ sequence: UInt64) -> (WatchReply, FakeDaemon.Step) {
        let status = Samples.status(sequence: sequence)
        let reply = Samples.event(sequence, kind: WatchReply.snapshot, status)
        return (reply, .send(reply.reply(continues: true)))
    }

    private func event(_ sequence: UInt64) -> (WatchReply, FakeDaemon.Step) {
        let reply = Samples.event(sequence, Samples.status(sequence: sequence))
        return (reply, .send(reply.reply(continues: true)))
    }

    private func notices(_ count: Int, _ daemon: FakeDaemon) throws -> [Notice] {
        var watch = try Watch(socket: daemon.socket)
        var notices: [Notice] = []
        while notices.count < count, let notice = try watch.next(timeout: .seconds(60)) {
            notices.append(notice)
        }
        return notices
    }

    @Test("the first notice is a snapshot, the others are events")
    func events() throws {
        let first = snapshot(12)
        let second = event(13)
        let third = event(14)
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [first.1, second.1, third.1] }
        #expect(
            try notices(3, daemon) == [
                .snapshot(first.0.status), .event(second.0), .event(third.0),
            ]
        )
        #expect(daemon.calls == [Call(.watch, more: true)])
    }

    @Test("when electd restarts there is one gap, then a snapshot again")
    func restart() throws {
        let before = snapshot(12)
        let after = snapshot(3)
        let next = event(4)
        let daemon = try FakeDaemon(in: directory.path) { connection, _ in
            switch connection {
            case 0: [before.1, .close]
            case 1: [.close]
            default: [after.1, next.1]
            }
        }
        let gap = Notice.gap(reason: "the connection to electd was lost")
        #expect(
            try notices(5, daemon)
                == [
                    .snapshot(before.0.status), gap, gap, .snapshot(after.0.status), .event(next.0),
                ]
        )
    }

    @Test("a skipped number is a gap, and the next event is not lost")
    func skipped() throws {
        let first = snapshot(12)
        let second = event(15)
        let third = event(16)
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [first.1, second.1, third.1] }
        #expect(
            try notices(4, daemon) == [
                .snapshot(first.0.status),
                .gap(reason: "electd went from event 12 to event 15"),
                .event(second.0),
                .event(third.0),
            ]
        )
    }

    @Test("next returns nil at the deadline, and the watch continues")
    func deadline() throws {
        let first = snapshot(12)
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [first.1] }
        var watch = try Watch(socket: daemon.socket)
        let one = try watch.next(timeout: .seconds(60))
        let two = try watch.next(timeout: .milliseconds(1))
        #expect(one == .snapshot(first.0.status))
        #expect(two == nil)
    }

    @Test("an electd that sends no first notice is an error")
    func silent() throws {
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [] }
        let error = failure { () throws(ClientError) in
            var watch = try Watch(socket: daemon.socket, timeout: .milliseconds(50))
            _ = try watch.next()
        }
        #expect(error == .silent(socket: daemon.socket))
    }

    @Test("the pauses grow while electd closes each connection at once")
    func hangsUp() throws {
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [.close] }
        var watch = try Watch(socket: daemon.socket)
        let begun = BootClock.now()
        for _ in 0..<8 {
            let notice = try watch.next()
            #expect(notice == .gap(reason: "the connection to electd was lost"))
        }
        // Pauses of 2, 4, 8, 16, 32 and 64 ms, which no machine makes shorter.
        #expect(BootClock.now() - begun >= 126_000_000)
    }

    @Test("an electd that is not running is an error at once")
    func unreachable() {
        let socket = directory.path + "/nobody.sock"
        let error = failure { () throws(ClientError) in _ = try Watch(socket: socket) }
        #expect(error?.exitCode == .unreachable)
    }
}

@Suite("Changes")
struct ChangesTests {
    private let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory() }

    private func reply(_ sequence: UInt64, kind: String) -> WatchReply {
        Samples.event(sequence, kind: kind, Samples.status(sequence: sequence))
    }

    @Test("a loop gets the snapshot, then each event")
    func events() async throws {
        let first = reply(12, kind: WatchReply.snapshot)
        let second = reply(13, kind: "leads")
        let daemon = try FakeDaemon(in: directory.path) { _, _ in
            [first, second].map { .send($0.reply(continues: true)) }
        }
        var notices: [Notice] = []
        for try await change in Electd.changes(socket: daemon.socket) {
            notices.append(change)
            if notices.count == 2 { break }
        }
        #expect(notices == [.snapshot(first.status), .event(second)])
    }

    @Test("a loop that waits ends when its task is cancelled")
    func cancelling() async throws {
        let first = reply(12, kind: WatchReply.snapshot)
        let daemon = try FakeDaemon(in: directory.path) { _, _ in
            [.send(first.reply(continues: true))]
        }
        let (begun, begin) = AsyncStream<Void>.makeStream()
        let loop = Task {
            var count = 0
            for try await _ in Electd.changes(socket: daemon.socket) {
                count += 1
                begin.yield()
            }
            return count
        }
        for await _ in begun { break }
        loop.cancel()
        #expect(try await loop.value == 1)
    }

    @Test("the loop throws if electd is not running")
    func nobody() async throws {
        do throws(ClientError) {
            for try await _ in Electd.changes(socket: "\(directory.path)/none") {}
            Issue.record("the loop ends without an error")
        } catch {
            #expect(error.exitCode == .unreachable)
        }
    }
}
