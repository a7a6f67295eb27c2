// SPDX-License-Identifier: Apache-2.0

// Socket files: created, left behind by a killed process, replaced, or left alone.

import ForkIsolation
import Glibc
import Linux
import SystemPackage
import Testing

@Suite("A Unix socket's file", .closesDescriptors)
struct UnixListenerTests {
    @Test("the socket file has its permissions, and is removed with the listener")
    func comesAndGoes() throws {
        let scratch = try Scratch()
        let path = scratch.file("socket")
        do {
            let listener = try UnixListener(path: path, mode: 0o660)
            var status = stat()
            try #require(unsafe stat(path, &status) == 0)
            #expect(status.st_mode & 0o7777 == 0o660)
            #expect(try listener.accept() == nil)
        }
        #expect(unsafe access(path, F_OK) != 0)
    }

    @Test("a socket file without a listener is replaced")
    func stale() throws {
        let scratch = try Scratch()
        let path = scratch.file("socket")
        do {
            let killed = try UnixListener(path: path)
            // Under another name the file outlives the listener, as after a killed process.
            #expect(unsafe rename(path, scratch.file("kept")) == 0)
            _ = killed.descriptor
        }
        #expect(unsafe rename(scratch.file("kept"), path) == 0)
        let listener = try UnixListener(path: path)
        _ = try UnixStream.connect(path)
        #expect(try listener.accept() != nil)
    }

    @Test("a socket in use is left alone, with a message", arguments: [false, true])
    func live(queueIsFull: Bool) throws {
        let scratch = try Scratch()
        let path = scratch.file("socket")
        let listener = try UnixListener(path: path)
        while queueIsFull {
            do throws(SystemError) {
                // A connection stays in the queue after it is closed.
                _ = try UnixStream.connect(path, until: .zero)
            } catch {
                #expect(error == SystemError("connect", path, .timedOut))
                break
            }
        }
        let error = #expect(throws: ListenError.self) { _ = try UnixListener(path: path) }
        #expect(
            sentence(of: error)
                == "\(path): another process answers on this socket; stop it or choose another path"
        )
        if !queueIsFull { _ = try UnixStream.connect(path) }
        #expect(try listener.accept() != nil)
    }

    @Test("a file that is not a socket is left alone, with a message")
    func notASocket() throws {
        let scratch = try Scratch()
        let path = scratch.file("socket")
        let directory = try Directory.open(scratch.path)
        try directory.replace("socket", with: [1], mode: 0o600, durable: false)
        let error = #expect(throws: ListenError.self) { _ = try UnixListener(path: path) }
        #expect(
            sentence(of: error)
                == "\(path): exists and is not a socket; remove it or choose another path"
        )
        #expect(try directory.contents("socket", limit: 10) == [1])
    }

    @Test("a path that is too long or without a directory is an error")
    func badPaths() {
        let long = "/tmp/" + String(repeating: "x", count: 103)
        var error = #expect(throws: ListenError.self) { _ = try UnixListener(path: long) }
        #expect(
            sentence(of: error) == "\(long): a socket's path may have 107 bytes, this one has 108"
        )
        error = #expect(throws: ListenError.self) { _ = try UnixListener(path: "/no/where/s") }
        #expect(sentence(of: error) == "bind /no/where/s: No such file or directory")
    }

    @Test("a file that another process has put there stays")
    func replacedByAnother() throws {
        let scratch = try Scratch()
        let path = scratch.file("socket")
        do {
            let first = try UnixListener(path: path)
            #expect(unsafe unlink(path) == 0)
            let second = try UnixListener(path: scratch.file("other"))
            #expect(unsafe rename(scratch.file("other"), path) == 0)
            _ = (first.descriptor, second.descriptor)
        }
        #expect(unsafe access(path, F_OK) == 0)
    }

    @Test("an inherited listener is used, and its file stays")
    func inherited() throws {
        let scratch = try Scratch()
        let path = scratch.file("socket")
        let first = try UnixListener(path: path)
        do {
            let copy = FileDescriptor(rawValue: dup(first.descriptor.rawValue))
            let listener = try UnixListener(inherited: copy)
            _ = try UnixStream.connect(path)
            #expect(try listener.accept() != nil)
        }
        #expect(unsafe access(path, F_OK) == 0)
    }

    @Test("an inherited descriptor that is not a listener is refused")
    func notInherited() throws {
        let event = try WakeEvent()
        let number = event.descriptor.rawValue
        let error = #expect(throws: ListenError.self) {
            _ = try UnixListener(inherited: event.descriptor)
        }
        #expect(
            sentence(of: error)
                == "descriptor \(number) is not a listening Unix stream socket; check the socket unit"
        )
        // The descriptor was not closed either: it still works.
        event.signal()
        try waitUntilReadable(event.descriptor)
    }
}

// Both ends of a connection are in one process. One end is slow, silent or closed.

@Suite("A Unix stream", .closesDescriptors)
struct UnixStreamTests {
    private let scratch: Scratch
    private let listener: Door

    init() throws {
        scratch = try Scratch()
        listener = Door(try UnixListener(path: scratch.file("socket")))
    }

