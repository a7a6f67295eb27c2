// SPDX-License-Identifier: Apache-2.0

import Control
import Election
import FakeElectd
import ForkIsolation
import Glibc
import Linux
import StateStore
import Testing

@testable import Daemon

/// The promises of electd-status(5) about order and freshness. The lease lasts a minute, so a
/// periodic refresh cannot make up for a missing write.
@Suite("when the status files change", .closesDescriptors)
struct PublishingTests {
    private func leader() throws -> NodeUnderTest {
        let host = try NodeUnderTest()
        while !host.node.leads { try host.turn() }
        return host
    }

    @Test("a new answer and a new decree are in the files as soon as they are on the page")
    func changesAtOnce() throws {
        let host = try leader()
        #expect(try host.files().answer.role == .leader)
        host.node.ask(.command(Ask(id: RequestID(1), command: .pause(milliseconds: 60_000))))
        while host.node.publisher.published.decree?.slot == 1 { try host.turn() }
        #expect(try host.files().answer.decree == 2)
    }

    /// A message leaves no trace of when it was sent. However, a withdrawal that fails blocks all later
    /// messages, so the message of the same step is missing exactly if the withdrawal came first.
    @Test(
        "a withdrawal has reached the files before the next effect, which may release the voters",
        arguments: [false, true]
    )
    func withdrawalComesFirst(fails: Bool) throws {
        let host = try leader()
        let peer = try NodeUnderTest("db2", join: host.node.network.listening)
        while host.node.publisher.published.decree?.state.member(peer.node.me) == nil {
            try host.turn(limit: .milliseconds(2))
            try peer.turn(limit: .milliseconds(2))
        }
        // The peer sends a decree that names it as the leader. It claims to know yet another one, so
        // the step that withdraws also sends a request for that.
        let ours = try #require(host.node.publisher.published.decree)
        var state = ours.state
        state.slot += 2
        state.epoch += 1
        state.leader = peer.node.me
        state.members = state.members.map { MemberEntry(id: $0.id) }
        let decided = Message.Body.decided(Decree(state, digest: SHA256Digest.self))
        let message = Message(cluster: ours.cluster, slot: state.slot + 1, body: decided)

        if fails { _ = try host.block("status.env") }
        var sent: UInt64 { host.node.reporter.counters.links.map(\.sent).reduce(0, +) }
        let before = sent
        host.node.step(.received(message, from: peer.node.me, session: .zero), at: .now())
        #expect(try host.page().answer == .unsure)
        #expect((sent == before) == fails)
        if !fails { #expect(try host.files().answer.role == .unsure) }
    }

    @Test(
        "a refresh is due after a quarter of the lease, but not within 100 ms",
        arguments: [(2000, 500), (500, 125), (100, 100)]
    )
    func refreshInterval(lease: Int, interval: Int) throws {
        let host = try leader()
        let now = Instant.now()
        host.node.writeFiles(at: now)
        let due = host.node.publisher.refreshAt(.milliseconds(1) * lease)
        #expect(due - now == .milliseconds(1) * interval)
    }

    @Test("a renewal reaches the files when their refresh is due, and no sooner")
    func refreshAfterRenewal() throws {
        let host = try leader()
        let first = try host.files()
        while host.node.leader(at: .now()).validUntil == first.answer.validUntil { try host.turn() }
        #expect(try host.files().answer.validUntil == first.answer.validUntil)
        _ = host.node.publisher.write(first, at: .now() - host.node.lease / 4)
        host.node.finishTurn()
        #expect(try host.files().answer.validUntil == host.node.leader(at: .now()).validUntil)
    }

    @Test("files that call a current list outdated are replaced before their refresh is due")
    func currentListAtOnce() throws {
        let host = try leader()
        while host.node.status(at: .now()).membersUntil == 0 { try host.turn() }
        var inherited = try host.files()
        inherited.membersUntil = 0
        _ = host.node.publisher.write(inherited, at: .now())
        host.node.finishTurn()
        #expect(try #require(host.files().membersUntil) > UInt64(.now()))
    }

    @Test("a host that hears nobody wakes up before the time by which it has promised a refresh")
    func refreshWhileUnsure() throws {
        let host = try NodeUnderTest("db2")
        let promised = try #require(host.files().refreshBy)
        #expect(try #require(host.node.publisherTimer.deadline()) < Instant(promised))
        while try host.files().refreshBy == promised { try host.turn() }
    }

    @Test(
        "the files keep the leader through a restart, but not after a stop",
        arguments: [true, false]
    )
    func lastFiles(isRestart: Bool) throws {
        let host = try leader()
        if isRestart { host.node.restart() } else { host.node.stop() }
        while host.node.lifetime.exit == nil { try host.turn() }
        host.node.close()
        #expect(try host.files().answer.role == (isRestart ? .leader : .unsure))
        #expect(try host.files().cause == (isRestart ? "elected" : "stopped"))
    }

    @Test("files that cannot be updated are deleted, and come back when they can")
    func deletedIfOutdated() throws {
        let host = try leader()
        let obstacle = try host.block("status.json")
        host.node.step(.storageFailed, at: .now())
        #expect(!FileSystem.exists(host.path("status.env")))
        #expect(unsafe rmdir(obstacle) == 0)
        host.node.writeFiles(at: .now())
        #expect(try host.files().answer.role == .unsure)
    }

    @Test("a withdrawal has failed as long as a file can be neither updated nor deleted")
    func failedWithdrawal() throws {
        let host = try leader()
        var hasFailed: Bool { host.node.publisher.failedToWithdraw }
        let obstacle = try host.block("status.env")
        host.node.step(.storageFailed, at: .now())
        #expect(hasFailed)
        #expect(unsafe rmdir(obstacle) == 0)
        host.node.writeFiles(at: .now())
        #expect(!hasFailed)
    }

    @Test(
        "a reader that has opened a file keeps its whole text",
        arguments: ["status.json", "status.env"]
    )
    func atomicReplacement(name: String) throws {
        let host = try leader()
        let before = try host.contents(name)
        let opened = try File.open(host.path(name))
        host.node.step(.storageFailed, at: .now())
        let read = try opened.readToEnd(limit: 1 << 20)
        #expect(read == before)
        #expect(try host.contents(name) != before)
    }
}

extension NodeUnderTest {
    fileprivate func path(_ name: String) -> String { "\(node.publisher.directory.path)/\(name)" }

    fileprivate func contents(_ name: String) throws -> [UInt8] {
        try File.contents(path(name), limit: 1 << 20)
    }

    /// Reads status.json, and checks that status.env has the same answer.
    fileprivate func files() throws -> Status {
        let status = try #require(Status(file: try contents("status.json")))
        let lines = String(decoding: try contents("status.env"), as: UTF8.self)
        #expect(lines.contains("ELECTD_ROLE=\(status.answer.role.rawValue)\n"))
        #expect(lines.contains("ELECTD_DECREE=\(status.answer.decree)\n"))
        #expect(lines.contains("ELECTD_VALID_UNTIL_BOOTTIME_NS=\(status.answer.validUntil)\n"))
        return status
    }

    /// Puts a directory in the place of a file, which then cannot be replaced or deleted.
    fileprivate func block(_ name: String) throws -> String {
        try node.publisher.directory.removeIfPresent(name)
        _ = try Directory.create(path(name), mode: 0o755)
        return path(name)
    }
}
