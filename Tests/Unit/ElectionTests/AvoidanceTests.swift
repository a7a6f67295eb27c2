// SPDX-License-Identifier: Apache-2.0

import JobTypes
import Paxos
import Placement
import LongTests
import Testing

@testable import Election
@testable import Scenarios

/// The job has just moved to n3 for its priority. The long lease saves heartbeats.
@Suite("a preferred host that fails after a move") struct AvoidanceTests {
    private let stage = Stage("cluster n1 n2 n3")

    init() {
        stage.run("units", "ask n1 set lease=30s heartbeat=6s", "ask n1 set n3 priority=200")
        stage.run("ask n1 set preempt-after=20s", "advance 40s")
    }

    /// What the leader's status says, with the remaining time rounded up to ten minutes.
    private var delay: String? {
        let host = stage[stage.leader ?? "n1"]
        let now = host.clock(stage.now)
        return host.replica?.delayedMove(at: now).map {
            let seconds = (Instant(nanoseconds: $0.until ?? 0) - now).wholeSeconds
            return "\($0.to) \($0.cause.rawValue) \((seconds + 599) / 600 * 10)min"
        }
    }

    private func fail(_ reason: UnreadyReason = .other("")) {
        #expect(stage.leader == "n3")
        stage.updateJob(stage["n3"]) { $0.unreadyReason = reason }
        stage.run("advance 15s", "ready n3", "advance 40s")
    }

    @Test("it is avoided for ten minutes, and then for twice as long")
    func doubles() {
        fail()
        #expect(delay == "n3 unready 10min")
        stage.run("advance 530s")
        #expect(stage.leader != "n3")
        stage.run("advance 40s")
        fail()
        #expect(delay == "n3 unready 20min")
    }

    @Test("an election counts as a failure")
    func election() {
        stage.run("crash n3", "advance 40s", "start n3", "advance 80s")
        #expect(delay == "n3 election 10min")
    }

    @Test("missed renewals count as a failure")
    func missedRenewals() {
        for _ in 1...3 { stage.run("freeze n3", "advance 23s", "resume n3", "advance 40s") }
        #expect(delay == "n3 missed-renewals 10min")
    }

    @Test(
        "a restarted leader and a third host avoid it too",
        arguments: ["restart n1", "ask n1 transfer n2"]
    )
    func remembered(change: String) {
        fail()
        stage.run(change, "advance 80s")
        #expect(delay == "n3 unready 10min")
    }

    @Test(
        "commands and clean stops do not count, even if a check fails first",
        arguments: [
            ["ask n1 transfer"], ["ask n1 drain n3", "ask n1 undrain n3"], ["stop n3", "start n3"],
            ["unready n3", "stop n3", "start n3", "ready n3"],
        ]
    )
    func maintenance(steps: [String]) {
        for step in steps { stage.run(step, "advance 15s") }
        stage.run("advance 60s")
        #expect(stage.leader == "n3" && stage.newest?.epoch == 4)
    }

    @Test(
        "a host that restarts after each move is excused only three times",
        arguments: [
            (["unready n3", "stop n3", "start n3", "ready n3"], "unready"),
            (["stop n3", "start n3"], "shutdown"),
        ]
    )
    func restartsWithItsProgram(steps: [String], cause: String) {
        for _ in 1...4 {
            #expect(stage.leader == "n3")
            for step in steps { stage.run(step, "advance 15s") }
            stage.run("advance 60s")
        }
        #expect(delay == "n3 \(cause) 10min")
    }

    @Test("a clean stop does not excuse a failure that is more than two minutes old")
    func lateStop() {
        fail()
        stage.run("advance 80s", "stop n3", "advance 15s", "start n3", "advance 60s")
        #expect(delay == "n3 unready 10min")
    }

    @Test("a clean stop does not excuse a crash")
    func stopAfterCrash() {
        stage.run("crash n3", "advance 40s", "start n3", "advance 40s")
        stage.run("stop n3", "advance 15s", "start n3", "advance 60s")
        #expect(delay == "n3 election 10min")
    }

    @Test("a shutdown counts only if it is the fourth in a row")
    func shutdown() {
        fail(.shutdown)
        #expect(stage.leader == "n3" && stage.newest?.epoch == 4)
        for _ in 2...4 { fail(.shutdown) }
        #expect(delay == "n3 shutdown 10min")
    }

    @Test(
        "a transfer or ten good minutes clear its record, with or without a job",
        .slow,
        arguments: ["ask n1 transfer n3", "advance 1200s"],
        ["units", "nounits"]
    )
    func cleared_slow(step: String, job: String) {
        stage.run(job)
        fail()
        stage.run(step, "advance 15s")
        fail()
        fail()
        #expect(delay == "n3 unready 10min")
    }

    @Test("the failback waits until a stopped unit runs again")
    func stoppedUnit() {
        stage.run("ask n1 transfer n1", "advance 10s")
        for isStopped in [true, false] {
            stage.updateJob(stage["n1"]) { $0.hasStoppedUnit = isStopped }
            stage.run("advance 60s")
            #expect(stage.leader == (isStopped ? "n1" : "n3"))
        }
    }

    @Test("an aborted stop is retried with the same back-off")
    func abortedStop() {
        stage.run("ask n1 transfer n1", "advance 10s", "held n1", "advance 30s", "abort n1")
        #expect(delay == "n3 aborted-stop 10min")
        stage.run("advance 590s")
        #expect(stage["n1"].replica?.handsOver == false)
        stage.run("advance 20s", "abort n1")
        #expect(delay == "n3 aborted-stop 20min")
        stage.run("letgo n1", "advance 1210s")
        #expect(stage.leader == "n3")
    }
}
