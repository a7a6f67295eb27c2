// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import Election
import Paxos
import Testing

@testable import Scenarios

@Suite("a host that asks to join under a member's name") struct NameConflictTests {
    private let stage = Stage()

    init() {
        stage.limits.nameReservationTime = .seconds(30)
        stage.run("cluster n1 n2 n3 n4:observer:ephemeral lease=2s")
    }

    private func askForName(of member: String) {
        stage.run("namesake \(member) stranger")
        stage["stranger"].member.role = stage[member].member.role
        stage.run("start stranger", "advance 3s")
    }

    private func problems() throws -> [Problem] {
        try #require(stage.daemonStatus(on: "n1").diagnosis).problems
    }

    @Test(
        "the leader remarks on it, and says whether it would replace the member",
        arguments: [
            ("n1", "auto-replace=yes", "it will replace n1 once n1 has been down for 30s"),
            ("n3", "auto-replace=yes", "it will replace n3 once n3 has been down for 30s"),
            ("n4", "auto-replace=yes", "it will replace n4 as soon as n4 is down"),
            ("n3", "auto-replace=no", "under another name"),
            ("n3", "admission=approve", "under another name"),
        ]
    )
    func remark(member: String, setting: String, ending: String) throws {
        stage.run("ask n1 set \(setting)", "advance 1s")
        askForName(of: member)
        let problem: Problem = try #require(problems().first)
        #expect(problem.code == "name-conflict" && !problem.isFault)
        #expect(problem.remedy.hasSuffix(ending))
        stage.run("crash stranger", "advance 16s")
        #expect(try problems() == [])
    }

    @Test("a host that has lost its disk is no conflict, even while its old identity counts as up")
    func reinstalled() throws {
        stage.run("wipe n3", "start n3", "advance 3s")
        #expect(try problems() == [])
        stage.run("advance 3s")
        #expect(try problems().map(\.isFault) == [true])
        #expect(try problems()[0].message.hasPrefix("n3 is down, and another host asks for its"))
    }

    @Test("a member that is only cut off is still alive")
    func cutOff() throws {
        stage.run("partition n1 | n3", "advance 14s")
        askForName(of: "n3")
        #expect(try problems().map(\.code) == ["voter-down", "name-conflict"])
        #expect(try problems()[0].message.contains("between n1 and n3 is broken"))
    }

    @Test("a member that has returned keeps its place for the whole time at its next stop")
    func secondStop() {
        askForName(of: "n3")
        stage.run("stop n3", "advance 10s", "start n3", "advance 20s", "stop n3", "advance 25s")
        #expect(stage["n1"].member(named: "n3")?.id == stage["n3"].member.id)
        stage.run("advance 10s")
        #expect(stage["n1"].member(named: "n3")?.id == stage["stranger"].member.id)
    }
}
