// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
import JobTypes

/// How long the daemon, electd-switch and the guard wait for each other and for units. The
/// deadlines that follow from an expiring lease are in `JobEnd` instead.
package enum JobTimeout {
    /// How long killed units get to disappear. After that, a stopping daemon or electd-switch exits
    /// anyway, and a host on which they block the job becomes unready.
    package static let killedUnits = TimeSpan.seconds(5)

    /// How long a restarted daemon waits for its programs, which try to connect every 100 ms. It
    /// waits longer only while it knows that one is missing; see `FormerPrograms`.
    package static let reconnect = TimeSpan.seconds(1)

    /// A program that takes this long to let go is named in the status and the journal.
    static let slowHolder = TimeSpan.seconds(1)

    /// How soon the daemon retries after it has failed to write its files for electd-switch.
    static let writeRetry = TimeSpan.milliseconds(100)

    /// The interval between attempts to start, stop or kill a unit. The gap between two kills gives
    /// `ExecStopPost=` time to run.
    package static let unitRetry = TimeSpan.seconds(1)

    /// The time between SIGTERM and SIGKILL for follower units on a host that has become the
    /// leader, and for the processes that a stopped unit leaves behind.
    static let shortStop = TimeSpan.seconds(1)

    /// How long a planned stop waits for a promotion (`UnitFacts.isPromotion`) to finish starting.
    /// systemd does not run `ExecStop=` after an interrupted start, so stopping the unit earlier
    /// would skip the demotion.
    static let promotion = TimeSpan.seconds(10)

    /// A leader unit is reported as failed if it has been due to start for this long, and systemd
    /// has not even tried to start it.
    static let firstStart = TimeSpan.seconds(3)

    /// How long a leader that is shutting down stays ready after its units have stopped. systemd
    /// usually stops electd within this time, so that the history records the hand-over with the
    /// cause `stop`. If other units delay that, the host hands over by becoming unready.
    static let daemonStop = TimeSpan.seconds(1)

    /// A unit that stays up for this long is not in a crash loop.
    package static let steadyRun = TimeSpan.seconds(10)

    /// How long a report of electd-switch is valid. It reports once a second.
    package static let switchReport = TimeSpan.seconds(1) + ReadySettings.grace

    /// How long the daemon trusts a `GuardVerdict` after the guard has written it.
    static let guardVerdict = TimeSpan.seconds(2)

    /// How long systemd may fail to answer before electd-switch reports it as unreachable.
    package static let systemd = ReadySettings.systemdTimeout
}

extension Backoff {
    /// How long a host must stay healthy after a failure before it is ready again.
    package static let recovery = Backoff(from: .seconds(2), to: .seconds(60))

    /// How soon `electctl run` repeats SIGKILL while processes of its command remain.
    package static let repeatedKill = Backoff(from: .milliseconds(2), to: .milliseconds(200))

    /// How long a host stays unready after its units kept failing.
    static func failingUnits(moveAfter: TimeSpan) -> Backoff {
        Backoff(from: moveAfter * 10, to: max(moveAfter * 10, .seconds(3_600)))
    }
}
