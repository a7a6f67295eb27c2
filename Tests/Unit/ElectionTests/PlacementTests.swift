// SPDX-License-Identifier: Apache-2.0

import JobTypes
import Paxos
import LongTests
import Testing
import Placement

@testable import Election
@testable import Scenarios

@Suite("a job that has lost a unit") struct LostUnitTests {
    private let stage = Stage("cluster n1 n2 n3:witness")
    private let whole = "app.service electd-address@a.service"

    init() {
        stage.run("nounits", "advance 200ms", "install n1 \(whole)", "install n2 app.service")
        stage.run("advance 200ms")
    }

    @Test(
        "the job returns to the complete host",
        arguments: [
            ("crash n1", "start n1"), ("stop n1", "start n1"), ("unready n1", "ready n1"),
            ("ask n1 drain n1 --force", "ask n1 undrain n1"),
        ]
    )
    func returns(event: String, repair: String) {
        stage.run(event, "advance 3s")
        #expect(stage.leader == "n2")
        stage.run(repair, "advance 3s")
        #expect(stage.leader == "n1" && stage.newest?.reason == "lost unit")
    }

    @Test("a job that serves clients does not keep returning to a host that fails when it leads")
    func fruitlessReturn() {
        stage.run("install n1 app.service report.timer", "ask n1 set lease=60s heartbeat=6s")
        for _ in 1...3 { stage.run("advance 20s", "unready n1", "advance 20s", "ready n1") }
        stage.run("advance 400s")
        #expect(stage.leader == "n2" && stage.newest?.epoch == 4)
        stage.run("advance 200s")
        #expect(stage.leader == "n1")
    }

    @Test(
        "the job returns each time for its virtual IP, and after maintenance",
        arguments: [
            ("electd-address@a.service", "unready n1", "ready n1"),
            ("report.timer", "stop n1", "start n1"),
        ]
    )
    func returnsAgain(unit: String, event: String, repair: String) {
        stage.run("install n1 app.service \(unit)", "advance 200ms")
        for _ in 1...2 { stage.run(event, "advance 1s", repair, "advance 4s") }
        #expect(stage.leader == "n1" && stage.newest?.epoch == 5)
    }

    @Test("a restarted leader remembers what is lost", arguments: ["app.service", ""])
    func restart(units: String) throws {
        stage.run("install n2 \(units)", "advance 200ms", "crash n1", "advance 3s")
        let memory = try #require(stage["n2"].jobMemory)
        stage.run("restart n2", "advance 1s")
        #expect(stage["n2"].replica?.policy.memory == memory)
        stage.run("start n1", "advance 3s")
        #expect(stage.leader == "n1")
    }

    private func memory(from text: String) -> JobMemory? {
        let leader = stage["n1"].member.id
        return JobMemory(text: text, epoch: 7, leader: leader, members: [], at: Instant(50))
    }

    @Test(
        "a saved memory that is damaged, or of another epoch or leader, is ignored",
        arguments: ["", " ", "epoch 7 n1", "epoch 6 n1 transfer", "epoch 7 n2 transfer"]
    )
    func unusableMemory(text: String) { #expect(memory(from: text) == nil) }

    @Test("a saved time that lies in the future does not delay the return")
    func timeOfEarlierBoot() {
        let header = "epoch 7 n1 unreadyLeader\n"
        let saved = header + "avoided n2 unready 1 50\n"
        #expect(memory(from: saved)?.text == saved)
        #expect(memory(from: header + "avoided n2 unready 1 51")?.text == header)
    }

    @Test("it also returns if the complete host is the last to boot")
    func boot() {
        stage.run("crash n1", "crash n2")
        for host in ["n1", "n2"] { stage[host].jobMemory = nil }
        stage.run("start n2", "advance 3s", "start n1", "advance 3s")
        #expect(stage.leader == "n1" && stage.newest?.epoch == 3)
    }

    @Test(
        "a leader that the operator has chosen stays, even after a restart",
        .long,
        arguments: ["app.service", "electd-address@a.service", ""]
    )
    func chosen(units: String) {
        stage.run("install n2 \(units)", "advance 200ms")
        stage.run("ask n1 transfer n2 --force", "advance 3s")
        stage.run("ask n1 set max-voters=5", "advance 100ms")
        stage.run("restart n2")
        stage.updateJob(stage["n2"]) { $0.isIdle = units.isEmpty }
        stage.run("advance 11s")
        #expect(stage.leader == "n2" && stage.newest?.epoch == 2)
    }

    @Test("installing or removing a unit host by host moves nothing")
    func rollOut() {
        stage.run("install n2 \(whole) new.service", "advance 3s", "restart n2", "advance 3s")
        stage.run("restart n1", "advance 3s", "install n1 app.service", "advance 3s")
        #expect(stage.newest?.epoch == 1)
    }

    @Test("a unit that was removed meanwhile is no longer lost")
    func removed() {
        stage.run("unready n1", "advance 1s", "install n1 app.service", "ready n1", "advance 1s")
        stage.run("install n1 \(whole)", "advance 3s")
        #expect(stage.leader == "n2")
    }

    @Test("the job stays if the move would lose another unit")
    func otherUnit() {
        stage.run("install n2 app.service own.service", "unready n1", "advance 1s")
        stage.run("ready n1", "advance 3s")
        #expect(stage.leader == "n2")
    }

    @Test("a pause and a deliberate stop prevent the move", arguments: [false, true])
    func held(isPaused: Bool) {
        stage.run("unready n1", "advance 1s")
        if isPaused {
            stage.run("ask n2 pause 60s")
        } else {
            stage["n2"].hasJob = nil
            stage.updateJob(stage["n2"]) { $0.state = JobState(.stopped) }
        }
        stage.run("ready n1", "advance 3s")
        #expect(stage.leader == "n2")
    }

    @Test("a priority does not move the job to a host that would lose a unit")
    func priority() {
        stage.run("ask n1 set n2 priority=200", "ask n1 set preempt-after=200ms", "advance 3s")
        #expect(stage.newest?.epoch == 1)
        stage.run("install n2 \(whole)", "advance 1s")
        #expect(stage.leader == "n2")
    }

    @Test("a leader whose units were all removed hands over after ten seconds")
    func nothingRuns() {
        stage.updateJob(stage["n1"]) { $0.isIdle = true }
        stage.run("install n1", "advance 9s")
        #expect(stage.leader == "n1")
        stage.run("advance 1500ms")
        #expect(stage.leader == "n2" && stage.newest?.reason == "no job")
    }

    @Test("a leader without units stays while a program may be working there")
    func programMayRun() {
        stage.run("install n1", "advance 11s")
        #expect(stage.newest?.epoch == 1)
    }
}

@Suite("a host that is only recovering") struct RecoveringHostTests {
    private let stage = Stage("cluster n1 n2 n3")

