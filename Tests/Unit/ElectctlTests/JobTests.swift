// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import FakeElectd
import FoundationEssentials
import JobTypes
import Testing

@testable import CommandSupport
@testable import Doctor
@testable import QueryCommands

@Suite("the state of the job, in words")
struct JobTests {
    private let now = Instant.zero + .seconds(12)

    /// db2 leads, and db1 can take over.
    private func status(
        _ job: JobState?,
        outlook: JobState.Outlook? = nil,
        _ change: (inout Status) -> Void = { _ in }
    ) -> Status {
        var status = Samples.status()
        status.members[2].reachable = true
        status.quorum.reachable = 3
        status.answer.validUntil = UInt64(now + .seconds(1000))
        change(&status)
        status.job = JobStatus(job, outlook: outlook, in: status)
        return status
    }

    private func line(_ job: JobState?, _ outlook: JobState.Outlook? = nil) -> String {
        let page = status(job, outlook: outlook).diagnosed(at: now).page(
            at: UInt64(now),
            TerminalColours(isOn: false)
        )
        return page[0] + (page[1].hasPrefix("Next     ") ? "; \(page[1].dropFirst(9))" : "")
    }

    private func problems(_ status: Status, after time: TimeSpan = .zero) -> [Problem] {
        status.shownDiagnosis(at: now + time).problems
    }

