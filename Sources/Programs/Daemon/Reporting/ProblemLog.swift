// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes

/// Selects the problems for the journal, so that each is logged once, when it begins.
struct ProblemLog {
    /// Identifies a problem, without the details that change while it lasts.
    private struct Key: Hashable {
        let kind: Problem.Kind?
        let subject: [String?]
    }

    private var logged: Set<Key> = []

    /// How long a missing quorum goes unlogged, because a daemon that has just started has none
    /// until the other hosts have answered.
    private static let quorumDelay = TimeSpan.seconds(2)

    /// Returns the problems that have not been logged yet.
    mutating func update(_ status: Status, at now: Instant) -> [Problem] {
        let current = Diagnosis(of: status, at: now).problems.compactMap { problem in
            Self.key(of: problem, in: status, at: now).map { (key: $0, problem: problem) }
        }
        // Forget no problem while the job restarts, or a crash loop would be logged each time.
        let isRestarting = [.starting, .stopping].contains(status.job?.kind)
        if !isRestarting, status.answer.role != .unsure {
            logged.formIntersection(current.map(\.key))
        }
        return current.filter { logged.insert($0.key).inserted }.map(\.problem)
    }

    private static func key(of problem: Problem, in status: Status, at now: Instant) -> Key? {
        switch problem.kind {
        case .jobUnknown where !problem.isFault: nil
        case .noQuorum where now - Instant(status.sinceBoottime) < quorumDelay: nil
        case .noLeader where now - Instant(status.sinceBoottime) < quorumDelay: nil
        // The leader either admits this host at once, or sends a refusal, which is logged.
        case .notAdmitted where status.keptByRecovery.contains(status.selfName): nil
        case .noLeader where status.noLeaderCause == .paused:
            // The key leaves out the message, which contains the remaining time of the pause.
            Key(kind: problem.kind, subject: [status.cause])
        case .jobFailed, .jobStopped, .jobAbsent, .jobUnknown, .jobOff, .jobCannotMove:
            // The reason is left out, because it alternates during a crash loop.
            Key(
                kind: problem.kind,
                subject: [status.job?.host, status.job?.unit, status.job?.next]
            )
        case .noQuorum, .notAdmitted, .split, .suspect, .unitMissing, .runInterrupted, .applicant,
            .lockHolderGone, .unitNameIgnored, .secondCopy:
            Key(kind: problem.kind, subject: [problem.message])
        case .stateUnwritable:
            // The remedy identifies the host, whereas the message changes with the other voters.
            Key(kind: problem.kind, subject: [problem.remedy])
        // These are either routine, or have an event of their own.
        case .noLeader, .jobStarting, .jobStopping, .voterDown, .paused, .notReady,
            .jobNotInstalled, .noFailover, .runtimeUnwritable, .moveDelayed, .observerCutOff,
            .countsAsDown, .nameConflict, nil:
            nil
        }
    }
}
