// SPDX-License-Identifier: Apache-2.0

import ElectClient
import FakeElectd
import Linux
import Synchronization
import Testing

@Suite("Holding")
struct HoldTests {
    private let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory() }

    private func word(_ state: HoldReply.State, epoch: UInt64 = 3) -> HoldReply {
        HoldReply(state, epoch: epoch, bootID: "boot", validUntil: 5)
    }

    private func step(_ reply: HoldReply) -> FakeDaemon.Step {
        .send(reply.reply(continues: reply.state != .lost))
    }

    private func notices(_ count: Int, _ hold: inout Hold) throws -> [HoldNotice] {
        var notices: [HoldNotice] = []
        while notices.count < count, let notice = try hold.next(timeout: .seconds(60)) {
            notices.append(notice)
        }
        return notices
    }

    @Test(
        "a program is told when it holds leadership, when to let go, and when the hand-over was cancelled"
    )
    func words() throws {
        let held = word(.held)
        let letGo = word(.letGo)
        let daemon = try FakeDaemon(in: directory.path) { _, _ in
            [step(held), step(letGo), step(held)]
        }
        var hold = try Hold(socket: daemon.socket)
        #expect(try notices(3, &hold) == [.held(held), .letGo(letGo), .held(held)])
        #expect(try hold.next(timeout: .milliseconds(1)) == nil)
        let file: String? = try FileIdentity(daemon.socket)?.text
        let report = SetReady(name: "Hold=socket", isReady: true, reason: file)
        #expect(daemon.calls == [Call(.setReady(report), oneway: true), Call(.hold, more: true)])
    }

    @Test("letGo closes the connection, and the next claim uses another")
    func lettingGo() throws {
        let held = word(.held)
        let letGo = word(.letGo)
        let next = word(.held, epoch: 5)
        // It serves one connection at a time, so the first must close before the second is served.
        let daemon = try FakeDaemon(in: directory.path) { connection, _ in
            connection == 0 ? [step(held), step(letGo)] : [step(next)]
        }
        var hold = try Hold(socket: daemon.socket)
        #expect(try notices(2, &hold) == [.held(held), .letGo(letGo)])
        hold.letGo()
        #expect(try notices(1, &hold) == [.held(next)])
    }

    @Test("a program that has not started its job is not told to stop it")
    func nothingToStop() throws {
        let letGo = word(.letGo)
        let next = word(.held, epoch: 5)
        let daemon = try FakeDaemon(in: directory.path) { connection, _ in
            connection == 0 ? [step(letGo)] : [step(next)]
        }
        var hold = try Hold(socket: daemon.socket)
        #expect(try notices(1, &hold) == [.held(next)])
    }

    @Test("after a lost lease the claim is repeated on the same connection")
    func lost() throws {
        let lost = word(.lost)
        let next = word(.held, epoch: 5)
        let calls = Mutex(0)
        let daemon = try FakeDaemon(in: directory.path) { connection, _ in
            let count = calls.withLock { count in
                count += 1
                return count
            }
            guard connection == 0 else { return [.close] }
            return count == 1 ? [step(lost)] : [step(next)]
        }
        var hold = try Hold(socket: daemon.socket)
        #expect(try notices(2, &hold) == [.lost(lost), .held(next)])
    }

    @Test("a restart of electd is one gap, and then the claim is repeated")
    func restart() throws {
        let before = word(.held)
        let after = word(.held)
        let daemon = try FakeDaemon(in: directory.path) { connection, _ in
            connection == 0 ? [step(before), .close] : [step(after)]
        }
        var hold = try Hold(socket: daemon.socket)
        #expect(try notices(3, &hold) == [.held(before), .gap, .held(after)])
    }

    @Test("an electd that does not know Hold is an error")
    func older() throws {
        let daemon = try FakeDaemon(in: directory.path) { _, _ in
            [.send(ControlError.methodNotFound("io.electd.Hold").reply())]
        }
        var hold = try Hold(socket: daemon.socket)
        #expect(throws: ClientError.answered(.methodNotFound("io.electd.Hold"))) {
            try hold.next(timeout: .seconds(60))
        }
    }
}
