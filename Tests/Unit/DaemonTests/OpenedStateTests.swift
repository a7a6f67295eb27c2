// SPDX-License-Identifier: Apache-2.0

import Control
import Election
import FakeElectd
import ForkIsolation
import Glibc
import Linux
import Paxos
import RecordFormat
import Testing

@testable import Daemon
@testable import StateStore

@Suite("starting with a state directory", .closesDescriptors)
struct OpenedStateTests {
    private let temporary: TemporaryDirectory
    private var path: String { "\(temporary.path)/state" }
    private let list = InitialList([.init(name: "db1", addresses: ["10.0.0.1:7377"])])

    init() throws { temporary = try TemporaryDirectory() }

    private func start() throws -> OpenedState {
        try OpenedState(at: path, name: "db1")
    }

    private func found(_ list: InitialList) throws -> BootstrapResult {
        try prepareToBootstrap(at: path, name: "db1", list: list)
    }

    /// The error of a start that fails.
    private func refusal(name: String = "db1") -> Failure? {
        do {
            let state = try OpenedState(at: path, name: name)
            Issue.record("started on \(state.record)")
            return nil
        } catch {
            return error
        }
    }

    @Test(
        "an empty directory gets a new identity, which may join and never found (R20, who may found)"
    )
    func nothing() throws {
        let state = try start()
        #expect(state.record.origin == .join)
        #expect(state.record.node.name == "db1")
        #expect(state.record.id == RecordID(2), "created as write 1, and written again")
        #expect(state.warnings.count == 0)
        #expect(state.wasEmpty == true)
        let status = try File.contents("\(path)/identity", limit: 4096)
        #expect(status.count == Identity.fileLength)
    }

