// SPDX-License-Identifier: Apache-2.0

import Control
import FakeElectd
import ForkIsolation
import Glibc
import Linux
import Paxos
import Session
import StateStore
import RecordFormat
import Synchronization
import SystemPackage
import Testing

@testable import Daemon
@testable import Election

/// A host that is a cluster by itself, with a disk that the test controls.
final class NodeUnderTest {
    let disk = TestDisk()
    let node: Node
    private let poller: Poller
    private let temporary: TemporaryDirectory
    private let end = Instant.now() + .milliseconds(120_000)

    /// - Parameters:
    ///   - name: its name; `db1` founds a cluster by itself, any other host joins one.
    ///   - versions: the protocol versions of its release.
    ///   - join: the addresses of Join=.
    ///   - settings: the settings of the cluster that it founds. By default, the lease outlasts
    ///     any stall of the machine.
    init(
        _ name: String = "db1",
        versions: ClosedRange<UInt8> = 1...1,
        join: [String] = [],
        settings: Settings = Settings(leaseMilliseconds: 60_000)
    ) throws {
        temporary = try TemporaryDirectory()
        poller = try Poller()
        let path = "\(temporary.path)/state"
        if name == "db1" {
            let list = InitialList([.init(name: "db1", addresses: ["10.0.0.1:7377"])])
            _ = try prepareToBootstrap(at: path, name: name, list: list)
        }
        let state = try OpenedState(at: path, name: name)
        let directory = try Directory.open(temporary.path)
        let identity = LeasePage.Identity(
            bootID: try BootClock.bootID(),
            timeNamespace: try BootClock.timeNamespace(),
            name: name
        )
        var random = SplitMix64.unseeded()
        let record = state.record
        let ring = KeyRing(try #require(ClusterKey(bytes: [UInt8](repeating: 7, count: 32))))
        let sessions = Sessions(
            identity: state.key,
            name: name,
            versions: versions,
            ring: ring,
            using: &random
        )
        node = Node(
            NodeSettings(join: join, versions: versions),
            network: try Network(
                listen: [SocketAddress(ipv4: (127, 0, 0, 1), port: 0)],
                sessions: sessions,
                lookUp: systemLookUp
            ),
            rotation: KeyRotation(name: name, keys: StoredKeys(ring)),
            writer: try RecordWriter(to: disk),
            state: state,
            publisher: Publisher(
                directory: try Directory.open(temporary.path),
                page: try LeasePage(in: directory, identity: identity),
                decided: record.decided,
                inherited: nil,
                at: .now()
            ),
            reporter: Reporter(
                status: StatusReport(
                    name: name,
                    clusterName: "test",
                    bootID: identity.bootID
                ),
                journal: JournalLines(
                    descriptor: unsafe open(
                        "\(temporary.path)/journal",
                        O_WRONLY | O_CREAT,
                        0o600
                    ),
                    hasPriorities: false
                ),
                history: try History(in: path)
            ),
            seed: random.next()
        )
        try node.watch(poller)
        node.begin(
            Recovered(
                record: record,
                member: MemberEntry(id: record.node, addresses: ["10.0.0.1:7377"]),
                clusterName: "test",
                settings: settings,
                run: random.next()
            )
        )
    }

    /// Runs one turn of the loop. It waits for input or a timer, but not longer than `limit`.
    func turn(limit: TimeSpan = .milliseconds(10_000)) throws {
        try #require(Instant.now() < end, "what the test waits for does not happen")
        let left = min(limit, max(.zero, node.timers.deadline - .now()))
        let ready = try poller.wait(timeout: left)
        node.withdrawIfExpired()
        for one in ready {
            switch one.token {
            case PollToken.worker: node.handleCompletions()
            case PollToken.resolver: node.handleResolvedAddresses()
            case PollToken.switchFiles: node.job.filesChanged()
            default: try node.receiveDatagrams(from: 0)
            }
        }
        node.handleTimers(firing: node.timers)
        node.finishTurn()
    }

    /// The messages for the operator.
    func journal() throws -> String {
        let bytes = try File.contents("\(temporary.path)/journal", limit: 1 << 16)
        return String(decoding: bytes, as: UTF8.self)
    }

    /// The lease page, as applications see it.
    func page() throws -> LeaseFields {
        let bytes = try File.contents("\(temporary.path)/lease", limit: LeasePageLayout.size)
        return try #require(LeaseFields.read(page: bytes)).fields
    }
}

@Suite("the node", .closesDescriptors)
struct NodeTests {
    @Test("while the disk hangs no message leaves that needs the record, and all follow afterwards")
    func hangingDisk() throws {
        let host = try NodeUnderTest()
        try host.disk.gate.withLock { _ in
            for _ in 0..<5 { try host.turn(limit: .milliseconds(100)) }
            #expect(host.node.leader(at: .now()).role == .unsure)
            #expect(try host.page().answer == .unsure)
            #expect(try host.page().epoch == 0)
        }
        while host.node.leader(at: .now()).role != .leader { try host.turn() }
        #expect(try host.page().answer == .leader)
        #expect(try host.page().epoch == 1)
        #expect(host.node.lifetime.exit == nil)
    }

