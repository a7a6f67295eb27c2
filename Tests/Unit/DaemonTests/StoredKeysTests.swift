// SPDX-License-Identifier: Apache-2.0

import FakeElectd
import ForkIsolation
import Glibc
import Linux
import Paxos
import StateStore
import Testing

@testable import Daemon
@testable import Session

@Suite("the file of cluster keys", .closesDescriptors)
struct StoredKeysTests {
    private static func key(_ byte: UInt8) throws -> ClusterKey {
        try #require(ClusterKey(bytes: [UInt8](repeating: byte, count: 32)))
    }

    @Test(
        "a start accepts the keys of the last run and of the key file; a host alone only the latter"
    )
    func kept() throws {
        let temporary = try TemporaryDirectory()
        let directory = try Directory.open(temporary.path)
        func ring(_ byte: UInt8, isMember: Bool = true) throws -> [ClusterKey] {
            let keys = try StoredKeys([Self.key(byte)], in: directory, isMember: isMember)
            try keys.write(in: directory)
            return keys.ring.keys
        }
        #expect(try ring(1) == [Self.key(1)])
        #expect(try ring(2) == [Self.key(2), Self.key(1)])
        // The service manager may still pass the old key.
        #expect(try ring(1) == [Self.key(2), Self.key(1)])
        #expect(try directory.open("cluster.keys").read(at: 0, count: 100).count == 64)
        #expect(try ring(3, isMember: false) == [Self.key(3)])
        for byte in UInt8(4)...9 { _ = try ring(byte) }
        #expect(try ring(9) == [Self.key(9), Self.key(8), Self.key(7), Self.key(6)])
        // A host that joins accepts all keys of its file, and a member only the newest.
        let both = try [10, 1].map(Self.key)
        let member = try StoredKeys(both, in: directory, isMember: true)
        #expect(try member.ring.keys == [Self.key(10), Self.key(9), Self.key(8), Self.key(7)])
        let joining = try StoredKeys(both, in: directory, isMember: false)
        #expect(joining.ring.keys == both)
    }

    @Test("a start writes nothing, so a full disk cannot prevent it")
    func startOnlyReads() throws {
        let temporary = try TemporaryDirectory()
        let directory = try Directory.open(temporary.path)
        try StoredKeys(KeyRing(Self.key(1))).write(in: directory)
        let keys = try StoredKeys([Self.key(2)], in: directory, isMember: true)
        let isStored = try keys.isStored(in: directory)
        #expect(keys.isRotating && !isStored)
    }

    @Test("a write that fails is reported once, and repeated until it succeeds")
    func repeatedWrite() throws {
        let host = try NodeUnderTest()
        let obstacle = "\(host.node.state.directory.path)/cluster.keys"
        _ = try Directory.create(obstacle, mode: 0o755)
        host.node.storeKeys()
        for _ in 0..<3 {
            host.node.retryStoringKeys()
            while host.node.keyWrite != .failed { try host.turn() }
        }
        let lines = try host.journal().split(separator: "\n")
        #expect(lines.count { $0.contains("cannot store the cluster keys") } == 1)

        #expect(unsafe rmdir(obstacle) == 0)
        host.node.retryStoringKeys()
        while try !host.node.rotation.keys.isStored(in: host.node.state.directory) {
            try host.turn(limit: .milliseconds(10))
        }
    }

    @Test("a restart remembers the members that --force has left out", arguments: [false, true])
    func skippedMembers(hasReplaced: Bool) throws {
        let temporary = try TemporaryDirectory()
        let directory = try Directory.open(temporary.path)
        var keys = StoredKeys(KeyRing(try Self.key(1)))
        if hasReplaced {
            keys.use(try Self.key(2))
            keys.retireOldKeys()
        }
        keys.skippedMembers = [Samples.db2.key, Samples.db3.key]
        try keys.write(in: directory)
        #expect(try StoredKeys([keys.ring.first], in: directory, isMember: true) == keys)
    }

    @Test("a key that was replaced never counts as new, even if a backup brings its file back")
    func replaced() throws {
        let temporary = try TemporaryDirectory()
        let directory = try Directory.open(temporary.path)
        try StoredKeys([Self.key(1)], in: directory, isMember: true).write(in: directory)
        for byte in UInt8(2)...80 {
            var keys = try StoredKeys([Self.key(byte)], in: directory, isMember: true)
            #expect(keys.ring.keys.count == 2)
            keys.retireOldKeys()
            try keys.write(in: directory)
        }
        let restored = try StoredKeys([Self.key(70)], in: directory, isMember: true)
        #expect(try restored.ring.keys == [Self.key(80)])
        #expect(restored.retired.count == 64)
        #expect(restored.hasRetired(try Self.key(70)))
        #expect(!restored.hasRetired(try Self.key(81)))
    }

    @Test("a token has the keys of the key file, unless that file is outdated")
    func token() throws {
        let temporary = try TemporaryDirectory()
        let (first, second, third) = try (Self.key(1), Self.key(2), Self.key(3))
        var keys = StoredKeys(file: [second, first], stored: [])
        keys.retireOldKeys()
        try keys.write(in: Directory.open(temporary.path))
        #expect(try keysForToken(file: [second, first], at: temporary.path) == [second, first])
        #expect(try keysForToken(file: [third, second], at: temporary.path) == [third, second])
        #expect(try keysForToken(file: [first], at: temporary.path) == [second])
    }
}
