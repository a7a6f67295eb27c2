// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes
import JobRules
import Linux

/// A failing health check, or a mistake in `[Ready]`.
enum ReadyFinding: Finding, Equatable {
    case host(reason: String)
    case recovering(reason: String)
    case user(String)
    case leaderUnit(String)
    case unlisted(program: String)

    var code: String {
        switch self {
        case .host: "not-ready"
        case .recovering: "ready-recovering"
        case .user: "ready-user"
        case .leaderUnit: "ready-leader-unit"
        case .unlisted: "ready-program-unlisted"
        }
    }

    var isFault: Bool {
        switch self {
        case .recovering, .unlisted: false
        case .host, .user, .leaderUnit: true
        }
    }

    var message: String {
        switch self {
        case .host(let reason), .recovering(let reason): "this host is not ready: \(reason)"
        case .user(let message): message
        case .leaderUnit(let unit):
            "Unit= in [Ready] names \(unit), which runs only on the leader, so no follower is ready"
        case .unlisted(let program):
            "electd.conf does not list the program '\(program)', so no other host takes over if it fails"
        }
    }

    var remedy: String {
        switch self {
        case .host(let reason) where reason.hasSuffix(UnreadyPhrase.noResult):
            "run 'systemctl reload electd', which starts the health checks; see 'journalctl -u "
                + "electd-check'"
        case .host(let reason) where reason.hasPrefix("Command="):
            "run 'electctl check --once' as root to see the user and the output of the command"
        case .host(let reason) where reason.hasPrefix("Program="):
            "start or repair that program on this host"
        case .host(let reason) where reason.hasSuffix(UnreadyPhrase.moveAfter):
            "repair the unit; this host then becomes ready after the wait that 'electctl status' "
                + "shows, or at once with 'systemctl restart electd-switch'"
        case .host:
            "repair what has failed; 'journalctl -u electd -u electd-check' shows when it began"
        case .recovering:
            "wait, because the host becomes ready by itself; 'journalctl -u electd' says what "
                + "had failed"
        case .user: "correct it, then run 'systemctl reload electd'"
        case .leaderUnit: "remove it from Unit=; electd-recipes(7) has a probe for such a job"
        case .unlisted(let program):
            "if it runs permanently, add Program=\(program) to [Ready] on each host, and run "
                + "'systemctl reload electd'"
        }
    }
}

/// Examines this host's readiness; nil if it has no health checks and there is nothing to report.
func examine(readinessOf status: Status, _ setup: Setup?, _ configuration: Configuration?)
    -> Examination?
{
    let settings = configuration?.ready ?? ReadySettings()
    var findings = status.unreadyReasons.map { reason -> ReadyFinding in
        reason.hasPrefix(UnreadyPhrase.recovering)
            ? .recovering(reason: reason) : .host(reason: reason)
    }
    if let problem = configuration?.userProblem(exists: Launch.hasUser) {
        findings.insert(.user(problem.description), at: 0)
    }
    findings += (setup?.unlistedPrograms ?? []).map { .unlisted(program: $0) }
    for unit in settings.values(of: .unit) {
        let lines = HostProbe.program("systemctl", "cat", "--", unit)?.split(separator: "\n") ?? []
        if lines.contains("ConditionPathExists=\(Instance.current.path(of: .permitted))") {
            findings.append(.leaderUnit(unit))
        }
    }
    if findings.isEmpty, status.unready.isEmpty, settings.conditions.isEmpty { return nil }
    return Examination(
        "ready",
        summary: counted(settings.conditions.count, "health check"),
        findings
    )
}
