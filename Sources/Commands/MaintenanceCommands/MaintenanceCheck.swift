// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Config
import Control
import ElectClient
import ElectTypes
import JobRules
import JobTypes

/// Answers `ok-to-stop` and `wait-ready` from the status and a fresh probe of all members. The
/// status alone is not enough, because it shows a dead host as reachable for two more leases, and
/// does not say whether the followers can reach each other.
struct MaintenanceCheck {
    var status: Status
    var probes: [MeasuredHost]
    /// Whether this host has leader units or a `Program=` line, or the leader a permanent program.
    /// Otherwise electd cannot tell whether a standby has the job.
    var isJobDeclared = true

    /// Whether the cluster keeps its quorum and its job without this member.
    func mayStop(_ name: String) -> Verdict {
        guard let leader else { return .unknown("this host knows no leader: \(status.text)") }
        if status.awaitsReadmission { return .unknown(readmission) }
        let others = status.members.filter { $0.role != .observer && $0.name != name }
        let voters = others.filter { answers($0) && canWrite($0) }
        guard voters.count >= status.quorum.needed else {
            return .no(
                "\(counted(voters.count, "voter")) would be left, and a quorum needs "
                    + "\(status.quorum.needed); \(remedy(for: others)) first"
            )
        }

        var obstacles: [String] = []
        if leader.name != name {
            guard answers(leader) else {
                return .no("the leader \(leader.name) does not answer; wait for the failover")
            }
            guard reachesQuorum(leader, among: voters) else {
                return .no(
                    "the leader \(leader.name) reaches too few of the other voters; run "
                        + "\(command: "electctl doctor") there"
                )
            }
            // The status does not say whether the leader only hands over, or stops altogether.
            let followers = voters.filter { $0.name != leader.name }
            if let job = status.job, job.kind == .stopping, followers.count < status.quorum.needed {
                return .no(
                    "the quorum would need the leader, which may be shutting down: \(job.text)"
                )
            }
            guard let problem = jobProblem(on: leader) else {
                return .yes("a quorum remains, and \(work(of: leader))")
            }
            obstacles.append(problem)
        }
        // A standby that electd would choose, although it could not run the whole job.
        var badChoice: String?
        for standby in successors(of: leader) where standby.name != name {
            if let reason = reasonToSkip(standby) {
                obstacles.append("\(standby.name) \(reason)")
            } else if let defect = defect(of: standby, succeeding: leader, among: voters) {
                obstacles.append("\(standby.name) \(defect)")
                badChoice = badChoice ?? "\(standby.name) would take over, but \(defect)"
            } else if let badChoice, leader.name == name {
                return .no(
                    "\(badChoice); run \(command: "electctl transfer --to \(standby.name)") first"
                )
            } else if runsUndeclaredProgram {
                return .unknown(Self.undeclaredProgram)
            } else {
                return .yes("a quorum remains, and \(standby.name) is ready to take over")
            }
        }
        if obstacles.isEmpty { return .no("no other host may lead") }
        return .no("no other host is ready for the job: \(obstacles.joined(separator: "; "))")
    }

    /// Whether the cluster can count on this host again, and the job runs.
    func isBack() -> Verdict {
        guard let leader else { return .unknown("this host knows no leader: \(status.text)") }
        if status.awaitsReadmission { return .no(readmission) }
        let name = status.selfName
        guard let own = status.members.first(where: { $0.name == name }) else {
            return .no("\(name) is not a member yet")
        }
        guard own.condition == .answering, answers(own), reaches(leader, own) else {
            return .no("the leader does not count \(name) as up yet")
        }
        if own.role == .voter, own.priority > 0, status.unready.contains(name) {
            return .no("\(name) is not ready: \(status.unreadyReasons.joined(separator: "; "))")
        }
        if let error = status.stateError { return .no("\(name) cannot store its state (\(error))") }
        if own.mayLead, isJobDeclared, let error = status.runtimeError {
            return .no("\(name) cannot write to \(error)")
        }
        if let problem = jobProblem(on: leader), !lacksOnlyNewPrograms(leader) {
            return .no(problem)
        }
        if own.priority > 0, let program = status.awaitedPrograms.first {
            return .no("the leader's program \(program) has not come back on \(name)")
        }
        // Being drained or lacking the job is no reason to wait. Either may be intended, and
        // `mayStop` never counts on such a host to take over.
        let caveat =
            own.drained
            ? " but drained" : status.withoutJob.contains(name) ? " but lacks the job" : ""
        return .yes("\(name) is up\(caveat), and \(work(of: leader))")
    }

    private var leader: Member? { status.members.first { $0.name == status.answer.leader } }

    /// Whether the job counts as failed only for programs that the leader has never had. A deployment
    /// that adds or renames one begins on the standbys, and must be able to go on. If `Program=` lists
    /// a missing program, the leader is not ready.
    private func lacksOnlyNewPrograms(_ leader: Member) -> Bool {
        guard case .missingPrograms? = status.job?.cause else { return false }
        return !status.unready.contains(leader.name)
    }

    private var runsUndeclaredProgram: Bool {
        status.answer.role == .leader && status.job?.kind == .running && !isJobDeclared
            && (status.job?.cause != .oneOffRun || status.runs.isEmpty)
    }

    private static var undeclaredProgram: String {
        """
        the job is a program that electd.conf does not list, and the standbys may lack it; add \
        Program= to [Ready] on each host, or first run \(command: "electctl transfer && electctl job --wait")
        """
    }

