// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes
import FakeElectd
import ForkIsolation
import JobTypes
import Testing

@testable import CommandSupport
@testable import MaintenanceCommands

extension MaintenanceCheck {
    /// As db1 sees two healthy servers and the witness db3. The job runs on db2.
    static var healthy: MaintenanceCheck {
        var status = Samples.status()
        status.members[2].up = true
        status.members[2].reachable = true
        status.job = JobStatus(JobState(.running), in: status)
        let names = status.members.map(\.name)
        let probes = names.map { name in
            let ways = names.filter { $0 != name }.map { Way(to: $0, roundTrip: 1) }
            return MeasuredHost(name: name, answered: true, ways: ways)
        }
        return MaintenanceCheck(status: status, probes: probes)
    }

    fileprivate mutating func setJob(_ kind: JobState.Kind) {
        status.job = JobStatus(JobState(kind), in: status)
    }
}

@Suite("whether a host may be stopped, and whether it is back", .startsProcesses)
struct MaintenanceTests {
    private func survey(_ change: (inout MaintenanceCheck) -> Void) -> MaintenanceCheck {
        var survey = MaintenanceCheck.healthy
        change(&survey)
        return survey
    }

    private func isYes(_ verdict: Verdict) -> Bool { verdict == .yes(verdict.reason) }

    @Test("any one host of a healthy cluster may be stopped", arguments: ["db1", "db2", "db3"])
    func healthy(name: String) { #expect(isYes(MaintenanceCheck.healthy.mayStop(name))) }

    @Test("a voter that cannot write does not count, but may itself be stopped")
    func hungDisk() {
        let check = survey { $0.probes[2].canWrite = false }
        #expect(
            check.mayStop("db1").reason.hasSuffix(
                "repair the slow or failing disk, or the full /run, of db3 first"
            )
        )
        #expect(!isYes(check.mayStop("db2")) && isYes(check.mayStop("db3")))
    }

    @Test("a voter that cannot store its state does not count, whatever its last probe said")
    func unwritableState() {
        let check = survey { $0.status.unwritable = ["db3"] }
        #expect(check.mayStop("db1").reason.hasSuffix("the state directory of db3 first"))
        #expect(!isYes(check.mayStop("db2")) && isYes(check.mayStop("db3")))
        #expect(!isYes(survey { $0.status.stateError = "record is gone" }.isBack()))
    }

    @Test(
        "the leader may stop although its first standby cannot store its state, which electd skips"
    )
    func unwritableStandby() {
        var check = MaintenanceCheck.healthy
        for name in ["db4", "db5"] {
            var member = check.status.members[0]
            member.name = name
            check.status.members.append(member)
        }
        let names = check.status.members.map(\.name)
        check.probes = names.map { name in
            let ways = names.filter { $0 != name }.map { Way(to: $0, roundTrip: 1) }
            return MeasuredHost(name: name, answered: true, ways: ways)
        }
        #expect(check.mayStop("db2") == .yes("a quorum remains, and db1 is ready to take over"))
        check.status.unwritable = ["db1"]
        #expect(check.mayStop("db2") == .yes("a quorum remains, and db4 is ready to take over"))
    }

    @Test("a voter counts only if it answers now and stores decrees", arguments: ["db1", "db2"])
    func quorum(name: String) {
        let no = Verdict.no("1 voter would be left, and a quorum needs 2; bring back db3 first")
        #expect(survey { $0.probes[2].answered = false }.mayStop(name) == no)
        #expect(survey { $0.probes[2].missingDecree = 421 }.mayStop(name) == no)
        #expect(survey { $0.status.members[2].reachable = false }.mayStop(name) == no)
        #expect(!isYes(survey { $0.status.members[2].role = .observer }.mayStop(name)))
    }

    @Test("a host is not back while the state of the job is unknown")
    func unknownJob() {
        #expect(!isYes(survey { $0.setJob(.unknown) }.isBack()))
    }

    @Test("a deployment may add a program on the standbys, but waits for one that has gone")
    func deployment() {
        func failing(_ cause: JobReason.Cause) -> MaintenanceCheck {
            survey { $0.status.job = JobStatus(JobState(.failed, cause: cause), in: $0.status) }
        }
        var added = failing(.missingPrograms(["new"]))
        #expect(isYes(added.isBack()))
        added.status.unready = ["db2"]
        #expect(!isYes(added.isBack()), "the leader's Program= lists it")
        #expect(!isYes(failing(.crashedPrograms(["app"])).isBack()))
        #expect(!isYes(survey { $0.status.awaitedPrograms = ["app"] }.isBack()))
    }

    @Test("the remaining voters must reach each other")
    func paths() {
        #expect(!isYes(survey { $0.probes[0].ways.removeLast() }.mayStop("db2")))
        #expect(!isYes(survey { $0.probes[1].ways.removeLast() }.mayStop("db1")))
    }

    @Test("a leader that has just died is not mistaken for a network fault")
    func deadLeader() {
        let no = Verdict.no("the leader db2 does not answer; wait for the failover")
        #expect(survey { $0.probes[1].answered = false }.mayStop("observer") == no)
    }

