// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import JobTypes
import Paxos

// What electd-switch tells the daemon: whether the host is ready, over the socket, and the states of
// the units, in a file.

extension World {
    /// How often an unchanged report of readiness is repeated.
    private static let switchReportInterval = TimeSpan.seconds(1)
    /// The name under which electd-switch reports that the units cannot start.
    private static let startObstacleName = ReadySettings.ownPrefix + "start"

    /// Sends a report if it has changed, or if its repetition is due.
    mutating func reportReadiness(on host: Int) {
        let electdSwitch = hosts[host].jobRuntime.electdSwitch
        let time = localTime(on: host)
        let report = assessReadiness(on: host)
        guard report != electdSwitch.lastReport || electdSwitch.nextReportAt <= time else { return }
        electdSwitch.lastReport = report
        electdSwitch.nextReportAt = time + Self.switchReportInterval
        let daemon = hosts[host].process
        func send(_ name: String, _ failure: String?, for duration: TimeSpan? = nil) {
            daemon?.job.control.readiness
                .record(
                    name,
                    failure: failure,
                    for: duration,
                    from: JobConnection.switchReports,
                    at: time
                )
        }
        send(SwitchLiveness.name, report.systemdFailure)
        send(Readiness.unitsName, report.unitFailure, for: report.backoff)
        send(Self.startObstacleName, report.startObstacle)
        wake(.daemon, on: host)
    }

    private func assessReadiness(on host: Int) -> SwitchProcess.Report {
        let electdSwitch = hosts[host].jobRuntime.electdSwitch
        let time = localTime(on: host)
        let isSilent = !isSystemdResponsive(on: host)
        var report = SwitchProcess.Report()
        report.unitFailure = electdSwitch.unitFailures.step(electdSwitch.observation, at: time)
        report.systemdFailure = electdSwitch.systemdWatch.failure(isSilent: isSilent, at: time)
        report.startObstacle = electdSwitch.startObstacles.step(electdSwitch.observation, at: time)
        report.backoff = electdSwitch.unitFailures.backoffLeft
        return report
    }

    /// Updates the file with the states of the units, unless systemd is silent. Returns false if
    /// the report has changed, but /run is too full to take it.
    mutating func writeUnitReport(on host: Int) -> Bool {
        let runtime = hosts[host].jobRuntime
        let observation = runtime.electdSwitch.observation
        guard observation.isCurrent else { return true }
        let hasTimer = jobSetup.has(.persistentTimer) && hasService(host)
        let lastRuns =
            hasTimer ? [JobSetup.timer: runtime.systemd.timerFiredAt.unixMicroseconds] : [:]
        let report = UnitReport(
            observation.targetLine + observation.states
                + observation.memberLines(lastRuns: lastRuns)
                + runtime.electdSwitch.unitFailures.lines
        )
        guard report != runtime.files.unitReport else { return true }
        guard runtime.files.fullUntil <= now else { return false }
        runtime.files.unitReport = report
        wake(.daemon, on: host)
        return true
    }
}
