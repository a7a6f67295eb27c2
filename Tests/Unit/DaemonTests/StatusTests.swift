// SPDX-License-Identifier: Apache-2.0

import Control
@testable import Daemon
import ElectTypes
@testable import Election
import FakeElectd
import Linux
import Paxos
import StateStore
import Testing

extension StatusReport {
    fileprivate mutating func status(
        _ answer: Answer,
        _ view: View,
        obstacle: Obstacle? = nil,
        sequence: UInt64,
        at now: Instant
    ) -> Status {
        var facts = facts(answer, view, at: now)
        facts.obstacle = obstacle
        facts.sequence = sequence
        return Status(facts, at: now)
    }
}

@Suite("the status")
struct StatusReportTests {
    private var report = StatusReport(
        name: "db1",
        clusterName: "configured",
        bootID: (0..<16).map { UInt8($0 * 16) }
    )
    private let decree = Samples.decree(leader: Samples.db2)

    private func view(
        _ decree: Decree?,
        reachable: Int = 3,
        missing: [String] = []
    ) -> View {
        View(
            decree: decree,
            needed: decree == nil ? 0 : 2,
            reachable: reachable,
            members: decree.map { decree in
                decree.state.members.map { member in
                    View.MemberReachability(
                        id: member.id,
                        isReachable: member.id != Samples.db3,
                        heardAt: member.id == Samples.db2 ? Samples.at(900) : nil,
                        roundTrip: nil
                    )
                }
            } ?? [],
            missing: missing,
            activity: "canvassing for slot 8"
        )
    }

    private func answer(_ standing: Standing, _ decree: Decree?) -> Answer {
        let end = standing == .unsure ? Instant.zero : Samples.at(1_500)
        return Answer(standing: standing, decree: decree, validUntil: end)
    }

