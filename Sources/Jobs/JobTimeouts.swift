// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// The timeouts by which the daemon, electd-switch and the guard wait for each other and for units.
/// `JobEnd` has the times at which a job must end because its lease does.
package enum JobTimeout {
    /// How long a stopping daemon or electd-switch waits for units after they were killed.
    package static let killedUnits = Span.seconds(5)

    /// How long a restarted daemon waits for its programs, which try to connect every 100 ms.
    package static let reconnect = Span.seconds(1)

    /// A program that takes this long to let go is named in the status and the journal.
    static let slowHolder = Span.seconds(1)

    /// When the daemon tries again to write its files for electd-switch.
    static let writeRetry = Span.milliseconds(100)

    /// When a start, stop or kill of a unit is repeated. It gives `ExecStopPost=` time to run.
    package static let unitRetry = Span.seconds(1)

    /// From SIGTERM to SIGKILL, for follower units on a new leader, and for the processes that a
    /// stopped unit leaves behind.
    static let shortStop = Span.seconds(1)

    /// How long a planned stop waits for a promotion, because systemd does not undo one that was
    /// interrupted.
    static let promotion = Span.seconds(10)

    /// A unit that systemd has not tried to start this long after the gate opened has failed.
    static let firstStart = Span.seconds(3)

    /// In a shutdown, systemd usually stops electd right after the job, and the history then gives the
    /// cause `stop`. If other units delay that for this long, the leader hands over as an unready host.
    static let daemonStop = Span.seconds(1)

    /// A run that lasts this long is not part of a crash loop.
    package static let steadyRun = Span.seconds(10)

    /// How long a report of electd-switch is valid. It reports once a second.
    package static let companionReport = Span.seconds(1) + ReadySettings.grace

    /// How long a verdict of the guard is valid.
    static let guardVerdict = Span.seconds(2)

    /// When a silent systemd counts as hung.
    package static let systemd = ReadySettings.systemdTimeout
}

extension Backoff {
    /// How long a host must stay healthy after a failure before it is ready again.
    package static let recovery = Backoff(from: .seconds(2), to: .seconds(60))

    /// How soon `electctl run` kills again while processes of its command remain.
    package static let repeatedKill = Backoff(from: .milliseconds(2), to: .milliseconds(200))

    /// How long a host stays unready after its units kept failing.
    static func failingUnits(moveAfter: Span) -> Backoff {
        Backoff(from: moveAfter * 10, to: max(moveAfter * 10, .seconds(3_600)))
    }
}
