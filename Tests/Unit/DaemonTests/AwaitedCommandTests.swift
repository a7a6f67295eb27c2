// SPDX-License-Identifier: Apache-2.0

import Control
@testable import Daemon
import ElectTypes
import Election
import FakeElectd
import ForkIsolation
import Linux
import Testing

@Suite("how long a change waits", .closesDescriptors)
struct AwaitedCommandTests {
    private let server: SocketUnderTest
    private let control: ControlServer
    private let caller: Caller

    init() throws {
        server = try SocketUnderTest()
        control = try #require(server.control)
        caller = try server.connect()
    }

    private func transfer(timeout: UInt64? = nil, oneway: Bool = false) throws {
        try caller.send(Call(.transfer(Transfer(timeoutMilliseconds: timeout)), oneway: oneway))
    }

    private func onlyReply() throws -> String {
        let replies = try caller.replies()
        try #require(replies.count == 1)
        return replies[0]
    }

    @Test("a timeout of 0 never ends")
    func withoutLimit() throws {
        try transfer(timeout: 0)
        control.expire(at: .now() + .seconds(86_400))
        #expect(try caller.replies().isEmpty)
    }

    @Test("a command is abandoned as soon as its caller has left")
    func callerLeaves() throws {
        try transfer()
        try caller.sendAndGo([])
        control.expire(at: .now())
        #expect(server.abandoned == [server.lastID])
    }

    @Test(
        "a oneway command outlives its caller for five seconds, but not beyond its timeout",
        arguments: [(60_000, 5), (2_000, 2)] as [(UInt64, Int)]
    )
    func onewayCallerLeaves(timeout: UInt64, seconds: Int) throws {
        let began = Instant.now()
        try transfer(timeout: timeout, oneway: true)
        try caller.sendAndGo([])
        let deadline = try #require(control.deadline)
        #expect(deadline >= began + .seconds(seconds) && deadline <= .now() + .seconds(seconds))
        control.expire(at: deadline)
        #expect(server.abandoned == [server.lastID])
    }

    @Test("the reply waits until this host has the decree")
    func decreeArrives() throws {
        try transfer()
        control.answered(server.lastID, .done(slot: server.answer.decree + 1))
        #expect(try caller.replies().isEmpty)
        server.answer.decree += 1
        control.answerChanged()
        #expect(try onlyReply().contains(#""from":"db2""#))
    }

    @Test("a timeout says that the change was made, if only its decree is missing")
    func decreeIsLate() throws {
        try transfer(timeout: 60_000)
        control.answered(server.lastID, .done(slot: 9_000))
        control.expire(at: .now() + .seconds(61))
        #expect(try onlyReply().contains("decree 9000 has made the change"))
    }

    @Test("a timeout is reported even if the replica waits for a hung disk")
    func hungDisk() throws {
        server.outcomeSoFar = nil
        try transfer(timeout: 60_000)
        control.expire(at: .now() + .seconds(61))
        #expect(try onlyReply().contains("may or may not have been made"))
    }

    @Test("an obstacle ends a command only if two checks in a row find it")
    func briefObstacle() throws {
        server.answer = FakeElectd.Samples.answer(.unsure)
        try transfer()
        for cause in ["paused", "electing", "paused", "paused"] {
            #expect(try caller.replies().isEmpty)
            server.reason = (cause, "the obstacle")
            control.expire(at: try #require(control.deadline))
        }
        #expect(try onlyReply().contains("the obstacle"))
    }

    @Test("a key rotation waits for handshakes, and names only the members that still lack the key")
    func keyProbe() throws {
        try caller.send(Call(.rotateKey(RotateKey(key: [UInt8](repeating: 7, count: 32)))))
        #expect(try caller.replies().isEmpty)
        control.expire(at: try #require(control.deadline))
        #expect(try onlyReply().contains(#""without":[]"#))
    }
}
