// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import JobTypes

/// Selects the problems for the journal, so that each is logged once, when it begins.
struct ProblemLog {
    /// Identifies a problem, without the details that change while it lasts.
    private struct Key: Hashable {
        let kind: Problem.Kind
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
        guard let kind = problem.kind, !isExpected(problem, in: status, at: now) else { return nil }
        return switch kind.logging {
        case .never: nil
        case .once: Key(kind: kind, subject: [problem.host])
        case .perMessage: Key(kind: kind, subject: [problem.message])
        case .perJobState:
            Key(kind: kind, subject: [status.job?.host, status.job?.unit, status.job?.next])
        }
    }

    /// Whether the problem belongs to an ordinary start, election or join, and will soon pass.
    private static func isExpected(_ problem: Problem, in status: Status, at now: Instant) -> Bool {
        let isRecent: Bool = now - Instant(status.sinceBoottime) < quorumDelay
        return switch problem.kind {
        case .noQuorum: isRecent
        case .noLeader: isRecent || status.noLeaderCause != .paused
        case .jobUnknown: !problem.isFault
        // The leader either admits this host at once, or sends a refusal, which is logged.
        case .notAdmitted: status.keptByRecovery.contains(status.selfName)
        default: false
        }
    }
}
