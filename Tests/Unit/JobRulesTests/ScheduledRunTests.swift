// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("scheduled runs")
struct ScheduledRunTests {
    private let backup = ScheduledRun(name: "backup.service", id: 5)

    /// The runs in the report of electd-switch, if the timer's service is in this state.
    private func runs(_ state: UnitState, _ change: (inout UnitFacts) -> Void = { _ in })
        -> [ScheduledRun]
    {
        var service = UnitFacts(triggeredBy: ["backup.timer"])
        change(&service)
        var seen = Observation()
        seen.set = UnitSet([
            Side.leader.target: UnitFacts(needs: ["backup.timer"]),
            "backup.timer": UnitFacts(dependents: ["backup.service"]), "backup.service": service,
        ])
        seen.files.gates[.leader] = OpenGate(epoch: 7, since: 1)
        seen.units["backup.service"] = state
        seen.units["backup.service"]?.startAttemptedAt = 5
        return UnitReport(text: UnitReport(seen.states).text).runs
    }

    @Test("a timer's service is a run while it works, unless it is a daemon")
    func units() {
        #expect(runs(UnitState(active: .activating)) { $0.isOneshot = true } == [backup])
        #expect(runs(UnitState(active: .active)) == [backup])
        #expect(runs(UnitState()) == [])
        #expect(runs(UnitState(active: .active, sub: .exited)) == [])
        #expect(runs(UnitState(active: .active)) { $0.triggeredBy = [] } == [])
        let daemon = runs(UnitState(active: .active)) {
            $0.restart = .always
            $0.hasOwnRestart = true
        }
        #expect(daemon == [])
    }

    @Test("two holds of one command are one run, which stays listed during a hand-over")
    func commands() {
        let host = JobUnderTest(leads: true)
        let run = ScheduledRun(name: "report", id: 7)
        for connection: UInt64 in [1, 2] {
            host.jobs.markOneOff(connection, as: run)
            host.change { $0.jobs.hold(connection) }
        }
        #expect(host.jobs.local.state?.runs == [run])
        host.change { $0.facts.election.handsOver = true }
        for connection: UInt64 in [1, 2] { host.change { $0.jobs.close(connection) } }
        #expect(host.jobs.local.state?.runs == [run])
        host.change { $0.facts.election.handsOver = false }
        #expect(host.jobs.local.state?.runs == [])
    }

    /// What is reported if a backup works on db1, and these states follow.
    private func interrupted(_ steps: (JobState.Kind, String, [ScheduledRun], seconds: Int)...)
        -> [String]
    {
        var memory = InterruptedRuns()
        for (kind, host, runs, seconds) in [(.running, "db1", [backup], 0)] + steps {
            var job = JobState(kind)
            job.runs = runs
            memory.update(job, on: host, at: .zero + .seconds(seconds))
        }
        return memory.descriptions
    }

    @Test("a run is interrupted if it ends with the job or the leadership")
    func interruptions() {
        let report = ["backup.service on db1"]
        #expect(interrupted((.running, "db1", [], 1), (.starting, "db2", [], 2)) == [])
        #expect(interrupted((.starting, "db2", [], 3)) == report)
        #expect(interrupted((.off, "db1", [], 1)) == report)
        #expect(interrupted((.stopping, "db1", [backup], 1), (.running, "db1", [], 2)) == report)
        #expect(interrupted((.running, "db2", [], 600)) == [], "this host was cut off")
    }

    @Test("the report ends with the next run, or after a day")
    func forgetting() {
        let next = ScheduledRun(name: backup.name, id: 6)
        #expect(interrupted((.starting, "db2", [], 3), (.running, "db2", [next], 9)) == [])
        #expect(interrupted((.starting, "db2", [], 3), (.running, "db2", [], 86_403)) == [])
    }
}
