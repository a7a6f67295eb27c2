// SPDX-License-Identifier: Apache-2.0

@testable import ElectClient
import FakeElectd
import FoundationEssentials
import Linux
import Synchronization
import Testing

@Suite("Asking for and following the view of the cluster", .timeLimit(.minutes(1)))
struct ClusterViewTests {
    private let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory() }

    private static func snapshot(_ answer: LeaderReply) -> FakeDaemon.Step {
        .send(Samples.event(12, kind: "snapshot", Samples.status(answer)).reply(continues: true))
    }

    @Test("a view has the leader's host, the epoch and the members", arguments: [true, false])
    func asked(isValid: Bool) async throws {
        let status = Samples.status(isValid ? Samples.answer() : Samples.answer(left: 0))
        let daemon = try FakeDaemon(in: directory.path) { _, _ in
            [.send(StatusReply(status: status).reply())]
        }
        let view = try await Electd.view(socket: daemon.socket)
        #expect(view.leader?.host == (isValid ? "10.0.0.2" : nil) && view.epoch == 418)
        #expect(view.members.filter(\.isUp).map(\.name) == ["db1", "db2"])
        #expect(view.members.filter(\.isLocal).map(\.name) == ["db1"])
    }

    @Test("a view can be constructed, compared and encoded, and its labels can be iterated")
    func plainData() throws {
        let member = ClusterView.Member(name: "db1", host: "::1", labels: ["b": "2", "a": "1"])
        #expect(member.labels.map { key, value in key + value } == ["a1", "b2"])
        let view = ClusterView(leader: member, epoch: 7, members: [member])
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        let json = try encoder.encode(view)
        let entry =
            #"{"host":"::1","isLocal":false,"isUp":true,"labels":{"a":"1","b":"2"},"name":"db1"}"#
        let expected = #"{"epoch":7,"leader":\#(entry),"members":[\#(entry)]}"#
        #expect(String(decoding: json, as: UTF8.self) == expected)
        #expect(try JSONDecoder().decode(ClusterView.self, from: json) == view)
    }

    @Test(
        "the host is the address without its port, and never an option",
        arguments: [
            ("10.0.0.2:7377", "10.0.0.2"), ("[fe80::1%eth0]:7377", "fe80::1%eth0"),
            ("db2.example.org:1", "db2.example.org"), ("-oProxy:1", nil), ("a b:1", nil),
        ] as [(String, String?)]
    )
    func host(address: String, host: String?) {
        var answer = Samples.answer()
        answer.leaderAddress = address
        #expect(answer.leaderHost == host)
    }

    @Test("a renewal yields nothing, and a daemon that hangs yields an unknown leader")
    func hangs() async throws {
        let isHung = Atomic(false)
        let renewed = AsyncStream.makeStream(of: Void.self)
        let daemon = try FakeDaemon(in: directory.path) { connection, _ in
            if connection == 1 { renewed.continuation.finish() }
            let answer = Samples.answer(left: 3_000_000_000)
            return isHung.load(ordering: .relaxed) ? [] : [Self.snapshot(answer)]
        }
        // On a busy machine, the first reply may come after the first view.
        var views = Electd.follow(socket: daemon.socket).drop { $0.leader == nil }
            .makeAsyncIterator()
        #expect(try await views.next()?.leader?.name == "db2")
        for await _ in renewed.stream {}
        isHung.store(true, ordering: .relaxed)
        let unknown = try #require(try await views.next())
        #expect(unknown.leader == nil)
    }

    @Test("a daemon that hangs is logged, even while there is no leader")
    func logged() async throws {
        let daemon = try FakeDaemon(in: directory.path) { connection, _ in
            connection == 0 ? [Self.snapshot(Samples.answer(.unsure))] : []
        }
        let lines = AsyncStream.makeStream(of: String.self)
        let views = Electd.follow(socket: daemon.socket) { lines.continuation.yield($0) }
        defer { withExtendedLifetime(views) {} }
        let line = await lines.stream.first { _ in true }
        #expect(line == "waiting for electd at \(daemon.socket): it does not reply")
    }

    @Test("a late reader gets neither an expired leader nor an outage that is over")
    func lateReader() {
        let feed = ViewFeed()
        let status = Samples.status()
        #expect(feed.update(status))
        #expect(feed.take(at: Instant(status.answer.validUntil)) == nil)
        #expect(feed.update(status), "the renewal wakes the reader again")
        #expect(feed.take(at: .zero)?.leader?.name == "db2")
        #expect(feed.update(nil))
        #expect(!feed.update(status))
        #expect(feed.take(at: .zero) == nil)
    }

    @Test("following waits for the daemon, connects again, and ends when it is cancelled")
    func lifetime() async throws {
        let socket = "\(directory.path)/electd.sock"
        let (leaders, continuation) = AsyncStream.makeStream(of: String.self)
        let task = Task {
            for try await view in Electd.follow(socket: socket) {
                continuation.yield(view.leader?.name ?? "unknown")
            }
        }
        var seen = leaders.makeAsyncIterator()
        #expect(await seen.next() == "unknown")
        _ = try FakeDaemon(in: directory.path) { connection, _ in
            connection == 0 ? [.close] : [Self.snapshot(Samples.answer())]
        }
        #expect(await seen.next() == "db2")
        task.cancel()
        try await task.value
    }

    @Test("an error that waiting cannot cure ends the sequence")
    func malformed() async throws {
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [.send(Array("{}\0".utf8))] }
        await #expect(throws: ClientError.self) {
            for try await _ in Electd.follow(socket: daemon.socket) {}
        }
    }
}