    @Test("hosts that wait for approval are named, with the command for it")
    mutating func applicants() {
        var view = view(decree)
        view.applicants = ["db3", "db9"]
        let text = report.status(answer(.follower, decree), view, sequence: 1, at: .zero).text
        #expect(
            text.hasSuffix(
                "; db3 asks to join: run 'electctl replace db3 --by db3' on a member to admit it"
                    + "; db9 asks to join: run 'electctl add db9' on a member to admit it"
            )
        )
    }

    @Test("if all reachable voters are drained, the status says which host to start")
    mutating func allDrained() {
        var state = decree.state
        for index in state.members.indices {
            state.members[index].isDrained = state.members[index].id != Samples.db3
        }
        state.leader = Samples.db3
        let drained = Decree(state, digest: SHA256Digest.self)
        let status = report.status(answer(.unsure, drained), view(drained), sequence: 1, at: .zero)
        #expect(status.cause == "electing")
        #expect(status.text.hasSuffix("priority 0; next: start db3, or repair the network"))
    }

    @Test("while a newer decree waits, the status advises neither a recovery nor a new cluster")
    mutating func newerDecreeWaits() {
        var outdated = view(decree, reachable: 0)
        outdated.isNewerDecreeWaiting = true
        let status = report.status(answer(.unsure, decree), outdated, sequence: 1, at: .zero)
        #expect(status.cause == "electing")
        #expect(status.diagnosis?.problems.map(\.remedy) == ["wait for two leases"])
        #expect(status.diagnosis?.problems.compactMap(\.lastResort) == [])
    }

    @Test("a follower names the leader, its address and its labels")
    mutating func follower() {
        let status = report.status(
            answer(.follower, decree),
            view(decree),
            sequence: 5,
            at: Samples.at(1_000)
        )
        #expect(status.cluster == "test")
        #expect(status.clusterID == decree.cluster.description)
        #expect(status.answer.role == .follower)
        #expect(status.answer.leader == "db2")
        #expect(status.answer.leaderAddress == "10.0.0.2:7377")
        #expect(status.answer.leaderLabels["url"] == "postgres://db2")
        #expect(status.answer.epoch == 4)
        #expect(status.answer.decree == 7)
        #expect(status.answer.validUntil == 1_500_000_000)
        #expect(status.answer.bootID == "00102030-4050-6070-8090-a0b0c0d0e0f0")
        #expect(status.sequence == 5)
        #expect(status.cause == "expired")
        #expect(
            status.text
                == "db2 leads under epoch 4; decree 7: expired (the lease of the previous leader expired)"
        )
        #expect(status.members.map(\.leader) == [false, true, false])
        #expect(status.members.map(\.reachable) == [true, true, false])
        #expect(status.members.map(\.lastHeard) == [nil, 900_000_000, nil])
    }

    @Test("without a leader no host is named, and the epoch does not go back")
    func unsure() {
        let leader = report.leader(answer(.unsure, decree))
        #expect(leader.role == .unsure)
        #expect(leader.leader == nil)
        #expect(leader.leaderAddress == nil)
        #expect(leader.leaderLabels == Labels())
        #expect(leader.epoch == 4)
        #expect(leader.validUntil == 0)
    }

    @Test("the reason for having no leader is a word and a sentence")
    mutating func reasons() {
        let founding = report.status(
            answer(.unsure, nil),
            view(nil, missing: ["db2", "db3"]),
            sequence: 0,
            at: .zero
        )
        #expect(founding.cause == "genesis")
        #expect(
            founding.text == """
                waiting for db2, db3, to create the cluster together; next: run 'electctl init' there \
                with the same members and cluster key, start electd, and allow UDP between all hosts
                """
        )
        #expect(founding.cluster == "configured")
        #expect(founding.clusterID == "")

        let alone = report.status(
            answer(.unsure, decree),
            view(decree, reachable: 1),
            sequence: 0,
            at: .zero
        )
        #expect(alone.cause == "no_quorum")
        func seen(from place: SocketAddress) -> String {
            let other = Obstacle(kind: .otherKey, source: place, seenAt: .zero)
            let status = report.status(
                answer(.unsure, decree),
                view(decree, reachable: 1),
                obstacle: other,
                sequence: 0,
                at: .zero
            )
            return status.text
        }
        #expect(
            seen(from: SocketAddress(ipv4: (10, 0, 0, 3), port: 7377)) == """
                no quorum on this host: the host at 10.0.0.3:7377 has another cluster key; the others \
                may still have a leader; next: copy the key file from \
                there, and run 'electctl key rotate' here
                """
        )
        #expect(seen(from: SocketAddress(ipv4: (192, 0, 2, 66), port: 7377)) == alone.text)
        #expect(
            alone.text == """
                no quorum on this host: db3 does not answer; the others may still have a leader; \
                next: check with 'electctl status' there, then start them or repair the network
                """
        )

        let electing = report.status(answer(.unsure, decree), view(decree), sequence: 0, at: .zero)
        #expect(electing.cause == "electing")
    }

    @Test("a host that is not a member says what it was answered")
    mutating func refused() {
        var joining = view(decree, reachable: 0)
        joining.refusal = ""
        let early = report.status(answer(.unsure, decree), joining, sequence: 0, at: .zero)
        #expect(early.cause == "not_member")
        #expect(
            early.text.hasSuffix("no leader has answered; next: see 'electctl status' on a member")
        )
        joining.refusal = "db4 was not announced"
        let late = report.status(answer(.unsure, decree), joining, sequence: 0, at: .zero)
        #expect(
            late.text.hasPrefix(
                "this host is not a member, and asks to join: db4 was not announced;"
            )
        )
    }

    @Test("a joining host names the leader that it cannot reach")
    mutating func joiningBehindBrokenPath() {
        var joining: View = view(decree, reachable: 1)
        joining.refusal = ""
        joining.members[1].isReachable = false
        let text = report.status(answer(.unsure, decree), joining, sequence: 0, at: .zero).text
        #expect(text.contains("the leader db2 does not answer"))
        #expect(text.contains("firewalls between db1 and db2"))
    }

    @Test("the leader names the broken path to a voter or an observer", arguments: [true, false])
    mutating func brokenPath(votes: Bool) {
        var state: ClusterState = Samples.decree().state
        state.members[2].role = votes ? .voter : .observer
        let decree: Decree = Decree(state, digest: SHA256Digest.self)
        var broken: View = view(decree, reachable: 2)
        broken.members[2].isCutOff = true
        let status: Status = report.status(answer(.leader, decree), broken, sequence: 0, at: .zero)
        let problems: [Problem] = Diagnosis(of: status, at: .zero).problems.filter {
            $0.message.hasPrefix("the network path between db1 and db3 is broken")
        }
        #expect(problems.map(\.code) == [votes ? "voter-down" : "observer-cut-off"])
    }

    @Test("a voter that is heard and does not answer is named, with the direction that is broken")
    mutating func oneWay() {
        var broken = view(decree, reachable: 1)
        broken.members[2].heardAt = Samples.at(900)
        broken.members[2].isDeaf = true
        let status = report.status(answer(.unsure, decree), broken, sequence: 0, at: .zero)
        #expect(status.cause == "no_quorum")
        #expect(
            status.text.hasPrefix(
                "no quorum on this host: db3 does not answer (packets from db3 arrive, but this "
                    + "host's are lost); "
            ),
            "\(status.text)"
        )
    }

    @Test("a host that a recovery has left behind says how to follow the others")
    mutating func leftBehind() {
        var left = view(decree, reachable: 1)
        left.members[2].isOfOtherCluster = true
        let status = report.status(answer(.unsure, decree), left, sequence: 0, at: .zero)
        #expect(status.cause == "other_cluster")
        #expect(status.text.hasPrefix("no quorum: db3 now in another cluster; next: "))
        #expect(status.text.contains("'electctl join' here"))
        // The other returning host makes a majority, but this one does not vote.
        var returned = view(decree, reachable: 2)
        returned.members[2].isOfOtherCluster = true
        returned.abstains = true
        let silent = report.status(answer(.unsure, decree), returned, sequence: 0, at: .zero)
        #expect(silent.text.hasPrefix("not voting: db3 now in another cluster; next: "))
        // It has learned the old members from another host that the recovery has left behind.
        left.refusal = ""
        let joining = report.status(answer(.unsure, decree), left, sequence: 0, at: .zero)
        #expect(joining.cause == "other_cluster")
        #expect(joining.text.hasPrefix("this host is not a member yet: db3 now in another cluster"))
    }

    @Test("the status has the end of a pause, and names it as the reason for having no leader")
    mutating func pause() {
        var paused = view(decree, reachable: 1)
        paused.pauseLeft = .milliseconds(12_500)
        let follower = report.status(
            answer(.follower, decree),
            paused,
            sequence: 0,
            at: Samples.at(1_000)
        )
        #expect(follower.pausedUntil == 13_500_000_000)
        #expect(follower.cause == "expired")
        let unsure = report.status(answer(.unsure, decree), paused, sequence: 0, at: .zero)
        #expect(unsure.cause == "paused")
        #expect(
            unsure.text == """
                the leader db2 does not answer, and failover is paused for another 13s; it may still \
                lead if only this host is cut off; next: if it is down, start it, or run 'electctl resume'
                """
        )
        paused.pauseLeft = nil
        let over = report.status(answer(.unsure, decree), paused, sequence: 0, at: .zero)
        #expect(over.pausedUntil == 0)
        #expect(over.cause == "no_quorum")
    }

    @Test(
        "after a boot without a clock, the time of the last change is right once the clock is set"
    )
    mutating func clockSetLater() {
        report.wallClock = { 5 }
        let before = report.status(answer(.follower, decree), view(decree), sequence: 1, at: .zero)
        #expect(before.since == "1970-01-01T00:00:05Z")
        report.wallClock = { 1_795_224_061 }
        let now = Instant.zero + .milliseconds(60_000)
        let after = report.status(answer(.follower, decree), view(decree), sequence: 1, at: now)
        #expect(after.since == "2026-11-21T01:20:01Z")
    }

    @Test("a renewal does not change the time since when the answer holds")
    mutating func since() {
        var renewed = answer(.follower, decree)
        let first = report.status(renewed, view(decree), sequence: 0, at: Samples.at(1_000))
        renewed.validUntil = Samples.at(2_000)
        let second = report.status(renewed, view(decree), sequence: 0, at: Samples.at(1_400))
        #expect(second.sinceBoottime == first.sinceBoottime)
        #expect(second.since == first.since)
        let third = report.status(
            answer(.unsure, decree),
            view(decree),
            sequence: 0,
            at: Samples.at(2_000)
        )
        #expect(third.sinceBoottime == 2_000_000_000)
    }
}