    private var readmission: String { Problem.notAdmitted(status.selfName).text }

    private func probe(of member: Member) -> MeasuredHost? {
        probes.first { $0.name == member.name && $0.answered }
    }

    /// Whether the member is reachable and has the newest decree, without which it cannot vote on
    /// the next one.
    private func answers(_ member: Member) -> Bool {
        guard let probe = probe(of: member) else { return false }
        return member.condition.answers && probe.missingDecree == nil
    }

    /// Whether the member could store a vote and its status now. One that has not said is trusted.
    private func canWrite(_ member: Member) -> Bool {
        !status.unwritable.contains(member.name) && probe(of: member)?.canWrite ?? true
    }

    /// What would let these voters form a quorum.
    private func remedy(for voters: [Member]) -> String {
        let silent = voters.filter { !answers($0) }.map(\.name)
        if !silent.isEmpty { return "bring back \(silent.listed)" }
        let broken = voters.map(\.name).filter(status.unwritable.contains)
        if !broken.isEmpty { return "repair the disk or the state directory of \(broken.listed)" }
        let stuck = voters.filter { !canWrite($0) }.map(\.name)
        return stuck.isEmpty
            ? "add more voters"
            : "repair the slow or failing disk, or the full /run, of \(stuck.listed)"
    }

    private func reaches(_ member: Member, _ other: Member) -> Bool {
        guard let probe = probe(of: member) else { return false }
        return member.name == other.name || probe.ways.contains { $0.to == other.name }
    }

    private func reachesQuorum(_ member: Member, among voters: [Member]) -> Bool {
        voters.count { reaches(member, $0) } >= status.quorum.needed
    }

    /// What is wrong with the job; nil if it runs, or if none should run and the leader is ready.
    private func jobProblem(on leader: Member) -> String? {
        guard let job = status.job else { return "this electd is too old to know the job" }
        switch job.kind {
        case .running: return nil
        case .none, .off:
            return status.unready.contains(leader.name) ? "\(leader.name) is not ready" : nil
        case .starting, .stopping, .failed, .absent, .stopped, .unknown: return job.text
        }
    }

    private func work(of leader: Member) -> String {
        status.job?.kind == .running ? "the job runs on \(leader.name)" : "\(leader.name) leads"
    }

    /// The standbys in the order in which electd would choose them if all were healthy.
    /// `reasonToSkip` explains those that are not.
    private func successors(of leader: Member) -> [Member] {
        func rank(_ member: Member) -> SuccessorRank {
            SuccessorRank(
                lacksJob: false,
                isReady: true,
                isRecovering: false,
                lacksLeaderUnit: !status.units(of: leader.name, missingOn: member.name).isEmpty,
                isDistrusted: status.distrusted.contains(member.name),
                priority: Int(member.priority),
                missingUnits: status.missingUnits.count { $0.hosts.contains(member.name) }
            )
        }
        return status.members
            .filter { $0.role == .voter && $0.name != leader.name }
            .sorted { rank($0) < rank($1) }
    }

    /// Why electd would prefer any healthy standby to this one; nil if it would not.
    private func reasonToSkip(_ standby: Member) -> String? {
        if standby.condition != .answering || !answers(standby) { return "is down" }
        if !standby.mayLead { return standby.drained ? "is drained" : "has priority 0" }
        if status.unwritable.contains(standby.name) { return "cannot store its state" }
        if status.withoutJob.contains(standby.name) { return "lacks the job" }
        if status.unready.contains(standby.name) { return "is not ready" }
        return status.withoutProgram?.contains(standby.name) == true ? "lacks a program" : nil
    }

    /// Why a standby that looks healthy to electd cannot take the job; nil if it can.
    private func defect(
        of standby: Member,
        succeeding leader: Member,
        among voters: [Member]
    ) -> String? {
        if !canWrite(standby) { return "has a slow or failing disk, or a full /run" }
        if !reachesQuorum(standby, among: voters) { return "reaches too few of the other voters" }
        return status.lostUnits(from: leader.name, to: standby.name).map { "lacks \($0)" }
    }
}

extension Status {
    /// The units that the job loses in this move; nil if there are none. If each host has a unit of
    /// its own, the difference is presumably intended, and no loss.
    func lostUnits(from leader: String, to successor: String) -> String? {
        let missing = units(of: leader, missingOn: successor)
        if missing.isEmpty || !units(of: successor, missingOn: leader).isEmpty { return nil }
        return missing.joined(separator: ", ")
    }

    func units(of host: String, missingOn other: String) -> [String] {
        missingUnits.filter { $0.hosts.contains(other) && !$0.hosts.contains(host) }.map(\.unit)
    }
}

extension MaintenanceCheck {
    /// Takes 1.5 s. The status comes last, so that it is no older than the probes.
    init(asking daemon: LocalDaemon) throws(ClientError) {
        let measured = try daemon.measure()
        probes = measured.hosts
        status = try daemon.status()
        isJobDeclared = status.withoutProgram != nil || measured.setup.map(Self.declaresJob) == true
    }

    private static func declaresJob(_ setup: Setup) -> Bool {
        if UnitReport(runtime: setup.runtimeDirectory).target != nil { return true }
        guard let file = try? Configuration(readingFrom: setup.configuration) else { return false }
        return !file.ready.values(of: .program).isEmpty
    }
}
