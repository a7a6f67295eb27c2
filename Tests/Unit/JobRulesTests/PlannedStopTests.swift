// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("a program that was told to stop") struct PlannedStopTests {
    private let host = JobUnderTest(leads: true)

    private var isPlanned: Bool { host.jobs.local.unreadyReason == .shutdown }

    init() {
        var ready = ReadySettings()
        ready.conditions = ["app", "mail"].map { .init(kind: .program, value: $0) }
        host.facts.files.hasJob = false
        host.jobs.configure(ready, leads: true, at: host.now)
        host.state("app", from: 1)
        host.state("mail", from: 2)
    }

    private func stop() {
        host.change { $0.jobs.readiness.announceStop(on: 1) }
        host.change { $0.jobs.close(1) }
    }

    /// Returns whether the stop has counted as planned.
    private func restart(after seconds: Int = 0) -> Bool {
        host.pass(seconds * 1000)
        stop()
        defer { host.state("app") }
        return isPlanned
    }

    @Test("the host is ready until the program has gone, and again as soon as it is back")
    func hasNotFailed() {
        host.change { $0.jobs.readiness.announceStop(on: 1) }
        #expect(host.isReady)
        host.change { $0.jobs.close(1) }
        #expect(isPlanned)
        #expect(
            host.jobs.readiness.reasons.map(\.text) == ["Program=app: no such program has reported"]
        )
        host.change { $0.facts.leadership = .elsewhere }
        #expect(!isPlanned)
        host.state("app")
        #expect(host.isReady)
    }

    @Test("only two stops in ten minutes are planned, and a loop earns no more")
    func limit() {
        let delays = [0, 1, 598, 1, 599, 600]
        #expect(delays.map { restart(after: $0) } == [true, true, false, false, false, true])
    }

    /// Lets the host lead, stop and stand by six times, and returns how many stops were planned.
    private func countPlannedStops(leading: Int, standingBy: Int) -> Int {
        let leadership = host.facts.leadership
        var count = 0
        for _ in 1...6 {
            if restart(after: leading) { count += 1 }
            host.change { $0.facts.leadership = .elsewhere }
            host.pass(standingBy * 1000)
            host.change { $0.facts.leadership = leadership }
        }
        return count
    }

    @Test("a slow probe on two hosts earns no more planned stops", arguments: [150, 300, 599])
    func slowProbe(seconds: Int) {
        #expect(countPlannedStops(leading: seconds, standingBy: seconds) == 2)
    }

    @Test(
        "deployments with ten minutes between them stay planned",
        arguments: [(600, 5), (5, 600)]
    )
    func deployments(leading: Int, standingBy: Int) {
        #expect(countPlannedStops(leading: leading, standingBy: standingBy) == 6)
    }

    /// Gives this host, whose name is `a`, a history with these moves.
    private func restore(
        _ moves: [(from: String, to: String, age: Int)],
        reason: MoveReason = .shutdown
    ) {
        let changes: [PlannedStops.LeaderChange] = moves.map {
            ($0.from, $0.to, reason.text, 10_000 - $0.age)
        }
        host.jobs.readiness.plannedStops.restore(
            from: changes,
            host: "a",
            unixTime: 10_000,
            at: host.now
        )
    }

    @Test("neither the stops of other hosts nor other kinds of move count after a reboot")
    func otherMoves() {
        restore([("a", "b", 30)], reason: .priority)
        restore([("b", "c", 20), ("c", "a", 10)])
        #expect([restart(), restart(), restart()] == [true, true, false])
    }

    @Test("old stops from before a reboot count if no quiet time has followed them")
    func inheritedLoop() {
        restore([("a", "b", 1_600), ("b", "a", 1_200), ("a", "b", 800), ("b", "a", 400)])
        #expect(!restart())
    }

    @Test("the stops beyond the limit are a crash loop")
    func crashLoop() {
        for count in 1...4 {
            _ = restart(after: 1)
            let cause: JobReason.Cause? = host.jobs.readiness.outages.cause(at: host.now)
            #expect(cause == (count < 4 ? nil : .failingPrograms(["app"])))
        }
    }

    @Test(
        "stops from before a reboot count, unless they are old or the clock is wrong",
        arguments: [(599, false), (600, true), (-5, true)]
    )
    func inherited(age: Int, isSecondPlanned: Bool) {
        restore([("a", "b", age)])
        #expect([restart(), restart()] == [true, isSecondPlanned])
    }

    @Test("restarts on a standby use up no planned stop")
    func standby() {
        let leadership = host.facts.leadership
        host.change { $0.facts.leadership = .elsewhere }
        for _ in 1...3 { _ = restart() }
        host.change { $0.facts.leadership = leadership }
        #expect(restart())
    }

    @Test("a program that exits for a hand-over does not change the reason for it")
    func exitsForHandover() {
        host.change { $0.facts.election.handsOver = true }
        host.change { $0.jobs.close(1) }
        #expect(host.jobs.local.unreadyReason == nil)
        // If the hand-over is called off, the program is missed.
        host.change { $0.facts.election.handsOver = false }
        #expect(host.jobs.local.unreadyReason?.code == .program)
    }

    @Test("a program that exits because electd stops does not change the reason for the move")
    func exitsForStop() {
        host.change { $0.jobs.hold(2) }
        host.change { $0.jobs.stop() }
        host.change { $0.jobs.close(1) }
        #expect(host.jobs.local.unreadyReason == nil)
    }

    @Test("a hand-over hides no failure of another condition")
    func failsDuringHandover() {
        host.change { $0.facts.election.handsOver = true }
        host.change { $0.jobs.close(1) }
        host.state("mail", "broken", from: 2)
        #expect(host.jobs.local.unreadyReason != nil)
    }

    @Test("a planned stop does not excuse the next crash")
    func laterCrash() {
        #expect(restart())
        host.change { $0.jobs.close(1) }
        #expect(!host.isReady && !isPlanned)
    }

    @Test("a planned stop hides no other failure", arguments: ["app", "mail", "electd:switch"])
    func otherFailure(name: String) {
        host.state(name, "broken", from: name == "app" ? 1 : 2)
        stop()
        #expect(!host.isReady && !isPlanned)
    }
}
