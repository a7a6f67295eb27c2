// SPDX-License-Identifier: Apache-2.0

import ElectClient
import FakeElectd
import Linux
import Testing

@Suite("Waiting for a leader despite failures")
struct WaitingTests {
    private let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory() }

    private func wait(
        _ daemon: FakeDaemon,
        _ wanted: WaitLeader = WaitLeader(),
        timeout: Duration? = .seconds(60)
    ) throws(ClientError) -> LeaderReply {
        try Electd.waitLeader(wanted, socket: daemon.socket, timeout: timeout)
    }

    @Test("electd receives the condition, and its reply is returned")
    func simple() throws {
        let answer = Samples.answer()
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [.send(answer.reply())] }
        let wanted = WaitLeader(.host("db2"), afterEpoch: 417, minimumValidityMilliseconds: 100)
        #expect(try wait(daemon, wanted) == answer)
        guard case .waitLeader(let sent) = daemon.calls.first?.request else {
            Issue.record("\(daemon.calls)")
            return
        }
        #expect(sent.wanted == wanted.wanted && sent.afterEpoch == 417)
        #expect(sent.minimumValidityMilliseconds == 100)
        #expect((1...60_000).contains(sent.timeoutMilliseconds))
    }

    @Test("the asynchronous wait continues after a restart of electd")
    func asynchronous() async throws {
        let answer = Samples.answer()
        let daemon = try FakeDaemon(in: directory.path) { connection, _ in
            connection == 0 ? [.close] : [.send(answer.reply())]
        }
        #expect(try await Electd.leader(matching: WaitLeader(), socket: daemon.socket) == answer)
    }

    @Test("while electd hangs, the asynchronous wait ends by cancellation or by its timeout")
    func cancelled() async throws {
        let calls = AsyncStream.makeStream(of: Void.self)
        let daemon = try FakeDaemon(in: directory.path) { _, _ in
            calls.continuation.finish()
            return []
        }
        let task = Task { try await Electd.leader(matching: WaitLeader(), socket: daemon.socket) }
        for await _ in calls.stream {}
        task.cancel()
        await #expect(throws: CancellationError.self) { try await task.value }
        let error = await #expect(throws: ClientError.self) {
            try await Electd.leader(matching: WaitLeader(), socket: daemon.socket, timeout: .zero)
        }
        #expect(error?.exitCode.rawValue == 124)
    }

    @Test("the asynchronous wait never misses its deadline", .timeLimit(.minutes(1)))
    func attemptAtDeadline() async throws {
        let daemon = try FakeDaemon(in: directory.path) { _, _ in
            [.send(ControlError.timedOut("none").reply()), .close]
        }
        for _ in 0..<30 {
            let error = await #expect(throws: ClientError.self) {
                try await Electd.leader(
                    matching: WaitLeader(),
                    socket: daemon.socket,
                    timeout: .milliseconds(5)
                )
            }
            #expect(error?.exitCode.rawValue == 124)
        }
    }

    @Test("without a timeout the wait has no end")
    func forEver() throws {
        let answer = Samples.answer()
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [.send(answer.reply())] }
        #expect(try wait(daemon, timeout: nil) == answer)
        #expect(daemon.calls == [Call(.waitLeader(WaitLeader()))])
    }

    @Test("the wait continues after a restart of electd")
    func restart() throws {
        let answer = Samples.answer()
        let daemon = try FakeDaemon(in: directory.path) { connection, _ in
            connection < 2 ? [.close] : [.send(answer.reply())]
        }
        #expect(try wait(daemon) == answer)
        #expect(daemon.calls.count == 3)
    }

    @Test("the wait continues while electd is busy, until the timeout")
    func busy() throws {
        let answer = Samples.answer()
        let full = ControlError.busy("256 programs are connected already; try again")
        let daemon = try FakeDaemon(in: directory.path) { connection, _ in
            [.send(connection < 2 ? full.reply() : answer.reply()), .close]
        }
        #expect(try wait(daemon) == answer)
        #expect(daemon.calls.count == 3)

        let other = try TemporaryDirectory()
        let never = try FakeDaemon(in: other.path) { _, _ in [.send(full.reply()), .close] }
        let error = failure { () throws(ClientError) in
            _ = try wait(never, timeout: .milliseconds(150))
        }
        // The reply to the last attempt gets only 100 ms, which a busy machine can exceed.
        let reasons = [full.description, ClientError.silent(socket: never.socket).description]
        let timeouts: [ClientError?] = reasons.map {
            .answered(.timedOut("there was no matching leader in time: \($0)"))
        }
        #expect(timeouts.contains(error))
    }

    @Test("a reply that was sent before the connection closed is read")
    func lastWords() throws {
        let socket = "\(directory.path)/electd.sock"
        let listener = try UnixListener(path: socket)
        let full = ControlError.busy("256 programs are connected already; try again")
        for said in [full, nil] {
            var electd = try Electd(socket: socket)
            do {
                guard let stream = try listener.accept() else {
                    Issue.record("no program has connected")
                    return
                }
                if let said { _ = stream.send(said.reply(), until: nil) }
            }
            let error = failure { () throws(ClientError) in _ = try electd.leader() }
            #expect(error == said.map { .answered($0) } ?? .disconnected(socket: socket))
        }
    }

    @Test("a lease that has ended before the reply arrives does not match")
    func ended() throws {
        let stale = Samples.answer(.leader, leader: "db1", left: 0)
        let answer = Samples.answer(.leader, leader: "db1")
        let daemon = try FakeDaemon(in: directory.path) { connection, _ in
            [.send(connection == 0 ? stale.reply() : answer.reply())]
        }
        #expect(try wait(daemon, WaitLeader(.thisHost)) == answer)
        #expect(daemon.calls.count == 2)
    }

    @Test("a permanent error ends the wait at once")
    func error() throws {
        let daemon = try FakeDaemon(in: directory.path) { _, _ in
            [.send(ControlError.notMember("there is no db9").reply())]
        }
        let error = failure { () throws(ClientError) in
            _ = try wait(daemon, WaitLeader(.host("db9")))
        }
        #expect(error == .answered(.notMember("there is no db9")))
    }

    @Test("the timeout names an electd that never started")
    func neverStarts() {
        let socket = directory.path + "/nobody.sock"
        let error = failure { () throws(ClientError) in
            _ = try Electd.waitLeader(WaitLeader(), socket: socket, timeout: .milliseconds(10))
        }
        #expect(error?.exitCode == .timedOut)
        #expect(
            error?.description == """
                there was no matching leader in time: electd is not running here: there is no \(socket); \
                start it, or check the path of its socket
                """
        )
    }

    @Test("the wait ends with a timeout if electd reports one or hangs")
    func timeout() throws {
        let daemon = try FakeDaemon(in: directory.path) { connection, _ in
            connection == 0 ? [.send(ControlError.timedOut("no leader within 1min").reply())] : []
        }
        let said = failure { () throws(ClientError) in _ = try wait(daemon) }
        #expect(said == .answered(.timedOut("no leader within 1min")))
        let silent = failure { () throws(ClientError) in
            _ = try wait(daemon, timeout: .milliseconds(5))
        }
        #expect(silent?.exitCode == .timedOut)
        #expect(
            silent?.description == """
                there was no matching leader in time: electd at \(daemon.socket) does not answer; see \
                'systemctl status electd'
                """
        )
    }
}
