// SPDX-License-Identifier: Apache-2.0

import JobTypes
import Paxos
import Testing

@testable import Election
@testable import Scenarios

/// The lease is 500 ms, so a stall of 300 ms stops the job, but causes no election.
@Suite("a leader that keeps missing its renewals") struct SickLeaderTests {
    private let stage = Stage("cluster n1 n2 n3")

    private func stall(_ hosts: String = "n1", for time: String = "300ms", times: Int = 1) {
        for _ in 0..<times {
            stage.run("freeze \(hosts)", "advance \(time)", "resume \(hosts)", "advance 600ms")
        }
    }

    private var misses: Int? { stage["n1"].replica?.job.misses.times.count }

    @Test("it gives way at the third miss, and stays ready", arguments: ["300ms", "410ms"])
    func givesWay(time: String) {
        stall(for: time, times: 2)
        #expect(stage.leader == "n1" && misses == 2)
        stall(for: time)
        #expect(stage.leader == "n2" && stage.newest?.reason == "missed renewals")
        #expect(stage["n2"].replica?.unreadyMembers == [])
        stage.run("ask n2 transfer n1", "advance 1s")
        #expect(stage.leader == "n1")
    }

    @Test("a snapshot of each host, which pauses it twice, moves nothing")
    func snapshots() {
        for host in ["n1", "n2", "n3"] { stall(host, times: 2) }
        #expect(stage.newest?.epoch == 1)
    }

    @Test("the successor is the best host, not the first one that answers")
    func bestSuccessor() {
        stage.run("ask n1 set n3 priority=200", "far n3 10ms", "advance 300ms")
        stall(times: 3)
        #expect(stage.leader == "n3")
    }

    @Test("a delay is a miss only if it stops the job, which depends on StopGuard=")
    func tolerated() {
        stall(for: "180ms", times: 3)
        #expect(misses == 0)
        stage.updateJob(stage["n1"]) { $0.stopGuard = .milliseconds(240) }
        stage.run("advance 100ms")
        stall(for: "180ms")
        #expect(misses == 1)
    }

    @Test("a leader is not blamed while it depends on one follower")
    func sickFollower() {
        stage.run("crash n3", "advance 1s")
        stall("n2", times: 3)
        #expect(stage.leader == "n1" && misses == 0)
    }

    @Test("restarts of daemons are no misses", arguments: ["n1", "n2 n3"])
    func restarts(hosts: String) {
        for _ in 0..<3 {
            stage.run("crash \(hosts)", "advance 300ms", "start \(hosts)", "advance 1s")
        }
        #expect(stage.leader == "n1" && misses == 0)
    }

    @Test("a pause prevents the move, which then waits for the next miss")
    func onlyAfterMiss() {
        stage.run("ask n1 pause 60s", "advance 200ms")
        stall(times: 3)
        stage.run("ask n1 resume", "advance 1s")
        #expect(stage.leader == "n1")
        stall()
        #expect(stage.leader == "n2")
    }

    @Test(
        "the hand-over waits for a slow job, and is not repeated after an abort",
        arguments: [false, true]
    )
    func slowJob(isAborted: Bool) {
        stage.run("held n1")
        stall(times: 3)
        stage.run("advance 3s")
        #expect(stage.leader == "n1" && stage["n1"].replica?.handsOver == true)
        if isAborted { stage.run("abort n1") }
        stage.run("letgo n1", "advance 3s")
        #expect(stage.leader == (isAborted ? "n1" : "n2"))
    }

    @Test(
        "the job goes only to a ready host that can keep it",
        arguments: ["unready n2", "nounits n2", "install n2 a.service"]
    )
    func unfitSuccessor(defect: String) {
        for host in ["n1", "n2", "n3"] { stage.run("install \(host) a.service b.service") }
        stage.run(defect, "unready n3", "advance 300ms")
        stall(times: 3)
        #expect(stage.newest?.epoch == 1)
        stage.run("ready n3", "advance 200ms")
        stall()
        #expect(stage.leader == "n3")
    }

    @Test("if all hosts are sick, the last one stays, but a suspect still takes over in a failover")
    func allSick() {
        for host in ["n1", "n2", "n3", "n3"] { stall(host, times: 3) }
        #expect(stage.leader == "n3" && stage.newest?.epoch == 3)
        stage.run("crash n3", "advance 600ms")
        #expect(stage.leader == "n1")
    }

    @Test("failovers count too, and a priority does not bring the job back to a suspect")
    func priority() {
        stage.run("ask n1 set n1 priority=200", "ask n1 set preempt-after=1s", "advance 300ms")
        stall(times: 2)
        stall(for: "800ms")
        stage.run("advance 2s")
        #expect(stage.leader == "n2")
    }

    @Test("a host that is too slow to take over for its priority is tried only once")
    func failedTakeover() {
        stage.run("far n2 700ms", "ask n1 set n2 priority=200", "ask n1 set preempt-after=1s")
        stage.run("advance 20s")
        #expect(stage.decrees.values.count { $0.state.reason == "priority" } == 1)
    }

    @Test("the successor does not inherit the longer lease that a deaf leader asks for")
    func deaf() {
        for _ in 0..<3 { stage.run("cut *>n1", "advance 700ms", "heal", "advance 600ms") }
        #expect(stage.leader == "n2" && stage.newest?.reason == "missed renewals")
        #expect(stage.newest?.settings.lease == .milliseconds(500))
    }

    @Test("a first outage is one miss, however slowly its backlog of acks is read")
    func backlog() {
        var misses = MissedRenewals()
        func renew(sentAt: Int, arrivedAt: Int) {
            let sent = Instant.zero + .milliseconds(sentAt)
            let now = Instant.zero + .milliseconds(arrivedAt)
            if misses.dueAt <= now { misses.overdue(isOwnFault: true, Settings()) }
            misses.renewed(
                sentAt: sent,
                validUntil: sent + .seconds(4),
                .standard,
                Settings(),
                at: now
            )
        }
        renew(sentAt: 0, arrivedAt: 1)
        for time in stride(from: 100, to: 3000, by: 100) {
            renew(sentAt: time, arrivedAt: time + 3950)
        }
        renew(sentAt: 7000, arrivedAt: 7001)
        #expect(misses.times.count == 1)
        renew(sentAt: 10_500, arrivedAt: 10_501)
        #expect(misses.times.count == 2)
        misses = MissedRenewals()
        renew(sentAt: 0, arrivedAt: 1)
        renew(sentAt: 3900, arrivedAt: 3901)
        for time in stride(from: 4000, to: 7000, by: 100) {
            renew(sentAt: time, arrivedAt: time + 3950)
        }
        #expect(misses.times.count == 3, "the backlog of a second outage is the third miss")
    }

    @Test("misses and suspicion are forgotten after ten minutes", arguments: [600, 601])
    func memory(gap: Int) {
        var misses = MissedRenewals()
        let last = Instant.zero + .seconds(gap)
        for time in [.zero, .zero + .seconds(10), last] {
            misses.overdue(isOwnFault: true, Settings())
            misses.renewed(
                sentAt: time,
                validUntil: time + .seconds(1),
                .standard,
                Settings(),
                at: time
            )
        }
        #expect(misses.isSuspect(at: last + .seconds(599)) == (gap == 600))
        #expect(!misses.isSuspect(at: last + .seconds(600)))
    }
}