    @Test("the leader needs a standby that can take the whole job")
    func standby() {
        let address = MissingUnit(unit: "vip.service", hosts: ["db1"])
        let cases: [(String, (inout MaintenanceCheck) -> Void)] = [
            ("is down", { $0.status.members[0].up = false }),
            ("is drained", { $0.status.members[0].drained = true }),
            ("has priority 0", { $0.status.members[0].priority = 0 }),
            ("is not ready", { $0.status.unready = ["db1"] }),
            ("lacks the job", { $0.status.withoutJob = ["db1"] }),
            ("lacks a program", { $0.status.withoutProgram = ["db1"] }),
            ("lacks vip.service", { $0.status.missingUnits = [address] }),
        ]
        for (reason, change) in cases {
            let survey = survey(change)
            #expect(
                survey.mayStop("db2") == .no("no other host is ready for the job: db1 \(reason)")
            )
            #expect(isYes(survey.mayStop("db1")))
        }
        let own = MissingUnit(unit: "own.service", hosts: ["db2"])
        #expect(isYes(survey { $0.status.missingUnits = [address, own] }.mayStop("db2")))
    }

    @Test("the answer is about the standby that a hand-over would choose")
    func successor() {
        func takesOver(_ name: String) -> Verdict {
            .yes("a quorum remains, and \(name) is ready to take over")
        }
        var check = MaintenanceCheck.healthy
        check.status.members[0].priority = 200
        check.status.members[2].role = .voter
        check.status.members[2].priority = 100
        #expect(check.mayStop("db2") == takesOver("db1"))
        check.status.distrusted = ["db1"]
        #expect(check.mayStop("db2") == takesOver("db3"))
        // The leader's units outweigh both trust and priority.
        check.status.distrusted = ["db3"]
        check.status.missingUnits = [MissingUnit(unit: "vip.service", hosts: ["db1"])]
        #expect(check.mayStop("db2") == takesOver("db3"))

        // electd does not know that its choice cannot reach the other standby.
        check.probes[2].ways.removeFirst()
        check.status.missingUnits = []
        check.status.distrusted = ["db1"]
        let refusal = """
            db3 would take over, but reaches too few of the other voters; run \
            'electctl transfer --to db1' first
            """
        #expect(check.mayStop("db2") == .no(refusal))
    }

    @Test("the only standby is needed while the job is down", arguments: JobState.Kind.allCases)
    func job(kind: JobState.Kind) {
        let survey = survey { $0.setJob(kind) }
        let isWell = [JobState.Kind.running, .none, .off].contains(kind)
        #expect(isYes(survey.mayStop("db1")) == isWell)
        #expect(isYes(survey.isBack()) == isWell)
        #expect(isYes(survey.mayStop("db2")))
        #expect(isYes(survey.mayStop("db3")) == (kind != .stopping))
    }

    @Test("the quorum must not depend on a leader that may be shutting down")
    func stoppingLeader() {
        let check = survey { $0.setJob(.stopping) }
        let refusal = "the quorum would need the leader, which may be shutting down: "
        #expect(check.mayStop("db3").reason.hasPrefix(refusal + "the job is stopping on db2"))
        #expect(isYes(check.mayStop("observer")))
    }

    @Test("a host is back when the leader counts it, and it is ready")
    func back() {
        #expect(!isYes(survey { $0.status.members[0].up = false }.isBack()))
        #expect(!isYes(survey { $0.probes[1].ways.removeFirst() }.isBack()))
        #expect(!isYes(survey { $0.status.unready = ["db1"] }.isBack()))
        let drained = survey { $0.status.members[0].drained = true }
        #expect(drained.isBack() == .yes("db1 is up but drained, and the job runs on db2"))
    }

    @Test("status, doctor and wait-ready give a reinstalled host the same advice")
    func reinstalled() {
        let survey = survey {
            $0.status.members[0].up = false
            $0.status.members[0].reachable = false
        }
        let step = "if db1 was reinstalled, run 'electctl replace db1 --by db1' on another member"
        let problems = survey.status.shownDiagnosis(at: .zero).problems
        #expect(problems.map(\.remedy) == [step])
        #expect(survey.isBack().reason.hasSuffix(step))
    }

    /// Runs electctl against an electd that shows one survey on each connection, and then stays at the last.
    private func run(_ arguments: String, _ surveys: MaintenanceCheck...) throws -> String {
        let directory = try TemporaryDirectory()
        let daemon = try FakeDaemon(in: directory.path) { connection, call in
            let survey = surveys[min(connection, surveys.count - 1)]
            return switch call.request {
            case .measure: [.send(MeasureReply(hosts: survey.probes, setup: nil).reply())]
            case .getStatus: [.send(StatusReply(status: survey.status).reply())]
            default: [.send(ChangeReply(decree: 422, epoch: 418).reply())]
            }
        }
        return try electctl("\(arguments) --socket '\(daemon.socket)'")
    }

    @Test("a host with a full /run is not back, unless it has no job to start")
    func fullRuntime() {
        var full = survey { $0.status.runtimeError = "/run/electd" }
        #expect(full.isBack() == .no("db1 cannot write to /run/electd"))
        full.isJobDeclared = false
        #expect(full.isBack() == MaintenanceCheck.healthy.isBack())
    }

    @Test("the exit status is the answer, and drain only warns")
    func commands() throws {
        let degraded = survey { $0.probes[2].answered = false }
        let unsure = survey { $0.status.answer = Samples.answer(.unsure) }
        #expect(try run("ok-to-stop -q", .healthy) == "exit 0\n")
        #expect(try run("ok-to-stop", degraded).hasSuffix("db3 first\nexit 3\n"))
        #expect(try run("ok-to-stop -q", unsure) == "exit 4\n")
        #expect(try run("ok-to-stop --wait", unsure, degraded, .healthy).hasSuffix("exit 0\n"))
        #expect(try run("ok-to-stop --wait --timeout 1ms", degraded).hasSuffix("first\nexit 124\n"))
        #expect(try run("wait-ready", unsure, .healthy).hasSuffix("runs on db2\nexit 0\n"))
        #expect(try run("drain", degraded).hasSuffix("db3 first\nexit 0\n"))
        #expect(try run("drain db3", degraded) == "db3 is drained, by decree 422\nexit 0\n")
    }
}
