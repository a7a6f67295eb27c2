// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes
import JobRules

/// The state of the job, if it does not run or cannot move, or the members that lack all or part of it.
struct JobFinding: Finding, Equatable {
    let code: String
    let isFault: Bool
    let message: String
    let remedy: String

    /// An operator may be installing or removing the job host by host.
    private static let absence = Span.seconds(600)

    init?(_ job: JobStatus, at now: Instant) {
        // Without a leader, the finding about the leader is enough.
        guard let host = job.host else { return nil }
        if job.cannotMove {
            code = "job-cannot-move"
            isFault = true
            message = job.message(at: now)
            remedy = "remove that obstacle on \(host), which then tries the hand-over again"
            return
        }
        switch job.kind {
        case .none, .running: return nil
        case .failed, .stopped: isFault = true
        case .starting, .stopping, .off: isFault = false
        case .absent: isFault = now - Instant(nanoseconds: job.since) >= Self.absence
        case .unknown: isFault = job.unit != nil
        }
        code = "job-\(job.state)"
        message = job.message(at: now)
        remedy =
            job.unit.map { "run 'journalctl -u \($0)' on \(host)" }
            ?? "run 'electctl status' on \(host)"
    }

    init(lacking names: [String]) {
        code = "job-not-installed"
        isFault = false
        message =
            "the job is not installed on \(names.joined(separator: ", ")), so it cannot move there"
        remedy = "install and enable its units there, or run 'electctl set \(names[0]) priority=0'"
    }

    /// A difference can be intended. It is a fault if the unit runs on this follower, as it does after a
    /// package's script has run `systemctl reenable`, which removes a link that `add-wants` has made.
    init(_ missing: MissingUnit, runsOnThisFollower: Bool) {
        let repair = "run 'systemctl edit \(Instance.current.target(.leader))'"
        let line = "add Wants=\(missing.unit) to [Unit], which survives package upgrades"
        if runsOnThisFollower {
            code = "job-unit-on-follower"
            isFault = true
            message = "\(missing.message), and runs here although this host does not lead"
            remedy = "stop it here, then \(repair) and \(line)"
        } else {
            code = "job-unit-missing"
            isFault = false
            message = "\(missing.message), so electd neither starts nor stops it there"
            remedy = "unless that is intended, \(repair) there and \(line)"
        }
    }
}

func isActive(unit: String) -> Bool {
    let state = HostProbe.program("systemctl", "show", "-P", "ActiveState", "--", unit)
    return state?.split(whereSeparator: \.isWhitespace) == ["active"]
}

/// Returns nil if the cluster has no job, or this host knows no leader.
func examine(jobOf status: Status, at now: Instant, isActive: (String) -> Bool = isActive(unit:))
    -> Examination?
{
    guard let job = status.job, let host = job.host,
        job.kind != .none || !status.missingUnits.isEmpty
    else { return nil }
    var findings = JobFinding(job, at: now).map { [$0] } ?? []
    let others = status.withoutJob.filter { $0 != host || job.kind != .absent }
    if !others.isEmpty { findings.append(JobFinding(lacking: others)) }
    for missing in status.missingUnits {
        let isUngated = host != status.selfName && missing.hosts.contains(status.selfName)
        findings.append(
            JobFinding(missing, runsOnThisFollower: isUngated && isActive(missing.unit))
        )
    }
    return Examination("job", summary: "\(job.state) on \(host)", findings)
}
