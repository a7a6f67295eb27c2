// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import FakeElectd
import JobTypes
import Testing

@testable import CommandSupport
@testable import MaintenanceCommands

@Suite("whether the job has proved itself on a new leader")
struct JobTrialTests {
    private typealias Step = (kind: JobState.Kind, since: Int, now: Int)

    private func status(_ kind: JobState.Kind, since: Int = 0) -> Status {
        var status = Samples.status()
        var job = JobState(kind)
        job.since = .zero + .seconds(since)
        status.job = JobStatus(job, in: status)
        return status
    }

    /// The verdict after these states of the job on db2, with their times in seconds.
    private func verdict(before: JobState.Kind = .running, _ steps: Step...) -> String {
        var trial = JobTrial(on: "db2", before: status(before))
        let verdicts = steps.map {
            trial.judge(status($0.kind, since: $0.since), at: .zero + .seconds($0.now))
        }
        return switch verdicts.last {
        case .yes: "yes"
        case .no: "no"
        case .unknown, nil: "wait"
        }
    }

    @Test("ten seconds count from the end of a slow start")
    func success() {
        #expect(verdict((.starting, 0, 60)) == "wait")
        #expect(verdict((.starting, 0, 60), (.running, 61, 70)) == "wait")
        #expect(verdict((.starting, 0, 60), (.running, 61, 71)) == "yes")
    }

    @Test("a restart is a failure, even if it happens between two polls")
    func failure() {
        #expect(verdict((.failed, 0, 0)) == "no")
        #expect(verdict((.stopped, 0, 0)) == "no")
        #expect(verdict((.running, 0, 1), (.starting, 2, 2)) == "no")
        #expect(verdict((.running, 0, 1), (.running, 2, 20)) == "no")
    }

    @Test("having no job is a success only if none should run")
    func noJob() {
        #expect(verdict(before: .none, (.none, 0, 60), (.none, 0, 64)) == "wait")
        #expect(verdict(before: .none, (.none, 0, 60), (.none, 0, 65)) == "yes")
        #expect(verdict(before: .none, (.none, 0, 0), (.failed, 3, 3)) == "no")
        #expect(verdict((.off, 0, 0)) == "yes")
        #expect(verdict(before: .none, (.starting, 0, 1)) == "wait")
        #expect(verdict((.none, 0, 4)) == "wait")
        #expect(verdict((.none, 0, 5)) == "no")
    }

    @Test("without a job, a host that is not ready has proved nothing")
    func unreadyWithoutJob() {
        let ready = status(.none)
        var unready = ready
        unready.unready = ["db2"]
        let reason = "db2 is not ready"
        for (before, expected) in [(ready, Verdict.no(reason)), (unready, .unknown(reason))] {
            var trial = JobTrial(on: "db2", before: before)
            _ = trial.judge(ready, at: .zero)
            #expect(trial.judge(unready, at: .zero + .seconds(5)) == expected)
        }
    }

    @Test(
        "a job that has lost a unit fails, unless each host has a unit of its own",
        arguments: ["db1", "db2"]
    )
    func lostUnit(formerLeader: String) {
        let late = Instant.zero + .seconds(10)
        var before = status(.running)
        before.answer.leader = formerLeader
        var after = status(.running)
        after.missingUnits = [MissingUnit(unit: "app.service", hosts: ["db2"])]
        var trial = JobTrial(on: "db2", before: before)
        #expect(trial.judge(after, at: late) == .no("db2 lacks app.service"))
        after.missingUnits.append(MissingUnit(unit: "other.service", hosts: ["db1", "db3"]))
        #expect(trial.judge(after, at: late) == .yes("the job has run there for 10s"))
    }

    @Test("a member whose units are not compared is no reference", arguments: ["db2", "db3"])
    func uncomparedMember(formerLeader: String) throws {
        var before = status(.running)
        before.answer.leader = formerLeader
        let third = try #require(before.members.firstIndex { $0.name == "db3" })
        let changes: [(inout Member) -> Void] = [
            { $0.up = false }, { $0.priority = 0 }, { $0.role = .witness },
        ]
        for change in changes {
            var after = status(.running)
            after.members[third].up = true
            after.members[third].priority = 100
            after.members[third].role = .voter
            change(&after.members[third])
            after.missingUnits = [
                MissingUnit(unit: "own-db1.service", hosts: ["db2"]),
                MissingUnit(unit: "own-db2.service", hosts: ["db1"]),
            ]
            var trial = JobTrial(on: "db2", before: before)
            let verdict = trial.judge(after, at: .zero + .seconds(10))
            #expect(verdict == .yes("the job has run there for 10s"))
        }
    }

    @Test("the host must keep the leadership, and be ready if its predecessor was")
    func host() {
        let late = Instant.zero + .seconds(10)
        let healthy = status(.running)
        var unready = healthy
        unready.unready = ["db2"]
        var trial = JobTrial(on: "db2", before: healthy)
        #expect(trial.judge(unready, at: late) == .no("db2 is not ready"))
        trial = JobTrial(on: "db2", before: unready)
        #expect(trial.judge(unready, at: late) == .yes("the job has run there for 10s"))
        trial = JobTrial(on: "db1", before: healthy)
        #expect(trial.judge(healthy, at: late).reason.hasPrefix("the leadership has moved on"))
    }
}
