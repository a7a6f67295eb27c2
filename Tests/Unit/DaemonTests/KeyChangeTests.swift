// SPDX-License-Identifier: Apache-2.0

import FakeElectd
import Linux
import Paxos
import Testing

@testable import Daemon
@testable import Session

@Suite("changing the cluster key")
struct KeyChangeTests {
    private static func key(_ byte: UInt8) throws -> ClusterKey {
        try #require(ClusterKey(bytes: [UInt8](repeating: byte, count: 32)))
    }

    private static let behind = PeerKeyStatus(hasNewest: false, isAhead: false, keepsSeveral: true)
    private static let same = PeerKeyStatus(hasNewest: true, isAhead: false, keepsSeveral: true)
    private static let ahead = PeerKeyStatus(hasNewest: true, isAhead: true, keepsSeveral: true)
    private static let older = PeerKeyStatus(hasNewest: true, isAhead: false, keepsSeveral: false)

    /// The change as db1 sees it, with these keys, while db3 is down.
    private func change(
        _ keys: [UInt8],
        _ db2: PeerKeyStatus?,
        _ db3: PeerKeyStatus?,
        skippedMembers: [PublicKey] = [],
        force: Bool = false
    ) throws -> KeyChange {
        KeyChange(
            name: "db1",
            keys: StoredKeys(
                try #require(KeyRing(try keys.map(Self.key))),
                skippedMembers: skippedMembers
            ),
            others: [
                KeyChange.Other(id: Samples.db2, isUp: true, keys: db2),
                KeyChange.Other(id: Samples.db3, isUp: false, keys: db3),
            ],
            force: force
        )
    }

    @Test("members without the new key are named, except those that --force has left out")
    func without() throws {
        #expect(try change([1], Self.same, nil).without == [])
        #expect(try change([2, 1], Self.behind, nil).without == ["db2", "db3"])
        #expect(try change([2, 1], Self.same, Self.behind).without == ["db3"])
        let forced = try change([1], Self.same, nil, force: true)
        #expect(forced.skippedMembers == [Samples.db3.key])
        let skippedMembers = forced.skippedMembers
        #expect(
            try change([2, 1], Self.same, Self.behind, skippedMembers: skippedMembers).without == []
        )
        #expect(
            try change([2, 1], Self.behind, Self.same, skippedMembers: skippedMembers).without == [
                "db2"
            ]
        )
        // db3 only reboots: another member was down at the command. And db2 is up again.
        let other = [Samples.db2.key]
        #expect(
            try change([2, 1], Self.behind, Self.behind, skippedMembers: other).without == [
                "db2", "db3",
            ]
        )
        // A host without the new key names itself, and all that have not shown the key.
        #expect(try change([1], Self.ahead, nil).without == ["db1", "db3"])
        #expect(try change([1], Self.ahead, Self.ahead).without == ["db1"])
        #expect(
            try change([1], Self.ahead, Self.same, skippedMembers: skippedMembers).without == [
                "db1"
            ]
        )
    }

    @Test("a new key is accepted and an old one is refused")
    func objections() throws {
        #expect(try change([1], Self.same, Self.same).objection(to: try Self.key(2)) == nil)
        #expect(try change([1], Self.same, Self.same).objection(to: try Self.key(1)) == nil)
        // The member that has the new key already has checked all others.
        #expect(try change([1], Self.ahead, nil).objection(to: try Self.key(2)) == nil)
        #expect(
            try change([1], Self.ahead, nil).objection(to: try Self.key(1))
                == "this is the old cluster key: copy the key file from db2, then run 'electctl key rotate' "
                + "here again"
        )
        #expect(try change([2, 1], Self.same, nil).objection(to: try Self.key(1)) != nil)
        #expect(
            try change([1], Self.older, Self.same).objection(to: try Self.key(2))
                == "the release on db2 supports only one cluster key: install this release there first"
        )
        #expect(
            try change([1], Self.same, nil).objection(to: try Self.key(2))
                == "db3 does not answer: start it, or add --force and copy the new key there before it comes "
                + "back"
        )
        #expect(try change([1], Self.same, nil, force: true).objection(to: try Self.key(2)) == nil)
    }

    @Test("a host that was away while the key was changed takes the new one without --force")
    func away() throws {
        #expect(try change([1], nil, nil).objection(to: try Self.key(2)) == nil)
        #expect(
            try change([1], nil, nil).objection(to: try Self.key(1))
                == "no other member answers: if they have a new cluster key, copy the key file from one of "
                + "them, then run 'electctl key rotate' here again"
        )
        #expect(try change([1], nil, nil, force: true).objection(to: try Self.key(1)) == nil)
        #expect(try change([2, 1], nil, nil).objection(to: try Self.key(2)) == nil)
    }

    @Test("a moment after a change, another one needs --force")
    func again() throws {
        var change = try change([2], Self.same, Self.same)
        #expect(try change.objection(to: Self.key(2)) == nil)
        change.isRecent = true
        #expect(
            try change.objection(to: Self.key(2))
                == "all members have the new cluster key since a moment ago; to change it once more, add "
                + "--force"
        )
        #expect(try change.objection(to: Self.key(3)) == nil)
        var next = try self.change([3, 2], Self.same, Self.behind)
        next.isRecent = true
        #expect(try next.objection(to: Self.key(3)) == nil)
    }

    @Test("a newer key that no other member has can be taken back")
    func takenBack() throws {
        #expect(try change([2, 1], Self.behind, Self.behind).objection(to: try Self.key(1)) == nil)
        #expect(try change([2, 1], Self.behind, Self.same).objection(to: try Self.key(1)) != nil)
    }

    @Test(
        "a start accepts the keys of the last run and of the key file; a host alone only the latter"
    )
    func kept() throws {
        let temporary = try TemporaryDirectory()
        let directory = try Directory.open(temporary.path)
        func ring(_ byte: UInt8, isMember: Bool = true) throws -> [ClusterKey] {
            try StoredKeys([Self.key(byte)], in: directory, isMember: isMember).ring.keys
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

    @Test("a restart remembers the members that --force has left out", arguments: [false, true])
    func skippedMembers(hasReplaced: Bool) throws {
        let temporary = try TemporaryDirectory()
        let directory = try Directory.open(temporary.path)
        var keys = StoredKeys(KeyRing(try Self.key(1)))
        if hasReplaced {
            keys.ring = try #require(KeyRing([try Self.key(2), try Self.key(1)]))
            keys.replaceOldKeys()
        }
        keys.skippedMembers = [Samples.db2.key, Samples.db3.key]
        try keys.write(in: directory)
        #expect(try StoredKeys([keys.ring.first], in: directory, isMember: true) == keys)
    }

    @Test("a key that was replaced never counts as new, even if a backup brings its file back")
    func replaced() throws {
        let temporary = try TemporaryDirectory()
        let directory = try Directory.open(temporary.path)
        _ = try StoredKeys([Self.key(1)], in: directory, isMember: true)
        for byte in UInt8(2)...80 {
            var keys = try StoredKeys([Self.key(byte)], in: directory, isMember: true)
            #expect(keys.ring.keys.count == 2)
            keys.replaceOldKeys()
            try keys.write(in: directory)
        }
        let restored = try StoredKeys([Self.key(70)], in: directory, isMember: true)
        #expect(try restored.ring.keys == [Self.key(80)])
        #expect(restored.replaced.count == 64)
        let change = KeyChange(name: "db1", keys: restored, others: [], force: true)
        #expect(
            try change.objection(to: Self.key(70))?.hasPrefix("this is the old cluster key") == true
        )
        #expect(try change.objection(to: Self.key(81)) == nil)
    }
}