    @Test("a voter does not start if this release lacks the cluster's protocol version")
    func olderRelease() throws {
        do {
            let state = try start()
            var decided = Samples.decree().state
            decided.members[0].id = state.record.node
            decided.leader = state.record.node
            var record = state.record
            record.id = RecordID(record.id.number + 1)
            record.decided = Decree(decided, digest: SHA256Digest.self)
            try state.recordFile.write(record)
        }
        do {
            _ = try OpenedState(at: path, name: "db1", versions: 2...3)
            Issue.record("it started")
        } catch {
            #expect(
                error.message == """
                    \(path): its cluster speaks protocol version 1, and this release 2 to 3: nothing \
                    was touched; install a release that speaks it
                    """
            )
            #expect(error.status == .failure)
        }
        #expect(try start().record.decided?.slot == 7)
    }

    @Test("each start writes the record again and keeps the identity")
    func again() throws {
        var nodes: [NodeID] = []
        for number in 2...4 {
            let state = try start()
            #expect(state.record.id == RecordID(UInt64(number)))
            nodes.append(state.record.node)
        }
        #expect(Set(nodes).count == 1)
    }

    @Test("the next start has the last record written")
    func remembered() throws {
        do {
            let state = try start()
            var record = state.record
            record.id = RecordID(3)
            record.maxLease = .milliseconds(700)
            try state.recordFile.write(record)
            try state.recordFile.mirror()
        }
        let state = try start()
        #expect(state.record.maxLease == .milliseconds(700))
        #expect(state.record.id == RecordID(4))
    }

    @Test("a damaged state is renamed, reported, and replaced by a new identity that joins")
    func lost() throws {
        _ = try found(list)
        let old = try start().record.node
        let directory = try Directory.open(path)
        try directory.removeIfPresent("record")
        let state = try start()
        #expect(state.record.node != old)
        #expect(state.record.origin == .join, "a host that lost its disk never founds")
        #expect(state.warnings.count == 1)
        #expect(state.warnings.first?.contains("has lost its memory") == true)
        #expect(try directory.contains("identity.lost.1"))
    }

    @Test("with a tombstone every start ends with 77, and says what to do")
    func tombstone() throws {
        let node = try start().record.node
        let directory = try Directory.open(path)
        let written = Tombstone(of: "db1", by: Samples.decree(), time: "2026-11-21T01:20:01Z")
        try written.write(in: directory)
        for _ in 0..<2 {
            let error = refusal()
            #expect(error?.status == .removed)
            #expect(
                error?.message
                    == "db1 was removed from the cluster test (\(Samples.decree().cluster)), as it "
                    + "learned by decree 7 at 2026-11-21T01:20:01Z: it no longer votes; to have it join "
                    + "again, as a new host, run 'electctl token' on a member and 'electctl join' "
                    + "here"
            )
        }
        try Tombstone(of: "db1", by: nil, survivor: "db2", time: "noon").write(in: directory)
        #expect(
            refusal()?.message
                == "db1 learned at noon that the cluster unknown was recovered on db2 without it: "
                + "it no longer votes, but keeps its state in \(path); to follow, run 'electctl "
                + "token' on db2 and 'electctl join' here; if db2 is lost too, or was recovered by "
                + "mistake, see 'Old members return after a recovery' in electd-troubleshooting(7)"
        )
        // The other files were not touched.
        try directory.removeIfPresent("tombstone")
        #expect(try start().record.node == node)
    }

    @Test("a name that differs from the record's is refused with 78, and nothing changes")
    func otherName() throws {
        _ = try start()
        let error = refusal(name: "db2")
        #expect(error?.status == .configuration)
        #expect(
            error?.message.contains("is the state of db1, and Name= in [Node] says db2") == true
        )
        #expect(try start().record.id == RecordID(3))
    }

    @Test("a second process on the same directory is refused with a message")
    func locked() throws {
        let first = try start()
        let error = refusal()
        #expect(error?.status == .failure)
        #expect(error?.message.contains("uses this directory; stop it") == true)
        _ = first.record
    }

    @Test("a path that is not a directory is refused with a message")
    func noDirectory() throws {
        try temporary.replace("state", with: [1])
        #expect(refusal()?.message.contains("the state directory cannot be opened") == true)
    }

    @Test("init says which file system is missing")
    func notMounted() {
        let error = BootstrapError.notMounted(path: "/var/lib/electd", point: "/var/lib/electd")
        #expect(
            "\(error)"
                == "/var/lib/electd: the file system at /var/lib/electd is not mounted; mount it first, "
                + "or remove its mount unit or line in /etc/fstab"
        )
    }

    @Test("init creates a founder once; the same list changes nothing, and another one is refused")
    func founding() throws {
        let first = try found(list)
        guard case .prepared(let node) = first else {
            Issue.record("\(first)")
            return
        }
        #expect(try found(list) == .alreadyPrepared(node))
        let longer = InitialList(list.entries + [.init(name: "db2", addresses: ["10.0.0.2:7377"])])
        #expect(throws: BootstrapError.isPrepared(path: path, asName: "db1", members: ["db1"])) {
            try found(longer)
        }
        // If the names are the same, the error has the addresses too.
        let moved = InitialList([.init(name: "db1", addresses: ["10.9.9.9:7377"])])
        let before = list.entries[0].addresses.joined(separator: ",")
        let shown = BootstrapError.isPrepared(path: path, asName: "db1", members: ["db1=\(before)"])
        #expect(throws: shown) { try found(moved) }
        let state = try start()
        #expect(state.record.origin == .bootstrap(list))
        #expect(state.record.node == node)
    }

    @Test("init on a full disk leaves nothing behind, and succeeds when there is room")
    func foundedWithoutRoom() throws {
        // Instead of a full disk, a directory prevents that the file is created.
        let obstacle = "\(path)/.record.new"
        #expect(unsafe mkdir(path, 0o700) == 0 && mkdir(obstacle, 0o700) == 0)
        #expect(throws: BootstrapError.self) { try found(list) }
        #expect(unsafe rmdir(obstacle) == 0)
        guard case .prepared = try found(list) else {
            Issue.record("half of an identity was left")
            return
        }
    }

    @Test("init creates a founder after a start without init, once that process has ended")
    func foundingAfterStart() throws {
        let joining: NodeID
        do {
            let state = try start()
            #expect(throws: BootstrapError.isJoining(path: path)) { try found(list) }
            joining = state.record.node
        }
        guard case .prepared(let node) = try found(list) else {
            Issue.record("nothing was made")
            return
        }
        #expect(node != joining)
        #expect(try start().record.origin == .bootstrap(list))
    }

    @Test("init changes nothing while electd runs, and says what differs")
    func foundingBesideDaemon() throws {
        guard case .prepared(let node) = try found(list) else {
            Issue.record("nothing was made")
            return
        }
        let state = try start()
        #expect(try found(list) == .alreadyPrepared(node))
        let longer = InitialList(list.entries + [.init(name: "db2", addresses: ["10.0.0.2:7377"])])
        #expect(throws: BootstrapError.isPrepared(path: path, asName: "db1", members: ["db1"])) {
            try found(longer)
        }
        _ = state.record
    }

    @Test("init on a member is refused unless the list names its cluster")
    func foundingRefused() throws {
        let decree = Samples.decree()
        do {
            let state = try start()
            var record = state.record
            record.id = RecordID(record.id.number + 1)
            record.decided = decree
            try state.recordFile.write(record)
        }
        let members = decree.state.members
        let texts = members.map { "\($0.id.name)=\($0.allAddresses.joined(separator: ","))" }
        let error = BootstrapError.isMember(path: path, cluster: decree.cluster, members: texts)
        #expect(throws: error) {
            try found(InitialList([.init(name: "db1", addresses: ["10.9.9.9:7377"])]))
        }
        let same = members.map { InitialList.Entry(name: $0.id.name, addresses: $0.allAddresses) }
        guard case .alreadyPrepared = try found(InitialList(same)) else {
            Issue.record("the members of the cluster were refused")
            return
        }
    }
}
