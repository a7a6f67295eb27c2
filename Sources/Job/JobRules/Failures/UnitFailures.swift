// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
import JobTypes

/// Decides when failing units make this host unready (`MoveAfter=`).
///
///     fails ── restarts ── fails ── restarts ── fails ────────────────────────────────▶ ready
///       '────────── MoveAfter= ──────────────────'──── unready, ten times as long ────'
///
/// The decision that the host is unready is called the verdict. It has to expire, because a host
/// that no longer leads cannot find out whether its units would work. Each relapse doubles its
/// duration, up to a limit, which keeps a job that runs elsewhere away from this host.
///
/// The verdict stands in for what a follower cannot see. A leader sees its units, so it is unready
/// for as long as they fail, and ready as soon as they run again. Once the host has stopped
/// leading, the verdict is only a back-off, which does not count if the host leads again.
package struct UnitFailures {
    private let moveAfter: TimeSpan
    private var gate: OpenGate?
    private var restarts: [UnitName: UInt64] = [:]
    /// When each start that is under way was first seen.
    private var starts: [UnitName: Instant] = [:]
    /// The current series of failures: the unit that failed last, when the series began, and when
    /// it is forgotten unless another failure follows.
    private var series: (unit: UnitName, since: Instant, until: Instant)?
    /// Why this host is unready, until when, and under which epoch its units failed. It is kept
    /// after it expires, to detect a relapse.
    private var verdict: (reason: String, length: TimeSpan, until: Instant, epoch: UInt64?)?
    /// The time left, if the last step has returned a verdict from an earlier leadership. It is
    /// rounded up to seconds, so that the report to the daemon does not change with every step.
    package private(set) var backoffLeft: TimeSpan?
    /// When the failing unit last came back up, and how many short runs it has had in a row.
    private var runs: (since: Instant?, short: Int) = (nil, 0)
    /// How often systemd has restarted that unit since it last started successfully.
    private var failedStarts = 0
    /// Whether that unit is between two failures of a crash loop.
    private var isLooping = false
    /// Since when all units have been running without a failure.
    private var healthySince: Instant?
    /// The failed attempt that caused the verdict. The verdict does not expire while this is set.
    private var blamedAttempt: Attempt?
    /// Whether the units have run on this leader since their last failure.
    private var runsAgain = false

    private struct Attempt: Equatable {
        let unit: UnitName
        let startAttemptedAt: UInt64
        let restarts: UInt64
    }

    /// Failures that begin within this time after a verdict has expired are a relapse.
    private static let relapseWindow = TimeSpan.seconds(3_600)

    package init(moveAfter: TimeSpan) { self.moveAfter = moveAfter }

    /// How long the units must run without a failure to count as repaired. Seeing them active once
    /// is not enough, because a service in a crash loop is active between its crashes.
    private var repairWindow: TimeSpan { max(moveAfter, .seconds(60)) }

    /// The lines of the report, while failures are counted.
    package var lines: [UnitReport.Line] {
        guard let (unit, since, _) = series else { return [] }
        let movesAt = moveAfter > .zero ? since + moveAfter : nil
        let line = UnitReport.Line(unit, is: .failing(since: since, movesAt: movesAt))
        let loop = UnitReport.Line(unit, is: .failed(state: "active", reason: "crash-loop"))
        return isLooping ? [line, loop] : [line]
    }

    /// Returns why this host is not ready; nil if it is.
    package mutating func step(_ seen: Observation, at now: Instant) -> String? {
        if seen.files.gates[.leader] != gate {
            gate = seen.files.gates[.leader]
            restarts = [:]
            starts = [:]
            series = nil
            healthySince = nil
            runsAgain = false
            if gate != nil { blamedAttempt = nil }
        }
        // Keep the blame until all units have stopped, because becoming ready earlier would abort
        // the hand-over.
        if gate == nil, seen.files.listed == nil { blamedAttempt = nil }
        if gate != nil, seen.isCurrent {
            count(seen, at: now)
            recordStarts(seen, at: now)
        }
        backoffLeft = nil
        guard let verdict, !runsAgain else { return nil }
        guard blamedAttempt == nil else { return verdict.reason }
        guard now < verdict.until else { return nil }
        if verdict.epoch != seen.lease?.epoch {
            backoffLeft = .seconds(((verdict.until - now).millisecondsUp + 999) / 1000)
        }
        return verdict.reason
    }

    private mutating func count(_ seen: Observation, at now: Instant) {
        var failure = seen.failure
        for unit in seen.set.leader.expected.sorted() {
            // Compare systemd's restart counter too, because a unit can fail and restart between
            // two observations.
            if let before = restarts[unit], seen[unit].restarts > before,
                !seen.isRestartRoutine(unit)
            {
                if unit == series?.unit { failedStarts += 1 }
                failure = failure ?? .init(unit, is: .failed(state: "restarting", reason: ""))
            }
            // A unit that has not started since the gate opened may still show the counter of an
            // earlier run, which must not become the baseline.
            restarts[unit] = seen[unit].isDown && restarts[unit] == nil ? nil : seen[unit].restarts
        }
        countRuns(seen, hasFailed: failure != nil, at: now)
        recordHealth(seen, hasFailed: failure != nil, at: now)
        if failure == nil { blamedAttempt = nil }
        if let failure {
            // A start that fails, for example by a timeout, has kept the job down since it began.
            let since = series?.since ?? starts[failure.unit] ?? now
            // Every unit is briefly "not started" after the gate opens, so that state does not
            // extend the series.
            let until = failure.isNotStarted ? series?.until ?? now : now + repairWindow
            let unit = failure.unit
            series = (unit, since, until)
            guard moveAfter > .zero, now - since >= moveAfter else { return }
            let attempt = Attempt(
                unit: unit,
                startAttemptedAt: seen[unit].startAttemptedAt,
                restarts: seen[unit].restarts
            )
            guard attempt != blamedAttempt else { return }
            blamedAttempt = attempt
            let reason = "\(unit) kept failing (MoveAfter=)"
            let length = lengthOfVerdict(failingSince: since, at: now)
            verdict = (reason, length, now + length, gate?.epoch)
        } else if let (unit, _, until) = series {
            let isStopped = seen.states.contains { $0.unit == unit && $0.kind == .missing }
            if isStopped || until <= now {
                series = nil
            } else if seen[unit].isStarting || seen[unit].queuedJob == .start {
                // Keep the series open, because this start may still time out.
                let later = now + repairWindow
                series?.until = later
            }
        }
    }

    private mutating func recordStarts(_ seen: Observation, at now: Instant) {
        // A task is `activating` for as long as it works, which is no downtime.
        for unit in seen.set.leader.expected.sorted() where !seen.set[unit].isTask {
            if seen[unit].isStarting { starts[unit] = starts[unit] ?? now }
            if seen[unit].active.isUp || seen[unit].isDown { starts[unit] = nil }
        }
    }

    /// Suspends and later withdraws the verdict when the units have been repaired, in whichever way.
    private mutating func recordHealth(_ seen: Observation, hasFailed: Bool, at now: Instant) {
        if hasFailed { runsAgain = false }
        guard verdict != nil else { return }
        let isHealthy =
            !hasFailed
            && UnitReport(seen.states).all(.missing, .starting).allSatisfy {
                seen.isRestartRoutine($0.unit)
            }
        healthySince = isHealthy ? healthySince ?? now : nil
        // The short delay gives a hand-over time to begin if a unit restarts at once after a crash.
        if now - (healthySince ?? now) >= JobTimeout.unitRetry, !isLooping { runsAgain = true }
        if now - (healthySince ?? now) >= repairWindow {
            verdict = nil
            healthySince = nil
        }
    }

    /// Detects a crash loop. After two short runs in a row, the unit is reported as failed even
    /// while it is active, until it has stayed up for `JobTimeout.steadyRun`.
    private mutating func countRuns(_ seen: Observation, hasFailed: Bool, at now: Instant) {
        if series == nil { runs = (nil, 0) }
        let isShort = now - (runs.since ?? now) < JobTimeout.steadyRun
        if hasFailed {
            if runs.since != nil { runs = (nil, isShort ? runs.short + 1 : 0) }
        } else if let unit = series?.unit, seen[unit].active.isUp || seen.set[unit].isTask {
            // A task is `activating` for as long as it runs.
            runs.since = runs.since ?? now
        }
        // A service of Type=notify can fail again and again without ever becoming active. One of
        // Type=simple is active for a moment even if its program cannot be executed.
        let hasStarted = now - (runs.since ?? now) >= JobTimeout.unitRetry
        if series == nil || hasStarted { failedStarts = 0 }
        isLooping = (runs.short >= 2 || failedStarts > 2) && isShort && seen.failure == nil
    }

    private func lengthOfVerdict(failingSince since: Instant, at now: Instant) -> TimeSpan {
        let backoff = Backoff.failingUnits(moveAfter: moveAfter)
        guard let verdict, since < verdict.until + Self.relapseWindow else { return backoff.first }
        return now < verdict.until ? verdict.length : backoff.delay(after: verdict.length)
    }
}