    @Test("the lease is renewed while the disk hangs, because heartbeats write nothing")
    func renewalWithoutDisk() throws {
        let host = try NodeUnderTest()
        while host.node.leader(at: .now()).role != .leader { try host.turn() }
        try host.disk.gate.withLock { _ in
            let first = try host.page().validUntil
            while try host.page().validUntil == first { try host.turn() }
            #expect(try host.page().answer == .leader)
        }
    }

    @Test("an answer that is not renewed ends by itself, to the nanosecond")
    func expiry() throws {
        let host = try NodeUnderTest()
        while host.node.leader(at: .now()).role != .leader { try host.turn() }
        let end = Int64(host.node.leader(at: .now()).validUntil)
        #expect(host.node.leader(at: Instant(nanoseconds: end - 1)).role == .leader)
        #expect(host.node.leader(at: Instant(nanoseconds: end)).role == .unsure)
    }

    @Test("a leader whose sync hangs for too long gives up leadership and ends")
    func endlessSync() throws {
        let host = try NodeUnderTest()
        while host.node.leader(at: .now()).role != .leader { try host.turn() }
        host.node.settings.diskTimeout = .milliseconds(50)
        let record = Record(id: RecordID(1 << 32), node: Samples.db1, origin: .join)
        try host.disk.gate.withLock { _ in
            host.node.writer.write(record)
            while host.node.lifetime.exit == nil { try host.turn() }
            #expect(host.node.lifetime.exit == .failure)
            #expect(host.node.leader(at: .now()).role == .unsure)
        }
        #expect(try host.page().answer == .unsure)
    }

    @Test(
        "a new leader also gives up if its sync hangs before it may say that it leads"
    )
    func endlessFirstSync() throws {
        // With a short lease the host would step back by itself, since its own grant waits
        // for its disk.
        let host = try NodeUnderTest()
        host.node.settings.diskTimeout = .milliseconds(50)
        host.disk.state.withLock { $0.hangs = { record in record.decided != nil } }
        host.disk.gate.withLock { _ in
            let end = Instant.now() + .milliseconds(20_000)
            while host.node.lifetime.exit == nil, .now() < end {
                try? host.turn(limit: .milliseconds(100))
            }
            #expect(host.node.lifetime.exit == .failure)
            #expect(host.node.publisher.published.decree == nil)
        }
    }

    @Test(
        "a failed sync ends the run: the page is withdrawn, the error is logged, and nothing is retried"
    )
    func failingDisk() throws {
        let host = try NodeUnderTest()
        while host.node.leader(at: .now()).role != .leader { try host.turn() }
        host.disk.state.withLock { $0.failure = SystemError("sync", "record", .ioError) }
        // Both copies of the last record may be written already.
        host.node.ask(.command(Ask(id: RequestID(1), command: .pause(milliseconds: 60_000))))
        while host.node.lifetime.exit == nil { try host.turn() }
        #expect(host.node.lifetime.exit == .failure)
        #expect(host.node.leader(at: .now()).role == .unsure)
        #expect(try host.page().answer == .unsure)
        let written = host.disk.state.withLock { $0.written.count }
        for _ in 0..<3 { try host.turn(limit: .milliseconds(100)) }
        #expect(host.disk.state.withLock { $0.written.count } == written)
    }

    @Test(
        "a leader that wakes after its lease withdraws the page before anything else (R16, no cached answer)"
    )
    func waking() throws {
        let host = try NodeUnderTest(settings: Settings(leaseMilliseconds: 500))
        while host.node.leader(at: .now()).role != .leader { try host.turn() }
        // The process stands still, as after SIGSTOP, and the page still has the expired answer.
        while Instant.now() <= host.node.publisher.published.validUntil { usleep(1_000) }
        #expect(try host.page().answer == .leader)
        host.node.withdrawIfExpired()
        #expect(try host.page().answer == .unsure)
    }

    @Test("a leader that is stopped gives up its lease and closes the page")
    func stopping() throws {
        let host = try NodeUnderTest()
        while host.node.leader(at: .now()).role != .leader { try host.turn() }
        host.node.stop()
        while host.node.lifetime.exit == nil { try host.turn() }
        #expect(host.node.lifetime.exit == .success)
        host.node.close()
        #expect(try host.page().answer == .closed)
        #expect(try host.page().epoch == 1)
    }

    @Test("a leader that is restarted waits for its disk and leaves the page unchanged")
    func restarting() throws {
        let host = try NodeUnderTest()
        while host.node.leader(at: .now()).role != .leader { try host.turn() }
        let before = try host.page()
        host.node.restart()
        while host.node.lifetime.exit == nil { try host.turn() }
        host.node.close()
        #expect(try host.page().answer == .leader)
        #expect(try host.page().validUntil >= before.validUntil)
    }
}