    private func connected() throws -> (client: End, server: End) {
        let client = End(try UnixStream.connect(scratch.file("socket")))
        guard let server = try listener.listener.accept() else {
            throw SystemError("accept", scratch.path, .timedOut)
        }
        return (client, End(server))
    }

    @Test("bytes go both ways, and no data is not the end")
    func bothWays() throws {
        let (client, server) = try connected()
        var buffer = [UInt8](repeating: 0, count: 8)
        #expect(server.stream.receive(into: &buffer) == .wouldBlock)
        #expect(client.stream.send([1, 2, 3]) == .bytes(3))
        #expect(server.stream.receive(into: &buffer) == .bytes(3))
        #expect(buffer == [1, 2, 3, 0, 0, 0, 0, 0])
        #expect(server.stream.send([7, 8, 9], from: 1) == .bytes(2))
        #expect(client.stream.receive(into: &buffer) == .bytes(2))
        #expect(buffer.prefix(2) == [8, 9])
    }

    @Test("after the end of sending, receiving still works")
    func halfClosed() throws {
        let (client, server) = try connected()
        var buffer = [UInt8](repeating: 0, count: 8)
        #expect(client.stream.send([1]) == .bytes(1))
        shutdown(client.stream.descriptor.rawValue, Int32(SHUT_WR))
        #expect(server.stream.receive(into: &buffer) == .bytes(1))
        #expect(server.stream.receive(into: &buffer) == .closed)
        #expect(server.stream.send([2]) == .bytes(1))
        #expect(client.stream.receive(into: &buffer) == .bytes(1))
    }

    @Test("a gone peer is reported as closed in both directions, without a signal")
    func gone() throws {
        let stream: UnixStream
        do {
            stream = try UnixStream.connect(scratch.file("socket"))
            _ = try listener.listener.accept()
        }
        var buffer = [UInt8](repeating: 0, count: 8)
        #expect(stream.receive(into: &buffer) == .closed)
        #expect(stream.send([1]) == .closed)
        #expect(stream.send([1], until: nil) == .closed)
    }

    @Test("a peer that never reads does not block the sender")
    func neverReads() throws {
        let (client, server) = try connected()
        let chunk = [UInt8](repeating: 1, count: 1 << 16)
        var sent = 0
        while case .bytes(let count) = server.stream.send(chunk) { sent += count }
        #expect(sent > 0)
        #expect(server.stream.send(chunk) == .wouldBlock)
        #expect(server.stream.send(chunk, until: Instant.now()) == .wouldBlock)

        // When the peer reads, it gets all bytes that were accepted.
        var buffer = [UInt8](repeating: 0, count: 1 << 16)
        var read = 0
        while case .bytes(let count) = client.stream.receive(into: &buffer) { read += count }
        #expect(read == sent)
    }

    @Test("waiting ends at the deadline or when data arrives")
    func deadline() throws {
        let (client, server) = try connected()
        var buffer = [UInt8](repeating: 0, count: 8)
        let deadline = Instant.now() + .milliseconds(5)
        #expect(client.stream.receive(into: &buffer, until: deadline) == .wouldBlock)
        #expect(Instant.now() >= deadline)

        #expect(server.stream.send([4], until: nil) == .bytes(1))
        #expect(client.stream.receive(into: &buffer, until: nil) == .bytes(1))
    }

    @Test("more data than the buffer holds is sent completely while the peer reads")
    func sendsAll() throws {
        let (client, server) = try connected()
        let total = 4 << 20
        let bytes = [UInt8](repeating: 5, count: total)
        let worker = try Worker()
        worker.submit(id: 1) {
            #expect(server.stream.send(bytes, until: nil) == .bytes(total))
        }
        var buffer = [UInt8](repeating: 0, count: 1 << 16)
        var read = 0
        while read < total,
            case .bytes(let count) = client.stream.receive(into: &buffer, until: nil)
        {
            read += count
        }
        #expect(read == total)
        try waitUntilReadable(worker.descriptor)
    }

    @Test("the peer's credentials include all groups")
    func credentials() throws {
        let (_, server) = try connected()
        let peer = try server.stream.peerCredentials()
        #expect(peer.process == getpid())
        #expect(peer.user == geteuid())
        #expect(peer.group == getegid())
        var groups = [gid_t](repeating: 0, count: 65536)
        let count = unsafe getgroups(65536, &groups)
        #expect(try server.stream.peerGroups() == Array(groups.prefix(Int(count))))
    }

    @Test("connecting without a listener fails with the path")
    func nobody() {
        let error = #expect(throws: SystemError.self) {
            _ = try UnixStream.connect("/no/where/s", until: .zero)
        }
        #expect(sentence(of: error) == "connect /no/where/s: No such file or directory")
    }
}

/// A stream that a tuple can store.
private final class End: Sendable {
    let stream: UnixStream

    init(_ stream: consuming UnixStream) { self.stream = stream }
}

/// A listener that a suite can store.
private final class Door {
    let listener: UnixListener

    init(_ listener: consuming UnixListener) { self.listener = listener }
}
