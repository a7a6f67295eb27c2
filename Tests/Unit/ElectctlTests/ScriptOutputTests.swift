// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import FakeElectd
import Testing

@testable import QueryCommands

@Suite("the lines that scripts read")
struct ScriptOutputTests {
    @Test(
        "a label is always one word",
        arguments: [
            ("postgres://db?a=%20", "postgres://db?a=%20"), ("Zürich", "Zürich"), ("", "-"),
            ("a b", #"a\x20b"#), ("a\nb\t", #"a\x0ab\x09"#), (#"a\"#, #"a\x5c"#),
            ("\u{a0}\u{2028}", #"\xc2\xa0\xe2\x80\xa8"#), (" \u{301}", "\\x20\u{301}"),
        ]
    )
    func label(value: String, word: String) throws {
        var answer = Samples.answer()
        answer.leaderLabels = Labels([Labels.Pair(key: "a", value: value)])
        let fields = try LeaderFields.parse("name,label.a,label.b,epoch,role,host")
        #expect(fields.line(for: answer) == "db2 \(word) - 418 follower 10.0.0.2")
    }

    /// db1 leads, and db2 is up in the decree but does not answer.
    private func afterFailover(_ role: Role = .leader) -> Status {
        var status = Samples.status(Samples.answer(role, leader: "db1"))
        status.membersUntil = 100
        status.members[1].reachable = false
        return status
    }

    @Test("a leader that has died is not announced, but its end and its return are")
    func deadLeader() {
        var watch = MemberWatch()
        var status = afterFailover()
        #expect(watch.lines(for: status, at: .zero) == ["join db1"])
        status.members[1].up = false
        #expect(watch.lines(for: status, at: .zero) == ["down db2"])
        status.members[1].up = true
        status.members[1].reachable = true
        #expect(watch.lines(for: status, at: .zero) == ["join db2"])
        status.members[1].reachable = false
        #expect(watch.lines(for: status, at: .zero) == [])
    }

    @Test("nobody is announced during an election, or from an expired list")
    func election() {
        var watch = MemberWatch()
        var status = afterFailover(.unsure)
        status.members[1].reachable = true
        #expect(watch.lines(for: status, at: .zero) == [])
        #expect(watch.lines(for: afterFailover(), at: Instant(nanoseconds: 100)) == ["stale"])
        #expect(watch.lines(for: nil, at: .zero) == [])
        #expect(watch.lines(for: afterFailover(), at: .zero) == ["join db1", "current"])
    }
}
