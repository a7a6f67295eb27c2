// SPDX-License-Identifier: Apache-2.0

import Election
import FakeElectd
import ForkIsolation
import Linux
import Paxos
import RecordFormat
import Testing

@testable import Daemon
@testable import StateStore

@Suite("what 'electctl recover' does to a state directory", .closesDescriptors)
struct RecoveringTests {
    private let decided = Samples.decree(slot: 7, epoch: 4, leader: Samples.db2)

    @Test("a state directory can be recovered when no process uses it")
    func directory() throws {
        let temporary = try TemporaryDirectory()
        let path = "\(temporary.path)/state"
        do {
            let state = try belong(at: path)
            #expect(throws: RecoveringError.self) { try recover(at: path, keeping: []) }
            _ = consume state
        }
        let root = try recover(at: path, keeping: ["db3"])
        #expect(try readRecord(at: path).decided == root)
        // No other host has the new cluster, so these files must stay.
        #expect(throws: RecoveringError.self) { try followRecovery(at: path) }
        #expect(try readRecord(at: path).decided == root)
    }

    @Test("a host that has given way is recovered above the survivor, whatever the clock says")
    func afterGivingWay() throws {
        let temporary = try TemporaryDirectory()
        let path = "\(temporary.path)/state"
        do { _ = try belong(at: path) }
        let directory = try Directory.open(path)
        let generation: UInt32 = 1 << 22
        try Tombstone(of: "db1", by: decided, survivor: "db2", generation: generation, time: "noon")
            .write(in: directory)
        let root = try recover(at: path, keeping: ["db3"])
        #expect(root.state.generation == generation + 1)
        #expect(try OpenedState(at: path, name: "db1").record.decided == root)
    }

    @Test("a tombstone without the survivor's generation allows a recovery too, a removal does not")
    func otherTombstones() throws {
        let temporary = try TemporaryDirectory()
        let path = "\(temporary.path)/state"
        do { _ = try belong(at: path) }
        let directory = try Directory.open(path)
        try Tombstone(of: "db1", by: decided, time: "noon").write(in: directory)
        #expect(throws: RecoveringError.self) { try recover(at: path, keeping: []) }
        let stored = Array("db1 learned of a recovery\ndb2\n".utf8)
        try directory.replace("tombstone", with: stored, mode: 0o600, durable: false)
        #expect(try recover(at: path, keeping: []).state.generation > 0)
    }

    @Test("'recover --follow' renames the files once")
    func following() throws {
        let temporary = try TemporaryDirectory()
        let path = "\(temporary.path)/state"
        do { _ = try belong(at: path) }
        #expect(try followRecovery(at: path) == "lost.1")
        #expect(try followRecovery(at: path) == nil)
        #expect(throws: RecoveringError.self) { try readRecord(at: path) }
        let fresh = try OpenedState(at: path, name: "db1")
        #expect(fresh.record.origin == .join && fresh.record.decided == nil)
    }

    /// Makes the host a voter of a cluster, and returns its open state directory.
    private func belong(at path: String) throws -> OpenedState {
        let state = try OpenedState(at: path, name: "db1")
        var record = state.record
        record.id = RecordID(record.id.number + 1)
        var cluster = decided.state
        cluster.members[0].id = record.node
        cluster.leader = record.node
        record.decided = Decree(cluster, digest: SHA256Digest.self)
        try state.recordFile.write(record)
        return state
    }
}

@Suite("what 'electctl recover --follow' leaves alone")
struct FollowingTests {
    @Test("the files of a later release stay, with the tombstone beside them")
    func laterRelease() throws {
        let temporary = try TemporaryDirectory()
        let directory = try Directory.create("\(temporary.path)/state", mode: 0o700)
        let content = Array("electkey".utf8) + [0, 0, 0, 2] + [UInt8](repeating: 7, count: 64)
        let identity = content + SHA256Digest.checksum(content)
        try directory.replace("identity", with: identity, mode: 0o600, durable: false)
        try directory.replace("record", with: [1], mode: 0o600, durable: false)
        try Tombstone(of: "db1", by: nil, time: "today").write(in: directory)
        let reason = "another release of electd wrote it; install that one, nothing was changed"
        #expect(throws: RecoveringError.unusableState(path: directory.path, reason: reason)) {
            try followRecovery(at: directory.path)
        }
        #expect(try Tombstone(in: directory) != nil)
        #expect(try directory.contents("identity", limit: 200) == identity)
    }

    @Test("a tombstone without other files is removed")
    func tombstoneAlone() throws {
        let temporary = try TemporaryDirectory()
        let directory = try Directory.create("\(temporary.path)/state", mode: 0o700)
        try Tombstone(of: "db1", by: nil, time: "today").write(in: directory)
        #expect(try followRecovery(at: directory.path) == nil)
        #expect(try Tombstone(in: directory) == nil)
    }
}

@Suite("warnings of a host that waits to join")
struct JoinNoticeTests {
    @Test("the first warning comes after some seconds, the next after a minute")
    func waiting() {
        var notice = JoinNotice()
        func due(_ at: Int64, hasPeers: Bool = false) -> String? {
            notice.due(
                isWaiting: true,
                join: ["10.0.0.1:7377"],
                hasPeers: hasPeers,
                at: Samples.at(at)
            )
        }
        #expect(due(0) == nil && due(2_999) == nil)
        #expect(due(3_000)?.hasPrefix("no host answers at 10.0.0.1:7377 (Join=): ") == true)
        #expect(due(3_001) == nil && due(62_999) == nil)
        #expect(due(63_000) != nil)
        #expect(due(200_000, hasPeers: true) == nil)
        #expect(due(200_001) == nil, "the time starts again")
    }

    @Test("without Join= the warning says how to join or found a cluster")
    func nowhere() {
        var notice = JoinNotice()
        func due(_ isWaiting: Bool, _ at: Int64) -> String? {
            notice.due(isWaiting: isWaiting, join: [], hasPeers: false, at: Samples.at(at))
        }
        #expect(due(false, 0) == nil && due(false, 9_000) == nil)
        #expect(due(true, 10_000) == nil)
        #expect(due(true, 13_000)?.contains("run 'electctl join'") == true)
    }
}