@Suite("the status files")
struct StatusFileTests {
    private let temporary: TemporaryDirectory

    init() throws { temporary = try TemporaryDirectory() }

    private func text(_ name: String) throws -> String {
        let bytes = try File.contents("\(temporary.path)/\(name)", limit: 1 << 20)
        return String(decoding: bytes, as: UTF8.self)
    }

    @Test("both files are complete and have the same status")
    func both() throws {
        let directory = try Directory.open(temporary.path)
        var files = StatusFile()
        let status = FakeElectd.Samples.status()
        try files.write(status, in: directory)
        #expect(try text("status.json") == String(decoding: status.json, as: UTF8.self) + "\n")
        #expect(try text("status.env") == String(decoding: status.environment, as: UTF8.self))
    }

    @Test("unchanged files are not written again")
    func unchanged() throws {
        let directory = try Directory.open(temporary.path)
        var files = StatusFile()
        let status = FakeElectd.Samples.status()
        try files.write(status, in: directory)
        try temporary.replace("status.json", with: [1])
        try files.write(status, in: directory)
        #expect(try text("status.json") == "\u{1}")
        try files.write(FakeElectd.Samples.status(sequence: 13), in: directory)
        #expect(try text("status.json").contains(#""seq":13"#))
    }

    @Test("a later end of the same answer is written to both files, with all that changes with it")
    func later() throws {
        let directory = try Directory.open(temporary.path)
        var files = StatusFile()
        var status = FakeElectd.Samples.status()
        for step in [1, 250_000_000, 1_000_000_000_000_000, 1] as [UInt64] {
            try files.write(status, in: directory)
            status.answer.validUntil += step
            try files.write(status, in: directory)
            #expect(try text("status.json") == String(decoding: status.json, as: UTF8.self) + "\n")
            #expect(try text("status.env") == String(decoding: status.environment, as: UTF8.self))
            status.sequence += 1
        }
    }

