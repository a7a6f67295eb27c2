// SPDX-License-Identifier: Apache-2.0

import Control
@testable import Daemon
import ElectTypes
import ForkIsolation
import Glibc
import Linux
import LongTests
import Testing

@Suite("the time and the memory that replies may take", .closesDescriptors)
struct ReplyLimitTests {
    private let server: SocketUnderTest
    private let control: ControlServer
    private let caller: Caller

    private let event = [UInt8](repeating: UInt8(ascii: "x"), count: 1023) + [0]

    init() throws {
        try raiseOpenFileLimit(4 * SocketLimit.openFiles)
        server = try SocketUnderTest()
        control = try #require(server.control)
        caller = try server.connect()
        try server.settle()
    }

    /// Makes a call that uses up the time of its turn.
    private func callSlowly() throws {
        server.statusTakes = ControlServer.turn
        try caller.send(Call(.getStatus).bytes(), settling: false)
        for _ in 0..<1_000 where server.statusCalls == 0 { try server.turn() }
    }

    @Test("a reply waits for the next turn if this one has no time left")
    func deferred() throws {
        try callSlowly()
        #expect(try caller.replies(settling: false).isEmpty)
        #expect(try caller.replies().count == 1)
    }

    @Test("a daemon that stops still sends the replies that wait")
    func lastReplies() throws {
        try callSlowly()
        control.closeAll()
        #expect(try caller.replies(settling: false).count == 1)
        #expect(caller.isClosed)
    }

    @Test("one client gets only a few calls from the backlog at a time")
    func callsPerTurn() throws {
        let calls = (0..<200).flatMap { _ in Call(.getLeader).bytes() }
        try caller.send(calls, settling: false)
        let connection = try #require(control.connections.first)
        var counts: [Int] = []
        try server.turn()
        _ = try caller.replies(settling: false)
        for _ in 0..<1_000 where connection.hasMore {
            // An event of the poller would let the client be served a second time.
            control.beginTurn()
            counts.append(try caller.replies(settling: false).count)
        }
        // One reply may be left over from the turn before.
        #expect(try #require(counts.max()) <= ControlServer.callsPerTurn.each + 1)
    }

    @Test("a client that sends faster than it is served has to wait")
    func flood() throws {
        let call = Call(.getLeader, oneway: true).bytes()
        let calls = Array(repeatElement(call, count: 100).joined())
        let turns = 200
        var sent = 0
        for turn in 0...turns {
            while case let taken = try caller.send(calls, settling: false), taken > 0 {
                // The first calls only fill the buffer of the kernel.
                if turn > 0 { sent += taken }
            }
            try server.turn()
        }
        let served = turns * ControlServer.callsPerTurn.all * call.count
        #expect(sent < served + 2 * FrameSplitter.requestLimit)
        #expect(control.count == 1)
    }

    @Test(
        "the more clients there are, the less each may leave unread, down to 64 KiB",
        arguments: [(1, 256), (512, 128), (1100, 64)]
    )
    func sharedMemory(clients: Int, kibibytes: Int) throws {
        try caller.send(Call(.watch, more: true))
        let others = try (1..<clients).map { _ in
            let other = try server.connect()
            try server.settle()
            return other
        }
        let watcher = try #require(control.connections.first)
        for _ in 0..<10_000 where watcher.unreadSince == nil {
            control.broadcast(event)
            try server.settle()
        }
        // The socket is full, and the first event is buffered.
        var buffered = 0
        for _ in 0..<1_000 where !watcher.isClosed {
            buffered += 1
            control.broadcast(event)
        }
        #expect(buffered == kibibytes)
        #expect(control.count == others.count)
    }

    @Test("a slow reader stays connected as long as it makes progress", .slow)
    func slowReader_slow() throws {
        try caller.send(Call(.watch, more: true))
        control.broadcast(Array(repeatElement(event, count: 8 << 10).joined()))
        try server.settle()
        let first = try #require(control.deadline)
        #expect(try !caller.replies(settling: false).isEmpty)
        try server.settle()
        control.expire(at: first)
        try #require(control.count == 1)
        control.expire(at: try #require(control.deadline))
        #expect(control.count == 0)
    }
}

/// Each test runs in a process of its own, because it lowers the limit of open files.
@Suite("a shortage of descriptors", .startsProcesses)
struct DescriptorShortageTests {
    /// Makes a call on a new connection, which the server fails to accept.
    private static func callDuringShortage(_ server: SocketUnderTest) throws -> Caller {
        let caller = try server.connect()
        let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        var usual = rlimit()
        unsafe getrlimit(resource, &usual)
        var none = rlimit(rlim_cur: 0, rlim_max: usual.rlim_max)
        unsafe setrlimit(resource, &none)
        defer { unsafe setrlimit(resource, &usual) }
        try caller.send(Call(.getLeader))
        return caller
    }

    @Test("the server rests, accepts again after its back-off, and does not repeat its warning")
    func backoff() async {
        await #expect(processExitsWith: .success) {
            let server = try SocketUnderTest()
            var callers: [Caller] = []
            for _ in 0..<2 {
                let caller = try Self.callDuringShortage(server)
                callers.append(caller)
                #expect(try caller.replies().isEmpty)
                let deadline = try #require(server.control?.deadline)
                server.control?.expire(at: deadline)
                #expect(try caller.replies().count == 1)
            }
            #expect(server.warnings.count { $0.contains("cannot accept") } == 1)
        }
    }

    @Test("a connection that closes ends the back-off at once")
    func freedDescriptor() async {
        await #expect(processExitsWith: .success) {
            let server = try SocketUnderTest()
            let first = try server.connect()
            try server.settle()
            let second = try Self.callDuringShortage(server)
            first.close()
            #expect(try second.replies().count == 1)
        }
    }
}
