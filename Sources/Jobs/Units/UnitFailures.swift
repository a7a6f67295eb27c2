// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// Decides when failing units make this host unready (`MoveAfter=`).
///
///     fails ── restarts ── fails ── restarts ── fails ────────────────────────────────▶ ready
///       '────────── MoveAfter= ──────────────────'──── unready, ten times as long ────'
///
/// Only a leader can see whether the units work, so the verdict must expire. Each relapse doubles its
/// time, or a job that fails on every host would move from one to the next forever at the same pace.
package struct UnitFailures {
    private let moveAfter: Span
    private var gate: OpenGate?
    private var restarts: [String: UInt64] = [:]
    /// The first of the present failures, and when they are forgotten unless another one follows.
    private var series: (unit: String, since: Instant, until: Instant)?
    /// It stays after its end, so that a relapse is known.
    private var verdict: (reason: String, length: Span, until: Instant)?
    /// Since when the unit of the series runs again, and how many short runs it has had in a row.
    private var runs: (since: Instant?, short: Int) = (nil, 0)
    /// Whether that unit is between two failures of a crash loop.
    private var isLooping = false

    /// A run that fails within this time is short. After two of them, a run must last this long to count.
    private static let steadyTime = Span.seconds(10)
    /// A failure that begins later than this after a verdict is not a relapse.
    private static let relapseWindow = Span.seconds(3_600)

    package init(moveAfter: Span) { self.moveAfter = moveAfter }

    /// A service that crashes again and again runs in between.
    private var memory: Span { max(moveAfter, .seconds(60)) }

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
            (gate, restarts, series) = (seen.files.gates[.leader], [:], nil)
        }
        if gate != nil, seen.isCurrent { count(seen, at: now) }
        return verdict.flatMap { now < $0.until ? $0.reason : nil }
    }

    private mutating func count(_ seen: Observation, at now: Instant) {
        var failure = seen.failure
        var isStarting = false
        for unit in seen.set.leader.expected.sorted() where !seen[unit].isDown {
            // The delay before a restart may be too short to be seen.
            if let before = restarts[unit], seen[unit].restarts > before {
                failure = failure ?? .init(unit, is: .failed(state: "restarting", reason: ""))
            }
            restarts[unit] = seen[unit].restarts
            if seen[unit].active == "activating" { isStarting = true }
        }
        countRuns(seen, hasFailed: failure != nil, at: now)
        if let failure {
            let since = series?.since ?? now
            // Each unit is in this state for a moment after the gate has opened.
            let until = failure.isNotStarted ? series?.until ?? now : now + memory
            let unit = failure.unit
            series = (unit, since, until)
            guard moveAfter > .zero, now - since >= moveAfter else { return }
            let reason = "\(unit) kept failing (MoveAfter=); after a repair, restart electd-switch"
            let length = lengthOfVerdict(failingSince: since, at: now)
            verdict = (reason, length, now + length)
        } else if let unit = series?.unit, case .stopped(nil)? = seen.downReason(of: unit, .leader)
        {
            series = nil
        } else if let until = series?.until, until <= now {
            // A moment without a start proves nothing about the units.
            if now - (series?.since ?? now) >= memory { verdict = nil }
            series = nil
        } else if isStarting {
            // This start may still time out.
            let until = now + memory
            series?.until = until
        }
    }

    private mutating func countRuns(_ seen: Observation, hasFailed: Bool, at now: Instant) {
        if series == nil { runs = (nil, 0) }
        let isShort = now - (runs.since ?? now) < Self.steadyTime
        if hasFailed {
            if runs.since != nil { runs = (nil, isShort ? runs.short + 1 : 0) }
        } else if let unit = series?.unit, seen[unit].active == "active" || seen.set[unit].isTask {
            // A task is `activating` for as long as it runs.
            runs.since = runs.since ?? now
        }
        isLooping = runs.short >= 2 && isShort && seen.failure == nil
    }

    private func lengthOfVerdict(failingSince since: Instant, at now: Instant) -> Span {
        let backoff = Backoff.failingUnits(moveAfter: moveAfter)
        guard let verdict, since < verdict.until + Self.relapseWindow else { return backoff.first }
        return now < verdict.until ? verdict.length : backoff.delay(after: verdict.length)
    }
}
