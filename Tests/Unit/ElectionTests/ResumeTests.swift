// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import Election
@testable import Scenarios

@Suite("the end of a pause") struct ResumeTests {
    private let stage = Stage()

    private func pause(_ hosts: String = "n1 n2 n3") {
        stage.run("cluster \(hosts)", "ask n1 pause 3600s", "advance 200ms")
        stage.lines = []
    }

    @Test(
        "two voters end it by an election, even if they still hear the leader",
        arguments: ["1ms", "5s"]
    )
    func withoutLeader(delay: String) {
        pause()
        stage.run("crash n1", "advance \(delay)", "ask n3 resume", "advance 600ms")
        #expect(stage.leader == "n3" && stage.tells("n3 done: slot=3"))
        #expect(stage.newest?.pause == nil && stage.decrees[3]?.state.initiator == .member("n3"))
    }

    @Test(
        "a resume that has succeeded ends the pause, even if only the dead leader knew its decree",
        arguments: ["n1 n2 n3", "n1 n2:witness n3"]
    )
    func leaderDiesAfterSuccess(hosts: String) {
        pause(hosts)
        stage.run(
            "cut n1>n3",
            "cut n1>n2 decided",
            "cut n1>n2 heartbeat",
            "ask n1 resume",
            "advance 10ms"
        )
        #expect(stage.tells("n1 done: slot=3"))
        stage.run("crash n1", "advance 3s")
        #expect(stage.leader != nil && stage.newest?.pause == nil)
    }

    @Test("a resume that was sent to a leader which then dies ends the pause by an election")
    func leaderDiesMeanwhile() {
        pause()
        stage.run("cut n1>*", "ask n3 resume", "advance 10ms", "crash n1", "advance 3s")
        #expect(stage.tells("n3 done: slot=3") && stage.newest?.pause == nil)
    }

    @Test("a host that may not lead names those that may")
    func witness() {
        pause("n1 n2 n3:witness")
        stage.run("crash n1", "advance 2s", "ask n3 resume", "advance 2s")
        #expect(stage.tells("there is no leader, and n3 may not lead; run 'electctl resume' on n2"))
        #expect(stage.leader == nil)
    }

    @Test("if no other host may lead, the refusal names the old leader")
    func noCandidate() {
        pause("n1 n2:0 n3:witness")
        stage.run("crash n1", "advance 2s", "ask n2 resume")
        #expect(stage.tells("there is no leader, and only n1 may lead; start it"))
    }

    @Test("a command that has failed on a host that was cut off leaves the pause in force")
    func cutOff() {
        pause()
        stage.run("partition n3 | n1 n2", "advance 2s", "ask n3 resume", "advance 3s", "giveup n3")
        #expect(stage.tells("n3 not done"))
        stage.run("heal", "advance 2s")
        #expect(stage.leader == "n1" && stage.newest?.epoch == 1)
        stage.run("crash n1", "advance 5s")
        #expect(stage.leader == nil)
    }
}