    @Test("the first lines say where the job has failed, why, and what happens next")
    func failure() {
        var job = JobState(.failed, unit: "app.service", reason: JobReason(.other("signal")))
        func failed(_ next: String) -> String {
            "app.service failed on db2 12s ago (signal); \(next); see 'journalctl -u app.service' on db2"
        }
        #expect(line(job, .stays) == failed("it stays there because of MoveAfter=0"))
        #expect(line(job, .moves) == failed("the job moves"))
        let stuck = JobState(.failed, unit: "a.mount", cause: .cannotEnd)
        #expect(line(stuck).contains("; the job cannot move"))
        job.movesAt = now + .seconds(18)
        #expect(line(job, .moves) == failed("the job moves in 18s"))
        #expect(line(job, .paused) == failed("the pause keeps it there"))
        #expect(line(job, .noneReady) == failed("no other host is ready"))
        #expect(
            line(job, .noSuccessor) == failed("no other host can take over")
        )
    }

    @Test("a refused container is not said to have been stopped, and gets the safe recipe")
    func refusedContainer() {
        let text = line(JobState(.stopped, unit: "a.service", cause: .escapingContainer))
        #expect(
            text.hasPrefix(
                "electd does not start a.service on db2 (its container would run outside"
            )
        )
        #expect(text.contains("podman run --cgroups=split") && !text.contains("systemctl start"))
    }

    @Test("a failed job whose hand-over was aborted is not said to move")
    func abortedHandover() {
        var reason = JobReason(.other("signal"))
        reason.abortedHandover = "b.mount did not stop"
        let job = JobState(.failed, unit: "a.service", reason: reason)
        let status = status(job, outlook: .moves)
        #expect(problems(status).first?.kind == .jobCannotMove)
        #expect(status.job?.next == nil)
    }

    @Test("each state has a line of its own, which no reader takes for a labelled one")
    func lines() {
        let lines = JobState.Kind.allCases.map { line(JobState($0)) }
        #expect(Set(lines).count == lines.count)
        #expect(lines.allSatisfy { $0.first?.isLowercase == true })
        #expect(line(JobState(.running)) == "the job runs on db2")
    }

    @Test("a cluster without a job reads as healthy, but only while it is")
    func withoutJob() {
        var status = status(JobState(.none))
        let paint = TerminalColours(isOn: true)
        let healthy = "the cluster is healthy"
        #expect(status.diagnosed(at: now).page(at: UInt64(now), paint)[0] == paint.good(healthy))
        #expect(
            !status.diagnosed(at: now).page(at: status.answer.validUntil, paint)[0].contains(
                healthy
            )
        )
        status.members[2].reachable = false
        #expect(status.diagnosed(at: now).page(at: UInt64(now), paint)[0].contains("db3 is down"))
    }

    @Test("the doctor's faults are a job that is down unasked, and a silent electd-switch")
    func findings() {
        func faults(_ job: JobState?, after time: TimeSpan = .zero) -> [Bool]? {
            problems(status(job), after: time).map(\.isFault)
        }
        #expect(faults(JobState(.none)) == [])
        #expect(faults(JobState(.running)) == [])
        for kind in [JobState.Kind.failed, .stopped, .unknown] {
            #expect(faults(JobState(kind, unit: "a.service")) == [true])
        }
        for job in [nil, JobState(.off), JobState(.absent), JobState(.starting)] {
            #expect(faults(job) == [false])
        }
        #expect(faults(JobState(.absent), after: .seconds(600)) == [true])
        let lacking = status(JobState(.running)) { $0.withoutJob = ["db1"] }
        #expect(problems(lacking).map(\.kind) == [.jobNotInstalled])
    }

    @Test("for a missing program, the advice ends with the time of the move, or its obstacle")
    func programOutlook() {
        let job = JobState(.failed, cause: .failingPrograms(["app"]), movesAt: now + .seconds(20))
        #expect(
            line(job, .moves).hasSuffix("see the program's own log there; the job moves in 20s")
        )
        #expect(line(job, .noneComplete).hasSuffix("no other host is ready to run all of it"))
    }

    /// The problem of hosts without the job, if db3 may lead too.
    private func notInstalled(
        on hosts: [String],
        after seconds: Int64 = 600,
        job: JobState = JobState(.running),
        _ change: (inout Status) -> Void = { _ in }
    ) -> Problem? {
        let status = status(job) {
            $0.members[2].role = .voter
            $0.members[2].priority = 100
            $0.members[2].up = true
            $0.withoutJob = hosts
            change(&$0)
        }
        return status.shownDiagnosis(at: .zero + .seconds(seconds)).problems
            .first { $0.kind == .jobNotInstalled }
    }

    @Test("it is a fault if the job has run for ten minutes, and no standby has it")
    func noStandby() {
        let both = ["db1", "db3"]
        #expect(notInstalled(on: both, after: 599)?.isFault == false)
        #expect(notInstalled(on: both)?.isFault == true)
        #expect(notInstalled(on: both)?.message.hasSuffix("a failover would leave it down") == true)
        #expect(notInstalled(on: ["db1"])?.isFault == false)
        #expect(notInstalled(on: both, job: JobState(.off))?.isFault == false)
        #expect(notInstalled(on: ["db1"]) { $0.members[2].priority = 0 }?.isFault == true)
        for role in [MemberRole.witness, .observer] {
            #expect(notInstalled(on: ["db1"]) { $0.members[2].role = role }?.isFault == true)
        }
    }

    @Test("a standby that is drained or down may have the job, so maintenance causes no fault")
    func standbyInMaintenance() {
        #expect(notInstalled(on: ["db1"]) { $0.members[2].drained = true }?.isFault == false)
        #expect(notInstalled(on: ["db1"]) { $0.members[2].up = false }?.isFault == false)
    }

    @Test("a leader without any standby has no such fault, even if it works without the units")
    func noOtherCandidate() {
        let problem = notInstalled(on: ["db2"]) {
            for index in [0, 2] { $0.members[index].priority = 0 }
        }
        #expect(problem?.isFault == false)
    }

    @Test("a host without the job is told to attach it, or to give up its priority")
    func adviceWithoutJob() {
        #expect(
            notInstalled(on: ["db1"])?.remedy
                == "attach its units there as on the other hosts; if db1 should never lead, run "
                + "'electctl set db1 priority=0'"
        )
    }

    @Test("a standby whose program is dead is told to start it")
    func deadProgram() {
        let one = notInstalled(on: ["db1"]) { $0.withoutProgram = ["db1", "db3"] }
        #expect(
            one?.message
                == "a program of the job is not running on db1, so a failover there would leave it down"
        )
        #expect(one?.remedy.hasPrefix("start the same programs there") == true)
        #expect(one?.isFault == false, "the program on db3 may only be restarting")
        let both = notInstalled(on: ["db1", "db3"]) { $0.withoutProgram = ["db1", "db3"] }
        #expect(both?.isFault == true)
        #expect(notInstalled(on: []) { $0.withoutProgram = ["db1", "db3"] } == nil)
    }

    @Test("a missing unit is a remark, and a fault on a follower that runs it anyway")
    func missingUnit() {
        func faults(on host: String, isActive: Bool) -> [Bool]? {
            let status = status(JobState(.running)) {
                $0.selfName = host
                $0.members[2].up = true
                $0.missingUnits = [MissingUnit(unit: "a.service", hosts: ["db1", "db2"])]
                $0.unattachedUnits = host == "db1" ? ["a.service"] : []
            }
            #expect(problems(status).map(\.isFault) == [false])
            var diagnosis = status.shownDiagnosis(at: now)
            diagnosis.addSecondCopies(among: status.unattachedUnits) { _ in isActive }
            #expect((diagnosis.severity == .fault) == (isActive && host == "db1"))
            return diagnosis.problems.filter { $0.kind == .secondCopy }.map(\.isFault)
        }
        #expect(faults(on: "db1", isActive: true) == [true])
        #expect(faults(on: "db1", isActive: false) == [])
        for host in ["db2", "db3"] { #expect(faults(on: host, isActive: true) == []) }
    }

    @Test("a second copy that the daemon has found is the headline, and is not reported twice")
    func secondCopy() {
        let status = status(JobState(.running)).diagnosed(at: now, secondCopies: ["a.service"])
        var diagnosis = Diagnosis(of: status, at: now)
        #expect(diagnosis.severity == .fault)
        #expect(diagnosis.text.hasPrefix("a.service belongs to the leader"))
        diagnosis.addSecondCopies(among: ["a.service", "a.timer"]) { _ in true }
        #expect(diagnosis.problems.count { $0.kind == .secondCopy } == 1)
        #expect(diagnosis.text.hasPrefix("a.service, a.timer belong to the leader"))
    }

    @Test("the daemon publishes no times, and a reader adds those of the moment of reading")
    func times() {
        var status = status(JobState(.starting)) {
            $0.delayedMove = DelayedMove(to: "db1", .silent, until: now + .seconds(30))
        }
        status = status.diagnosed(at: now)
        #expect(status.diagnosis?.text == "the job is starting on db2")
        #expect(status.diagnosis?.problems.last?.remedy.contains("for a limited time") == true)
        let later = Diagnosis(of: status, at: now + .seconds(10))
        #expect(later.text == "the job has been starting on db2 for 22s")
        #expect(later.problems.last?.remedy.contains("for up to 20s") == true)
    }

    @Test("a cluster is not called healthy while a drop-in names a unit that is not attached")
    func ignoredName() throws {
        let status = status(JobState(.running)) {
            $0.members[2].up = true
            $0.ignoredNames = ["job.service"]
        }
        let diagnosis = status.shownDiagnosis(at: now)
        #expect(diagnosis.severity == .warning && diagnosis.text.contains("names job.service"))
        let finding = try #require(diagnosis.problems.first)
        #expect(finding.code == "unit-name-ignored" && finding.isFault)
        #expect(finding.remedy.contains("'systemctl cat electd-leader.target"))
    }

    @Test("nobody is told to start a voter that runs, and only waits to be declared up")
    func returningVoter() {
        var status = status(nil) { $0.members[2].up = false }
        status.members[2].reachable = true
        #expect(!problems(status).contains { $0.kind == .voterDown })
        status.members[2].reachable = false
        #expect(problems(status).contains { $0.kind == .voterDown })
    }

    @Test("a host that is held back shows the time left, and the command that ends the wait")
    func wait() {
        var status = status(nil)
        func lines() -> [String] {
            status.diagnosed(at: now).page(at: UInt64(now), TerminalColours(isOn: false))
        }
        #expect(!lines().contains { $0.hasPrefix("Wait") })
        for index in status.members.indices { status.members[index].up = false }
        status.answer.role = .follower
        #expect(lines().contains { $0.hasPrefix("Repair") && $0.contains("reach the leader") })
        // A restart would begin the hold-off of a former leader again, so it is not advised.
        #expect(lines().contains { $0.hasSuffix("up to 32 times down-after") })
        status.readyAt = UInt64(now + .seconds(252))
        status.readyCommand = "reboot"
        #expect(
            lines().contains { $0.hasPrefix("Wait     4min 12s more") && $0.contains("'reboot'") }
        )
        status.job = JobStatus(JobState(.failed), in: status)
        #expect(lines().contains { $0.hasPrefix("Wait     only for its turn") })
    }

    @Test("the JSON keeps every field, and a time before the boot")
    func json() throws {
        var job = JobState(.failed, unit: "a", reason: JobReason(.other("b")), movesAt: now)
        job.since = Instant(nanoseconds: -5)
        var status = status(job, outlook: .moves) { $0.withoutJob = ["db3"] }
        status.missingUnits = [MissingUnit(unit: "a", hosts: ["db3"])]
        status.lastOutage = Outage(
            of: "job",
            milliseconds: 1,
            ended: "c",
            endedBoottime: 2,
            text: "d"
        )
        status.applicants = ["db4"]
        status.readyAt = 3
        status.readyCommand = "e"
        status = status.diagnosed(at: now)
        #expect(try JSONDecoder().decode(Status.self, from: Data(status.json)) == status)
    }
}
