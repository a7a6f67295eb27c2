// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Config
import Control
import ElectTypes
import JobRules
import JobTypes
import Linux

/// Examines this host's readiness; nil if it has no health checks and there is nothing to report.
func examine(readinessOf status: Status, _ setup: Setup?, _ configuration: Configuration?)
    -> Examination?
{
    let settings = configuration?.ready ?? ReadySettings()
    var findings: [Problem] = []
    if let problem = configuration?.userProblem(exists: Launch.hasUser) {
        findings.addFault(
            .readyUser,
            problem.description,
            remedy: "correct it, then \(run: "systemctl reload electd")"
        )
    }
    findings += status.unreadyCauses.map(Problem.unready)
    for program in setup?.unlistedPrograms ?? [] {
        findings.addRemark(
            .readyProgramUnlisted,
            "electd.conf does not list the program '\(program)', so a host that is not running it may become the leader",
            remedy:
                "if it runs permanently, add Program=\(program) to [Ready] on each host, and "
                + "\(run: "systemctl reload electd")"
        )
    }
    for unit in settings.values(of: .unit) {
        let lines = HostProbe.program("systemctl", "cat", "--", unit)?.split(separator: "\n") ?? []
        if lines.contains("ConditionPathExists=\(Instance.current.path(of: .permitted))") {
            findings.addFault(
                .readyLeaderUnit,
                "Unit= in [Ready] names \(unit), which runs only on the leader, so no follower is ready",
                remedy: "remove it from Unit=; electd-recipes(7) has a probe for such a job"
            )
        }
    }
    if findings.isEmpty, status.unready.isEmpty, settings.conditions.isEmpty { return nil }
    return Examination(
        "ready",
        summary: counted(settings.conditions.count, "health check"),
        findings
    )
}

extension Problem {
    fileprivate static func unready(_ cause: UnreadyCause) -> Problem {
        let message = "this host is not ready: \(cause.text)"
        func fault(remedy: String) -> Problem { .fault(.notReady, message, remedy: remedy) }
        return switch cause.kind {
        case .recovering:
            .remark(
                .readyRecovering,
                message,
                remedy:
                    "wait, because the host becomes ready by itself; \(command: "journalctl -u electd") says what "
                    + "had failed"
            )
        case .program:
            fault(remedy: "start or repair that program on this host")
        case .noResult:
            fault(
                remedy:
                    "\(run: "systemctl reload electd"), which starts the health checks; see "
                    + "\(command: "journalctl -u electd-check")"
            )
        case .command:
            fault(
                remedy:
                    "run \(command: "electctl check --once") as root to see the user and the output of the command"
            )
        case .keptFailing:
            fault(
                remedy:
                    "repair the unit; this host then becomes ready after the wait that \(command: "electctl status") "
                    + "shows, or at once with \(command: "systemctl restart electd-switch")"
            )
        case .unit, .link, .shutdown, .other, nil:
            fault(
                remedy:
                    "repair what has failed; \(command: "journalctl -u electd -u electd-check") shows when it began"
            )
        }
    }
}
