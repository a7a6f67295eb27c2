// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import Election
import FakeElectd
import FoundationEssentials
import Linux
import StateStore
import LongTests
import Testing

@testable import Daemon

@Suite("the history")
struct HistoryTests {
    private let temporary: TemporaryDirectory
    private var file: URL { URL(filePath: "\(temporary.path)/history") }

    init() throws { temporary = try TemporaryDirectory() }

    private func lines() throws -> [String] {
        let text = String(decoding: try Data(contentsOf: file), as: UTF8.self)
        return text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
    }

    /// A history whose lines are all in the file.
    private func write(_ slots: ClosedRange<UInt64>) throws {
        var history = try History(in: temporary.path)
        try history.begin(nil)?()
        for slot in slots { try history.record(Samples.decree(slot: slot), at: 1_795_224_001)() }
    }

    private func slots(_ history: borrowing History) -> [UInt64] {
        history.lines.compactMap { HistoryEntry(line: $0)?.decree }
    }

    /// The slots that a start finds.
    private func found() throws -> [UInt64] {
        var history = try History(in: temporary.path)
        try history.begin(nil)?()
        return slots(history)
    }

    @Test("entries of one run are there in the next run")
    func kept() throws {
        #expect(try found().isEmpty)
        try write(1...3)
        try write(4...5)
        #expect(try found() == [1, 2, 3, 4, 5])
        let first = try lines()[0]
        #expect(
            first == #"""
                {"time":"2026-11-21T01:20:01Z","decree":1,"epoch":4,"leader":"db1",\#
                "change":"members db1 db2 db3","cause":"expired","asked_by":""}
                """#
        )
    }

    private func decree(_ slot: UInt64, epoch: UInt64, _ cause: Cause, _ reason: String? = nil)
        -> Decree
    {
        var state = Samples.decree(slot: slot).state
        state.epoch = epoch
        state.cause = cause
        if let reason { state.initiator = .policy(reason: reason) }
        return Decree(state, digest: SHA256Digest.self)
    }

    @Test("the reason for the leader outlasts later decrees and a restart")
    func reason() throws {
        var history = try History(in: temporary.path)
        let why = "unready: Unit=app: not active"
        for decree in [
            decree(1, epoch: 1, .elected), decree(2, epoch: 2, .transfer, why),
            decree(3, epoch: 2, .down),
        ] {
            try history.record(decree, at: 0)()
        }
        let next = try History(in: temporary.path)
        let found = next.leaderChange
        let entry = try #require(found)
        #expect(entry.decree == 2 && entry.reason == why && entry.askedBy.isEmpty)
        let text = entry.leaderReasonClause(to: FakeElectd.Samples.answer(leader: "db1", epoch: 2))
        #expect(text == "; it leads since decree 2: transfer (\(why))")
    }

    @Test(
        "a host that has missed the change of the leader does not take a later cause for its reason"
    )
    func missed() throws {
        var history = try History(in: temporary.path)
        _ = history.record(decree(1, epoch: 1, .elected), at: 0)
        _ = history.record(decree(3, epoch: 2, .down), at: 0)
        let first = history.leaderChange
        _ = history.record(decree(5, epoch: 3, .expired), at: 0)
        let second = history.leaderChange
        #expect(first?.reason?.hasPrefix("unknown") == true)
        #expect(second?.decree == 5 && second?.reason == nil)
    }

    @Test("the times of a boot without a clock are corrected when the clock is set")
    func clockSetLater() throws {
        try write(1...1)
        var history = try History(in: temporary.path)
        try history.begin(nil)?()
        try history.record(Samples.decree(slot: 2), at: 20, Samples.at(20_000))()
        #expect(history.correct(by: 50, at: Samples.at(50_000)) == nil)
        try history.record(Samples.decree(slot: 3), at: 60, Samples.at(60_000))()
        #expect(try lines()[1].contains("1970-01-01T00:00:20Z"))
        try history.correct(by: 1_795_224_100, at: Samples.at(100_000))?()
        let times = try lines().compactMap { HistoryEntry(line: Array($0.utf8))?.time }
        #expect(times == ["2026-11-21T01:20:01Z", "2026-11-21T01:20:20Z", "2026-11-21T01:21:00Z"])
    }

    @Test(
        "the start of the epoch outlasts any number of decrees, restarts and a step of the clock",
        .slow
    )
    func epochStart_slow() throws {
        var history = try History(in: temporary.path)
        try history.record(decree(1, epoch: 1, .elected), at: 10, Samples.at(10_000))()
        try history.record(decree(2, epoch: 2, .expired), at: 20, Samples.at(20_000))()
        let later = Samples.at(100_000)
        for slot in 3...UInt64(2 * History.count + 10) {
            try history.record(decree(slot, epoch: 2, .settings), at: 1_795_224_100, later)()
        }
        for _ in 1...3 {
            let starts = [1, 2].map { history.start(of: $0, by: 1_795_224_100, at: later)?.time }
            #expect(starts == [nil, "2026-11-21T01:20:20Z"])
            history = try History(in: temporary.path)
            try history.begin(nil)?()
        }
    }

    @Test("an incomplete last line is dropped, and the next entry starts on a new line")
    func torn() throws {
        try write(1...3)
        let whole = try Data(contentsOf: file)
        // Wherever a crash cuts the file, its first two lines are complete.
        let start = whole.count - whole.split(separator: 10)[2].count - 1
        for cut in [start + 1, start + 40, whole.count - 1] {
            try Data(whole.prefix(cut)).write(to: file)
            #expect(try found() == [1, 2], "cut at \(cut) of \(whole.count)")
            try write(4...4)
            #expect(try found() == [1, 2, 4])
        }
    }

    @Test("a line that could not be written is written with the next one")
    func lost() throws {
        try write(1...3)
        var history = try History(in: temporary.path)
        try history.begin(nil)?()
        // Drop the worker's job, as if the disk had no room for the line.
        _ = history.record(Samples.decree(slot: 4), at: 1_795_224_001)
        let isFirst = history.recordWriteFailure()
        #expect(isFirst)
        try history.record(Samples.decree(slot: 5), at: 1_795_224_001)()
        try history.record(Samples.decree(slot: 6), at: 1_795_224_001)()
        #expect(try found() == [1, 2, 3, 4, 5, 6])
    }

    @Test("an invalid line is dropped, and the lines around it stay")
    func garbage() throws {
        try write(1...2)
        let whole = try Data(contentsOf: file)
        try (whole + Data("{}\n\u{0}\n".utf8) + whole).write(to: file)
        #expect(try found() == [1, 2, 1, 2])
        #expect(try lines().count == 5, "the line is also removed from the file")
    }

    @Test("the last 1,024 entries are kept, and the size of the file is limited", .slow)
    func bounded_slow() throws {
        try write(1...3000)
        let slots = try found()
        #expect(slots == Array(1977...3000))
        #expect(try lines().count <= 2 * History.count + 1)
        try write(3001...3001)
        #expect(try found() == Array(1978...3001))
    }

    @Test("locks displace only each other, also across a restart", .slow, arguments: [1000, 30])
    func locks_slow(others: Int) throws {
        try write(1...UInt64(others))
        var history = try History(in: temporary.path)
        try history.begin(Samples.decree(slot: UInt64(others)))?()
        for slot in UInt64(others + 1)...1100 {
            var state = Samples.decree(slot: slot, cause: .settings).state
            // A host claims a lock, repeats that, and releases it.
            if slot % 3 > 0 {
                state.members[0].labels.append(
                    Label(key: "electd.lock.a.\(slot)", value: "since=1")
                )
            }
            try history.record(Decree(state, digest: SHA256Digest.self), at: 1_795_224_001)()
        }
        let expected: [UInt64] = others == 30 ? Array(1...30) + Array(77...1100) : Array(1...1100)
        let kept: [UInt64] = slots(history)
        #expect(kept == expected)
        #expect(try found() == expected)
    }

    @Test("a start adds the decree of the record if its line is missing")
    func begun() throws {
        try write(1...3)
        do {
            var history = try History(in: temporary.path)
            #expect(history.begin(Samples.decree(slot: 3)) == nil, "the file needs no change")
            #expect(history.lines.count == 3)
        }
        do {
            var history = try History(in: temporary.path)
            try history.begin(Samples.decree(slot: 5))?()
        }
        #expect(try found() == [1, 2, 3, 5])
    }

    @Test("an unreadable file is reported and does not stop electd")
    func unreadable() throws {
        try FileManager.default.createDirectory(
            atPath: "\(temporary.path)/history",
            withIntermediateDirectories: false
        )
        var history = try History(in: temporary.path)
        #expect(history.warning?.contains("nothing depends on it") == true)
        let job = history.record(Samples.decree(slot: 1), at: 0)
        #expect(throws: SystemError.self, "its line is lost") { try job() }
        #expect(slots(history) == [1])
    }
}

@Suite("differences between two decrees")
struct DecreeChangeTests {
    private let old = Samples.decree().state

    private func text(_ change: (inout ClusterState) -> Void) -> String {
        var new = old
        change(&new)
        return DecreeChange.text(from: old, to: new)
    }

    @Test("equal decrees differ in nothing, and the first decree lists its members")
    func ends() {
        #expect(text { _ in } == "nothing")
        var new = old
        new.members[2].role = .witness
        #expect(DecreeChange.text(from: nil, to: new) == "members db1 db2 db3 (witness)")
    }

    @Test("every change is described, by operators and by electd itself")
    func each() {
        #expect(text { $0.leader = Samples.db2 } == "leader db1 to db2")
        #expect(text { $0.members.removeLast() } == "db3 removed")
        #expect(
            text { $0.members.append(MemberEntry(id: Samples.node("db4", 4), role: .observer)) }
                == "db4 joined as observer"
        )
        #expect(text { $0.members[1].id = Samples.node("db2", 9) } == "db2 has a new identity")
        #expect(text { $0.members[1].role = .observer } == "db2 voter to observer")
        #expect(text { $0.members[1].isUp = false } == "db2 down")
        #expect(text { $0.members[1].isDrained = true } == "db2 drained")
        #expect(text { $0.members[1].priority = 7 } == "db2 priority 100 to 7")
        #expect(text { $0.members[1].addresses = ["a:1", "b:2"] } == "db2 at a:1 b:2")
        #expect(text { $0.members[1].labels = [] } == "db2 without labels")
        #expect(text { $0.settings.leaseMilliseconds = 300 } == "lease 500ms to 300ms")
        #expect(text { $0.settings.admission = .approve } == "admission open to approve")
        #expect(
            text { $0.announced = [Announcement(name: "db5", role: .voter)] }
                == "db5 may join as voter"
        )
        #expect(
            text { $0.pause = Pause(milliseconds: 60_000, since: 8) } == "paused for 1min"
        )
    }

    @Test("several changes are listed together, and a long list is cut off")
    func many() {
        #expect(
            text { state in
                state.leader = Samples.db2
                state.members.removeFirst()
                state.settings.heartbeatMilliseconds = 50
            } == "leader db1 to db2, db1 removed, heartbeat 100ms to 50ms"
        )
        let long = text { state in
            state.members += (0..<100).map {
                MemberEntry(id: Samples.node("host\($0)", UInt8($0 + 9)))
            }
        }
        #expect(long.count == 301 && long.hasSuffix("…"))
    }
}
