// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import FakeElectd
import Foundation
import JobTypes
import Testing

@testable import CommandSupport
@testable import Doctor
@testable import QueryCommands

@Suite("the doctor and a second or useless cluster")
struct ClusterFindingTests {
    private var status = Samples.status(Samples.answer())

    private var problems: [Problem] { status.shownDiagnosis(at: .zero).problems }

    init() {
        for index in status.members.indices {
            status.members[index].role = .voter
            status.members[index].reachable = true
            status.members[index].priority = 100
            status.members[index].drained = false
        }
    }

    @Test("a member that cannot store its state is a fault, and a voter no longer counts as spare")
    mutating func unwritable() {
        status.quorum = Status.Quorum(needed: 2, reachable: 3, voters: 3)
        #expect(status.spare == 1)
        status.unwritable = ["db3"]
        #expect(
            problems.map(\.message) == ["db3 cannot store its state, so no other host may fail"]
        )
        #expect(problems.map(\.isFault) == [true])
        #expect(status.spare == 0 && status.workingVoters == 2)
        status.members[2].role = .observer
        #expect(problems.first?.message == "db3 cannot store its state")
        #expect(status.workingVoters == 3)
    }

    @Test("a host names the fault of its own disk even without a leader")
    mutating func ownStateWithoutLeader() {
        status = Samples.status(Samples.answer(.unsure))
        status.stateError = "record is gone"
        #expect(problems.last?.message == "db1 cannot store its state (record is gone)")
    }

    @Test("a member in another cluster is a fault, with a leader and without one")
    mutating func split() {
        #expect(problems.isEmpty)
        status.inOtherCluster = ["db3"]
        status.quorum.voters = 1
        #expect(problems.map(\.isFault) == [true])
        status.answer.role = .unsure
        #expect(problems.map(\.kind) == [.noLeader, .split])
    }

    @Test("a recovered witness advises joining one server, and then waiting for its vote")
    mutating func recoveredWitness() {
        status.answer.leader = status.members[0].name
        status.quorum.voters = 1
        status.members[0].waitsFor = .witness
        for index in [1, 2] {
            status.members[index].role = .observer
            status.members[index].waitsFor = .voter
            status.members[index].up = false
        }
        #expect(problems.map(\.kind) == [.noFailover])
        #expect(problems[0].remedy.contains("'electctl join' on a server, which then takes over"))
        status.members[2].up = true
        #expect(problems[0].remedy.hasPrefix("wait until db3 has a vote"))
    }

    @Test("observers that wait for a vote are sent to a setting only if that setting is the cause")
    mutating func waitingForVotes() {
        status.answer.leader = status.members[0].name
        status.quorum.voters = 1
        for index in [1, 2] {
            status.members[index].role = .observer
            status.members[index].waitsFor = .voter
            status.members[index].up = true
        }
        status.settings = ClusterSettings()
        #expect(problems.last?.remedy.hasSuffix("if this lasts, run 'electctl doctor'") == true)
        status.settings?.maxVoters = 1
        #expect(problems.last?.remedy.hasPrefix("run 'electctl set max-voters=3'") == true)
        status.settings?.autoPromote = false
        #expect(problems.last?.remedy.hasPrefix("run 'electctl set auto-promote=yes'") == true)
    }

    @Test("a recovered witness reports that no job runs, whether or not it has heard of one")
    mutating func recoveredWitnessReportsOutage() {
        status.answer.leader = status.members[0].name
        status.quorum.voters = 1
        status.members[0].waitsFor = .witness
        let outage = "no job runs, because the leader db1 is a recovered witness"
        for kind in [JobState.Kind.none, .absent] {
            status.job = JobStatus(JobState(kind), in: status)
            #expect(problems.map(\.message) == [outage])
            #expect(problems.map(\.isFault) == [true])
        }
        for kind in [JobState.Kind.running, .off] {
            status.job = JobStatus(JobState(kind), in: status)
            #expect(problems.last?.kind == .noFailover)
        }
        status.members[0].waitsFor = nil
        status.job = JobStatus(JobState(.none), in: status)
        #expect(problems.map(\.kind) == [.noFailover])
    }

    @Test("nobody is told to install the job on a recovered witness")
    mutating func recoveredWitnessNeedsNoJob() {
        status.members[0].waitsFor = .witness
        status.withoutJob = ["db1"]
        status.missingUnits = [MissingUnit(unit: "app.service", hosts: ["db1"])]
        #expect(problems.isEmpty)
        status.members[0].waitsFor = nil
        #expect(problems.map(\.kind) == [.jobNotInstalled, .unitMissing])
    }

    @Test("an abandoned lock and another problem share the headline")
    mutating func lockSharesHeadline() throws {
        let key = "electd.lock.deploy.5f0c19a2b7e4"
        let claim = try #require(LockClaim(key: key, value: "since=1 pid=4711", on: "db1"))
        status.locks = [claim]
        status.locks[0].isHolderGone = true
        status.pausedUntil = 60_000_000_000
        let lock = "the lock deploy is still held although its holder is gone"
        #expect(problems.map(\.kind) == [.paused, .lockHolderGone])
        #expect(status.shownDiagnosis(at: .zero).text == "\(problems[0].message); \(lock)")
        status.answer.role = .unsure
        #expect(status.shownDiagnosis(at: .zero).text == "\(problems[0].message); \(lock)")
    }

    @Test("a later release's problem is passed on and shown, until the status expires")
    mutating func unknownCodeSurvives() throws {
        let json: String =
            #"{"severity":"warning","text":"it is hot","problems":["#
            + #"{"code":"heat","fault":true,"message":"it is hot","remedy":"cool it"}]}"#
        status.diagnosis = try JSONDecoder().decode(Diagnosis.self, from: Data(json.utf8))
        #expect(String(decoding: status.json, as: UTF8.self).contains(json))
        #expect(Diagnosis(of: status, at: .zero) == status.diagnosis)
        let page: [String] = status.page(at: 0, TerminalColours(isOn: false))
        #expect(page.prefix(2) == ["it is hot", "Repair   cool it"])
        status.answer.validUntil = 0
        #expect(Diagnosis(of: status, at: .zero).problems == [.expired])
    }

    @Test("a reader draws no conclusion of its own from the fields of the status")
    mutating func noSecondDiagnosis() {
        status = status.diagnosed(at: .zero)
        status.inOtherCluster = ["db3"]
        #expect(Diagnosis(of: status, at: .zero).text == "the cluster is healthy")
    }

    @Test("the doctor names the broken path of a down member that answers its probes")
    mutating func brokenPath() {
        status.members[2].up = false
        status.members[2].reachable = false
        func messages(answered: Bool) -> [String] {
            var diagnosis = status.shownDiagnosis(at: .zero)
            let probed = MeasuredHost(name: "db3", answered: answered, release: Release.version)
            diagnosis.addBrokenPaths(in: status, foundBy: [probed])
            return diagnosis.problems.map(\.message)
        }
        let broken = "the network path between db2 and db3 is broken"
        #expect(messages(answered: false) == ["db3 is down or cut off, so no other host may fail"])
        #expect(messages(answered: true) == ["\(broken), so no other host may fail"])
        status.members[2].role = .observer
        #expect(messages(answered: true) == [broken])
        status.cutOff = ["db3"]
        #expect(messages(answered: true) == [broken])
    }

    @Test("any host remarks on a lock that has been held for a day", arguments: [23, 25])
    mutating func lockHeldForADay(hours: Int) throws {
        let value: String = "since=\(Int(Date().timeIntervalSince1970) - hours * 3600)"
        status.locks = [try #require(LockClaim(key: "electd.lock.a.1", value: value, on: "db3"))]
        let findings: [Problem] = try #require(examine(locksOf: status)).findings
        #expect(findings.map(\.code) == (hours < 24 ? [] : ["lock-held-long"]))
        #expect(findings.allSatisfy { !$0.isFault })
    }

    @Test("each finding stays in the group in which scripts look for it")
    mutating func groups() {
        status.answer.role = .unsure
        status.cause = "no_quorum"
        status.inOtherCluster = ["db3"]
        var report = DoctorReport(
            examinations: ["leader", "ways"].map { Examination($0, summary: "") }
        )
        report.add(status.shownDiagnosis(at: .zero))
        #expect(
            report.examinations.map { $0.findings.map(\.code) } == [
                ["cluster-split"], ["no-quorum"],
            ]
        )
    }

    @Test("fewer than three voters, or one host that may lead, cannot fail over")
    mutating func noFailover() {
        for index in status.members.indices.dropFirst() { status.members[index].drained = true }
        let alone = problems
        #expect(alone.map(\.message) == ["the cluster cannot fail over: only one host may lead"])
        #expect(alone.map(\.isFault) == [false])
        status.members[1].drained = false
        #expect(problems.isEmpty)
        status.quorum.voters = 2
        #expect(problems.map(\.message) == ["the cluster cannot fail over: it has 2 voters"])
    }
}