    init() {
        stage.run("unready n2")
        fail("n3", isRecovering: true)
    }

    private func fail(_ host: String, isRecovering: Bool = false, isIdle: Bool = false) {
        stage.updateJob(stage[host]) {
            $0.unreadyReason = .other("broken")
            $0.isRecovering = isRecovering
            $0.isIdle = isIdle
        }
        stage.run("advance 200ms")
    }

    @Test("it takes a job that is down, but not one that may be running")
    func skipsDelay() {
        fail("n1")
        #expect(stage.leader == "n1")
        fail("n1", isIdle: true)
        #expect(stage.leader == "n3")
    }

    @Test("after a fruitless move, the next one waits 15 s and goes to the third host")
    func fruitless() {
        fail("n1", isIdle: true)
        for host in ["n1", "n2"] { fail(host, isRecovering: true) }
        fail("n3", isIdle: true)
        stage.run("advance 14s")
        #expect(stage.leader == "n3")
        stage.run("advance 500ms")
        #expect(stage.leader == "n2")
    }

    @Test("a transfer waits for it", arguments: [nil, "n3"])
    func transfer(name: String?) {
        let ask = Ask(id: RequestID(77), command: .transfer(to: name), force: false)
        stage.step(stage["n2"], .asked(.command(ask, retriesIfPostponed: true)))
        stage.run("advance 3s")
        #expect(stage.leader == "n1" && stage["n1"].replica?.handsOver == false)
        stage.run("ready n3", "advance 500ms")
        #expect(stage.leader == "n3")
    }

    @Test("a transfer that gives up is refused, and not left in doubt", arguments: ["n1", "n2"])
    func abandoned(host: String) {
        let ask = Ask(id: RequestID(77), command: .transfer(to: "n3"), force: false)
        stage.step(stage[host], .asked(.command(ask, retriesIfPostponed: true)))
        stage.run("advance 250ms")
        stage.step(stage[host], .asked(.abandon(ask.id)))
        #expect(stage.tells("refused: n3 is waiting after a failure"))
        stage.run("ready n3", "advance 1s")
        #expect(stage.leader == "n1")
    }

    @Test("a transfer that cannot wait says why")
    func refused() {
        stage.run("ask n1 transfer n3", "advance 1s")
        #expect(stage.tells("n3 is waiting after a failure; 'electctl status' there shows"))
    }
}

@Suite("an unready leader whose standbys have a history") struct FailedStandbyTests {
    @Test("a standby takes over although it is on probation after its third outage")
    func probation() {
        let stage = Stage("cluster n1 n2 n3:witness")
        for rest in ["5s", "5s", "500ms"] {
            stage.run("partition n1 n3 | n2", "advance 3s", "heal", "advance \(rest)")
        }
        #expect(stage.newest?.members.map(\.isUp) == [true, false, true])
        stage.run("unready n1", "advance 200ms")
        #expect(stage.leader == "n2" && stage.newest?.members.allSatisfy(\.isUp) == true)
    }

    @Test("a standby that cannot reach a majority is tried less and less often")
    func unreachable() {
        let stage = Stage("cluster n1 n2 n3:witness n4:witness")
        stage.run("partition n2 | n3 n4", "unready n1", "advance 12s")
        #expect(stage.decrees.values.count { $0.state.reason == "unready" } == 4)
    }

    @Test(
        "the job returns to the host on which it ran, before a standby is tried",
        arguments: ["n1", "n2"]
    )
    func provenHost(restarted: String) {
        let stage = Stage("cluster n1 n2 n3")
        stage.updateJob(stage["n1"]) { $0.state = JobState(.running) }
        stage.run("advance 200ms", "ask n1 transfer n2", "advance 500ms")
        stage.run("restart \(restarted)", "advance 1s", "unready n2", "advance 200ms")
        #expect(stage.leader == "n1")
    }
}

@Suite("a preferred host that was not ready") struct RecoveredHostTests {
    private let stage = Stage("cluster n1 n2 n3")

    @Test("each unready answer starts the wait of PreemptAfter= again")
    func waitsAgain() {
        stage.run("unready n2", "advance 200ms")
        stage.run("ask n1 set n2 priority=200", "ask n1 set preempt-after=1s", "advance 1500ms")
        stage.run("ready n2", "advance 700ms", "unready n2", "advance 200ms")
        stage.run("ready n2", "advance 700ms")
        #expect(stage.leader == "n1" && stage.newest?.epoch == 1)
        stage.run("advance 700ms")
        #expect(stage.leader == "n2" && stage.newest?.epoch == 2)
    }
}