    @Test("an error is reported once, and again when it comes back")
    func trouble() throws {
        let directory = try Directory.open(temporary.path)
        let identity = LeasePage.Identity(
            bootID: [UInt8](repeating: 5, count: 16),
            timeNamespace: 1,
            name: "db1"
        )
        var publisher = Publisher(
            directory: try Directory.open(temporary.path),
            page: try LeasePage(in: directory, identity: identity),
            decided: nil,
            inherited: nil,
            at: .zero
        )
        // A file cannot replace a directory.
        _ = try Directory.create("\(temporary.path)/status.json", mode: 0o755)
        let first = publisher.write(FakeElectd.Samples.status(sequence: 1), at: .zero)
        let second = publisher.write(FakeElectd.Samples.status(sequence: 2), at: .zero)
        #expect(first?.operation == "rename")
        #expect(second == nil)
    }
}

/// The reason for a decree is one word, which is the same everywhere.
@Suite("reasons")
struct ReasonTests {
    /// The words. Programs rely on them, so they never change.
    private static let words = [
        "elected", "expired", "transfer", "stop", "drain", "unhealthy", "joined", "left", "removed",
        "replaced", "promoted", "down", "up", "address", "settings", "recovered",
    ]

    @Test("the reasons and their numbers in decrees never change")
    func complete() {
        #expect(Cause.allCases.map(\.description) == Self.words)
        #expect(Cause.allCases.map(\.rawValue) == Array(1...16))
    }

    @Test(
        "a reason has the same word in events, journal, history and status",
        arguments: words
    )
    func everywhere(word: String) throws {
        let cause = try #require(Cause.allCases.first { $0.description == word })
        let decree = Samples.decree(leader: Samples.db2, cause: cause)

        let event = Event.decided(decree)
        #expect(event.cause == word)
        #expect(event.description.hasSuffix(" cause=\(word)"))
        #expect(event.fields.contains(JournalField("ELECTD_REASON", word)))

        let temporary = try TemporaryDirectory()
        var history = try History(in: temporary.path)
        try history.begin(nil)?()
        try history.record(decree, at: 1_795_224_001)()
        let read = try History(in: temporary.path)
        #expect(read.lines.compactMap { HistoryEntry(line: $0)?.cause } == [word])

        var report = StatusReport(
            name: "db1",
            clusterName: "test",
            bootID: [UInt8](repeating: 1, count: 16)
        )
        let seen = View(
            decree: decree,
            needed: 2,
            reachable: 3,
            members: [],
            missing: [],
            activity: "following db2"
        )
        let answer = Answer(standing: .follower, decree: decree, validUntil: Samples.at(1_500))
        let status = report.status(answer, seen, sequence: 0, at: .zero)
        #expect(status.cause == word)
        #expect(status.text.contains("; decree 7: \(word) ("))
    }
}
