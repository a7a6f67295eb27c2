// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import FakeElectd
import ForkIsolation
import Testing

@testable import CommandSupport
@testable import QueryCommands

/// The page of `electctl status`, compared as a whole, because scripts read it too.
@Suite("the page of electctl status", .startsProcesses)
struct StatusPageTests {
    private let second: UInt64 = 1_000_000_000

    private func page(_ status: Status, at now: UInt64, isColoured: Bool = false) -> String {
        status.diagnosed(at: Instant(now)).page(at: now, TerminalColours(isOn: isColoured)).joined(
            separator: "\n"
        )
    }

    /// db2 has led for 3 minutes, its lease has 412 ms left, db3 was lost 3 minutes and 1 second
    /// ago.
    private func status() -> (Status, UInt64) {
        let now = 1000 * second
        var answer = Samples.answer()
        answer.validUntil = now + 412_345_678
        var status = Samples.status(answer)
        status.sinceBoottime = now - 180 * second
        status.members[2].lastHeard = second
        status.members[2].silentSince = now - 181 * second
        return (status, now)
    }

    @Test("the page shows the leader, the quorum and a lost member")
    func withLeader() {
        let (status, now) = status()
        #expect(
            page(status, at: now) == """
                db3 is down or cut off, so no other host may fail
                Repair   start db3 or repair its network; if it is lost, run 'electctl join' on a new host
                Cluster  prod-db
                Leader   db2, epoch 418
                Quorum   2 of 3 voters reachable, 2 needed

                  MEMBER  ROLE     STATE                     PRIORITY  ADDRESSES
                  db1     voter    up, this host                  100  10.0.0.1:7377
                * db2     voter    up                             200  10.0.0.2:7377
                  db3     witness  down, silent for 3min 1s         0  10.0.0.3:7377 [fd00::3]:7377
                """
        )
    }

    @Test("the page says for how long the leader has led, and what has last changed")
    func forPeople() {
        var (status, now) = status()
        var entry = Samples.history[1]
        entry.decree = status.answer.decree
        entry.cause = "down"
        status.epochSince = "2026-11-20T09:30:12Z"
        func page() -> String {
            status.diagnosed(at: Instant(now)).page(
                at: now,
                TerminalColours(isOn: false),
                width: 80,
                newest: entry
            ).joined(
                separator: "\n"
            )
        }
        #expect(
            page() == """
                db3 is down or cut off, so no other host may fail
                Repair   start db3 or repair its network; if it is lost, run 'electctl join' on a new host
                Cluster  prod-db
                Leader   db2, elected 15h 52min ago, epoch 418
                Quorum   2 of 3 voters reachable, 2 needed

                  MEMBER  ROLE     STATE                     ADDRESSES
                  db1     voter    up, this host             10.0.0.1:7377
                * db2     voter    up                        10.0.0.2:7377
                  db3     witness  down, silent for 3min 1s  10.0.0.3:7377 [fd00::3]:7377
                """
        )
        entry.cause = "drain"
        entry.change = "db1 drained"
        status.lastOutage = Outage(
            of: "leader",
            milliseconds: 1,
            ended: "",
            endedBoottime: now - 5 * second,
            text: "why"
        )
        #expect(
            page().contains("\nChanged  3min ago: db1 was drained\nOutage   ended 5s ago: why\n")
        )
        entry.wasLearnedLate = true
        #expect(page().contains("\nChanged  db1 was drained\n"))
        status.answer = Samples.answer(.unsure)
        #expect(page().contains("\nLeader   unknown for 3min\n"))
    }

    @Test("a timestamp is read back, and other text is not taken for one")
    func timestamps() {
        for time in [0, 1_795_224_001] {
            #expect(unixSeconds(timestamp: timestamp(unixSeconds: time)) == time)
        }
        #expect(unixSeconds(timestamp: "2026-11-21") == nil)
        // The history is a file, so its times may be damaged.
        for year in ["", "x", "99999999999999999999"] {
            #expect(unixSeconds(timestamp: "\(year)-11-21T01:20:01Z") == nil)
        }
    }

    @Test("an isolated host is unsure, says why, and names no leader")
    func unsure() {
        var (status, now) = status()
        status.answer = Samples.answer(.unsure)
        status.quorum.reachable = 1
        status.text = "1 of 3 voters is heard from, 2 are needed"
        status.members[1].reachable = false
        status.members[1].silentSince = 1
        #expect(
            page(status, at: now) == """
                1 of 3 voters is heard from, 2 are needed
                Note     other hosts may still have a leader
                Next     run 'electctl status' there
                Cluster  prod-db
                Leader   unknown for 3min
                Quorum   none: 1 of 3 voters reachable, 2 needed

                  MEMBER  ROLE     STATE                     PRIORITY  ADDRESSES
                  db1     voter    up, this host                  100  10.0.0.1:7377
                  db2     voter    up, silent for 16min 39s       200  10.0.0.2:7377
                  db3     witness  down, silent for 3min 1s         0  10.0.0.3:7377 [fd00::3]:7377
                """
        )
    }

    @Test("only a host that knows the leader says that a host may fail", arguments: [nil, 80])
    func tolerance(width: Int?) {
        var (status, now) = status()
        status.members[2].up = true
        status.members[2].reachable = true
        status.quorum.reachable = 3
        func page(at time: UInt64) -> [String] {
            status.page(at: time, TerminalColours(isOn: false), width: width)
        }
        let count = "Quorum   3 of 3 voters reachable, 2 needed"
        #expect(page(at: now).contains("\(count); 1 host may fail"))
        #expect(page(at: now + second).contains(count))
        status.answer = Samples.answer(.unsure)
        #expect(page(at: now).contains(count))
    }

    @Test("a voter that is down is replaced by a member that waits for its role")
    func repair() {
        var (status, now) = status()
        for (name, role) in [("db4", nil), ("db5", .voter), ("db6", MemberRole.witness)] {
            var member = status.members[0]
            member.name = name
            member.role = .observer
            member.waitsFor = role
            status.members.append(member)
        }
        #expect(page(status, at: now).contains("run 'electctl replace db3 --by db6'"))
    }

    @Test(
        "the last change is one plain line",
        arguments: [
            ("down", "db3 down", "", "db3 was declared down"),
            ("settings", "lease 2s to 10s", "", "the settings changed: lease 2s to 10s"),
            ("settings", "db1 undrained", "", "db1 was undrained"),
            ("settings", "db1 releases the lock a.b", "", "db1 released the lock a.b"),
            ("transfer", "", "", "db2 took over because a transfer was requested on db3"),
            (
                "transfer", "", "unready: a",
                "db2 took over because the previous leader was not ready: a"
            ),
            (
                "transfer", "", "unready: Program=a: the cache is c...",
                "db2 took over because the previous leader was not ready: Program=a (its journal has the details)"
            ),
            ("of_a_later_release", "db3 up, db1 up", "", "the cluster changed: db3 up, db1 up"),
        ]
    )
    func lastChange(cause: String, change: String, reason: String, sentence: String) {
        var (status, now) = status()
        var entry = Samples.history[1]
        entry.decree = status.answer.decree
        entry.cause = cause
        entry.change = change
        entry.reason = reason.isEmpty ? nil : reason
        func line() -> String {
            status.diagnosed(at: Instant(now)).page(
                at: now,
                TerminalColours(isOn: false),
                newest: entry
            )
            .first { $0.hasPrefix("Changed") } ?? ""
        }
        entry.time = status.since
        #expect(line() == (cause == "down" ? "" : "Changed  3min ago: \(sentence)"))
        #expect(entry.message == sentence)
        status.applicants = ["db4"]
        #expect(page(status, at: now).contains("db4 asks to join\nRepair   run 'electctl add db4'"))
        entry.decree += 1
        #expect(line().isEmpty, "the history is ahead of the status")
    }

    @Test("the previous outage is left out while there is no leader")
    func previousOutage() {
        var (status, now) = status()
        status.lastOutage = Outage(
            of: "job",
            milliseconds: 1,
            ended: "",
            endedBoottime: 2,
            text: ""
        )
        #expect(page(status, at: now).contains("\nOutage "))
        status.answer = Samples.answer(.unsure)
        #expect(!page(status, at: now).contains("\nOutage "))
    }

    @Test("a pause and a drained member are shown")
    func paused() {
        var (status, now) = status()
        status.pausedUntil = now + 61 * second
        status.members[0].drained = true
        let lines = status.diagnosed(at: Instant(now)).page(at: now, TerminalColours(isOn: false))
        #expect(
            lines[7]
                == "Paused   for another 1min 1s: no other member becomes leader automatically; see 'electctl resume --help'"
        )
        #expect(lines[8] == "")
        #expect(lines[10].hasPrefix("  db1     voter    up, drained, this host "))
        let later = status.page(at: now + 61 * second, TerminalColours(isOn: false))
        #expect(!later.contains { $0.hasPrefix("Paused") })
    }

    @Test("a lease that expired since the last report is unsure")
    func ended() {
        var (status, now) = status()
        status.answer = Samples.answer(.leader, leader: "db1")
        now = status.answer.validUntil
        let lines = status.page(at: now, TerminalColours(isOn: false))
        #expect(lines[0] == "the lease that this host knows has just expired")
        #expect(lines[4].hasPrefix("Leader   unknown for "))
        #expect(!lines.contains { $0.hasPrefix("*") })
    }

    @Test("an expired status shows no quorum and no member as up")
    func withdrawn() {
        var (status, now) = status()
        status.withdraw(because: .silent)
        let lines = status.page(at: now, TerminalColours(isOn: false))
        #expect(lines.contains("Quorum   unknown, because this status has expired"))
        #expect(lines.suffix(3).allSatisfy { $0.contains("  unknown") })
        #expect(status.quorum.reachable == 0)
        #expect(!status.awaitsReadmission)
    }

    @Test("a host without a cluster says so")
    func noMember() {
        var (status, now) = status()
        status.members = []
        status.answer = Samples.answer(.unsure)
        status.answer.epoch = 0
        status.quorum = Status.Quorum(needed: 0, reachable: 0, voters: 0)
        status.text = "waiting for db2, to found the cluster together"
        #expect(
            page(status, at: now) == """
                waiting for db2, to found the cluster together
                Note     other hosts may still have a leader
                Next     run 'electctl status' there
                Cluster  prod-db
                Leader   unknown for 3min
                Quorum   none: no voter is known yet

                This host is not a member of a cluster yet.
                """
        )
    }

    @Test("on a narrow terminal a long line continues below its text")
    func narrow() throws {
        var (status, now) = status()
        status.unreadyReasons = [
            "Command=ping: db3 was silent for 41 s, so start it, or mend the network to it"
        ]
        let lines = status.diagnosed(at: Instant(now)).page(at: now, TerminalColours(isOn: false))
        let folds = lines.flatMap { folded($0, width: 50) }
        #expect(folds.allSatisfy { $0.count <= 50 })
        #expect(
            folds[6...7] == [
                "Ready    no: Command=ping: db3 was silent for 41",
                "         s, so start it, or mend the network to it",
            ]
        )
        #expect(folds[3...5] == lines[2...4], "what fits is left as it is")
        let told = { (text: String) in text.split(separator: " ").joined(separator: " ") }
        #expect(told(folds.joined(separator: " ")) == told(lines.joined(separator: " ")))
        // Colour takes no column, and a label has to leave room for a text.
        let coloured = status.diagnosed(at: Instant(now)).page(at: now, TerminalColours(isOn: true))
            .flatMap {
                folded($0, width: 50)
            }
        #expect(coloured.map { $0.replacing(#/\u{1B}\[[0-9]*m/#, with: "") } == folds)
        #expect(folded(lines[6], width: 20) == [lines[6]])
        #expect(
            folded("Host     db1.frankfurt.example, up", width: 30).first
                == "Host     db1.frankfurt.example,"
        )
        #expect(folded("* db1   voter  up  100  10.0.0.1", width: 26).last == "    10.0.0.1")
        #expect(
            folded("  a step that is too long for it", width: 24) == [
                "  a step that is too", "    long for it",
            ]
        )
    }

    @Test("lines are folded on a terminal, but not in a file")
    func terminal() throws {
        let directory = try TemporaryDirectory()
        var status = status().0
        let text = String(repeating: "word ", count: 60) + "end"
        status.unreadyReasons = [text]
        let reply = StatusReply(status: status).reply()
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [.send(reply)] }
        let call = "status --socket \(daemon.socket)"
        #expect(try electctl(call).contains(text))
        let shown = try electctl(call, environment: "stty cols 60;", typing: "")
        #expect(!shown.contains(text) && shown.contains("\n         word"), "\(shown)")
    }

    @Test("control characters from other members do not reach the terminal")
    func controls() {
        var (status, now) = status()
        status.members[0].addresses = ["\u{1B}[2J\u{9B}1mdb1\r:7377"]
        let page = page(status, at: now)
        #expect(page.contains(" [2J 1mdb1 :7377\n"))
        let orders = page.unicodeScalars.filter { $0.properties.generalCategory == .control }
        #expect(orders.allSatisfy { $0 == "\n" })
    }

    @Test("colour does not move the columns")
    func colour() {
        let (status, now) = status()
        let coloured = page(status, at: now, isColoured: true)
        #expect(coloured.contains("\u{1B}[32mdb2\u{1B}[0m"))
        let plain = coloured.replacing(#/\u{1B}\[[0-9]*m/#, with: "")
        #expect(plain == page(status, at: now))
    }
}

