// SPDX-License-Identifier: Apache-2.0

// The rules that find the problems of the job.

import Control
import ElectTypes
import JobTypes

extension Status {
    /// How long the leader, or all standbys, may lack the job before that counts as a fault. Until
    /// then, the operator may still be installing the job host by host.
    private static let installationTime = TimeSpan.seconds(600)

    func secondCopy(_ facts: StatusFacts.Job) -> Problem? {
        facts.secondCopies.isEmpty ? nil : .secondCopy(of: facts.secondCopies)
    }

    func jobProblem(at now: Instant) -> Problem? {
        guard let job, job.host != nil else { return nil }
        func problem(_ kind: Problem.Kind, isFault: Bool = false) -> Problem {
            Problem(kind, isFault: isFault, job.summary(at: nil), remedy: job.remedy(at: nil))
        }
        if job.cannotMove { return problem(.jobCannotMove, isFault: true) }
        if let witnessWithoutJob { return witnessWithoutJob }
        let age = now - Instant(nanoseconds: job.since)
        return switch job.kind {
        case .none, .running: nil
        case .failed: problem(.jobFailed, isFault: true)
        case .stopped: problem(.jobStopped, isFault: true)
        case .absent: problem(.jobAbsent, isFault: age >= Self.installationTime)
        case .unknown: problem(.jobUnknown, isFault: job.unit != nil)
        case .starting: problem(.jobStarting)
        case .stopping: problem(.jobStopping)
        case .off: problem(.jobOff)
        }
    }

    /// A recovered witness cannot know whether the lost servers had a job, nor since when it is down.
    /// It reports a fault in either case, because the outage would otherwise go unreported.
    var witnessWithoutJob: Problem? {
        guard let job, let host = job.host, job.kind == .none || job.kind == .absent,
            let remedy = recoveredWitnessRemedy
        else { return nil }
        let message: String = "no job runs, because the leader \(host) is a recovered witness"
        return Problem(.jobAbsent, isFault: true, message, remedy: remedy)
    }

    var unattachedNames: [Problem] {
        ignoredNames.map {
            Problem(
                .unitNameIgnored,
                isFault: true,
                "a drop-in on \(selfName) names \($0) without attaching it, so it can run on every host",
                // `systemctl edit` opens only override.conf, and the line may be in another drop-in.
                remedy:
                    "find the line with \(command: "systemctl cat electd-leader.target electd-follower.target"), "
                    + "give it the form Wants=app.service with the name of an installed unit, and run "
                    + "\(command: "systemctl daemon-reload")"
            )
        }
    }

    var missingUnitProblems: [Problem] {
        missingUnits.filter { $0.hosts != [recoveredWitness?.name] }.map(\.problem)
    }

    func jobNotInstalled(at now: Instant) -> Problem? {
        let names: [String] = hostsWithoutJob.filter { !lacksProgram($0) }
        guard let first = names.first else { return nil }
        let isFault: Bool = noStandbyHasJob(at: now)
        let consequence: String =
            isFault ? "a failover would leave it down" : "it cannot move there"
        return Problem(
            .jobNotInstalled,
            isFault: isFault,
            "the job is not installed on \(names.listed), so \(consequence)",
            remedy: "attach its units there as on the other hosts; \(Self.retirement(of: first))"
        )
    }

    func programNotRunning(at now: Instant) -> Problem? {
        let names: [String] = hostsWithoutJob.filter(lacksProgram)
        guard let first = names.first else { return nil }
        let isFault: Bool = noStandbyHasJob(at: now)
        let failover: String = isFault ? "a failover" : "a failover there"
        return Problem(
            .jobNotInstalled,
            isFault: isFault,
            "a program of the job is not running on \(names.listed), so \(failover) would leave it down",
            remedy: "start the same programs there as on the leader; \(Self.retirement(of: first))"
        )
    }

    /// `withoutJob`, apart from the hosts of which another problem says so.
    private var hostsWithoutJob: [String] {
        withoutJob.filter { $0 != job?.host || job?.kind != .absent }
            .filter { $0 != recoveredWitness?.name }
    }

    private func lacksProgram(_ host: String) -> Bool { withoutProgram?.contains(host) == true }

    private static func retirement(of host: String) -> String {
        "if \(host) should never lead, run \(command: "electctl set \(host) priority=0")"
    }

    /// Whether the job has run for the `installationTime`, and every standby is known to lack it. A
    /// standby that is drained or down is never in `withoutJob`, so maintenance cannot cause this.
    private func noStandbyHasJob(at now: Instant) -> Bool {
        guard let job, job.kind == .running,
            now - Instant(nanoseconds: job.since) >= Self.installationTime
        else { return false }
        let standbys: [Member] = members.filter {
            $0.role == .voter && $0.priority > 0 && $0.name != job.host
        }
        return !standbys.isEmpty && standbys.allSatisfy { withoutJob.contains($0.name) }
    }

    var interruptions: [Problem] {
        interruptedRuns.map {
            Problem(
                .runInterrupted,
                "the last run of \($0) was interrupted",
                remedy: "repeat it on the leader, unless it can wait for its next turn"
            )
        }
    }

    var delayedMoves: [Problem] {
        guard let move = delayedMove else { return [] }
        return [Problem(.moveDelayed, move.message, remedy: move.remedy(at: nil))]
    }
}

extension MissingUnit {
    fileprivate var problem: Problem {
        Problem(
            .unitMissing,
            message,
            remedy:
                "unless that is intended, run \(command: "systemctl edit electd-leader.target") "
                + "there and add Wants=\(unit) to [Unit], which survives package upgrades"
        )
    }
}