/// The pages of `members`, `history` and `timing`, compared as a whole.
@Suite("the pages of members, history, timing and metrics", .startsProcesses)
struct LookingTests {
    private func run(_ arguments: String, _ reply: some JSONWritable) throws -> String {
        let directory = try TemporaryDirectory()
        let bytes = reply.reply()
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [.send(bytes)] }
        return try electctl(arguments, environment: "ELECTD_SOCKET='\(daemon.socket)'")
    }

    @Test("members shows the members and the hosts that may join")
    func members() throws {
        #expect(
            try run("members", Samples.members) == """
                  MEMBER  ROLE      STATE         PRIORITY  ROUND TRIP  IDENTITY      ADDRESSES
                  db1     voter     up, drained        100           -  001122334455  10.0.0.1:7377
                * db2     voter     up                 200    0.212 ms  011122334455  10.0.0.2:7377
                  db3     witness   down, silent         0           -  021122334455  10.0.0.3:7377 [fd00::3]:7377
                  db4     observer  may join             -           -  -
                exit 0

                """
        )
        var paused = Samples.members
        paused.pauseLeft = 61_500
        #expect(
            try run("members", paused).hasSuffix(
                "\n\nPaused for another 1min 1s: no other member becomes leader automatically; see 'electctl resume --help'\nexit 0\n"
            )
        )
        let none = MembersReply(decree: 0, members: [], announced: [])
        #expect(
            try run("members", none) == "This host is not a member of a cluster yet.\nexit 0\n"
        )
        let json = String(decoding: none.json, as: UTF8.self)
        #expect(try run("members --json", none) == "\(json)\nexit 0\n")
    }

    @Test("on a terminal, members leaves out columns that are empty or do not fit")
    func membersOnTerminal() {
        var reply = Samples.members
        func page(width: Int) -> [String] { reply.page(TerminalColours(isOn: false), width: width) }
        #expect(page(width: 80).allSatisfy { $0.count <= 80 })
        #expect(page(width: 80)[0] == "  MEMBER  ROLE      STATE         PRIORITY  ADDRESSES")
        #expect(page(width: 120)[0].contains("ROUND TRIP  IDENTITY"))
        reply.members[1].roundTrip = nil
        #expect(page(width: 120)[0].contains("PRIORITY  IDENTITY"))
    }

    @Test("history prints one decree per line, the oldest first")
    func history() throws {
        let reply = HistoryReply(entries: Samples.history)
        #expect(
            try run("history", reply) == """
                TIME                  DECREE  EPOCH  LEADER  CAUSE     ASKED BY  CHANGE
                2026-11-20T23:00:00Z       1      1  db1     elected   -         members db1 db2 db3 (witness)
                2026-11-21T01:20:01Z     421    418  db2     transfer  db3       leader db1 to db2
                exit 0

                """
        )
        let lines = Samples.history.map { String(decoding: $0.json, as: UTF8.self) }
        #expect(
            try run("history --json -n 2", reply) == lines.joined(separator: "\n") + "\nexit 0\n"
        )
        #expect(try electctl("history -n 0").hasSuffix("\nexit 2\n"))
    }

    @Test("history requests only as many decrees as it prints")
    func limit() throws {
        let directory = try TemporaryDirectory()
        let daemon = try FakeDaemon(in: directory.path) { _, _ in
            [.send(HistoryReply(entries: []).reply())]
        }
        _ = try electctl("history --count 7 --socket \(daemon.socket)")
        _ = try electctl("history --socket \(daemon.socket)")
        #expect(daemon.calls.map(\.request) == [.getHistory(limit: 7), .getHistory(limit: nil)])
    }

    @Test("timing prints the settings, the measurements and the sums")
    func timing() throws {
        #expect(
            try run("timing", Samples.timing) == """
                Settings  lease 500 ms, heartbeat 100 ms

                MEASURED    COUNT   TYPICAL     WORST  MEANING
                round_trip      2  0.212 ms  1.500 ms  to another voter and back
                sync            0         -         -  a write to this host's disk

                AT WORST        TIME  MEANING
                failover  504.500 ms  time without a leader after the leader has failed
                exit 0

                """
        )
        let json = String(decoding: Samples.timing.json, as: UTF8.self)
        #expect(try run("timing --json", Samples.timing) == "\(json)\nexit 0\n")
    }

    @Test("metrics are printed unchanged")
    func metrics() throws {
        let text = "# TYPE electd_epoch gauge\nelectd_epoch 8\n"
        #expect(try run("metrics", MetricsReply(text: text)) == text + "exit 0\n")
    }
}
