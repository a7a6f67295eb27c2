// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// Decides when failing units make this host unready (`MoveAfter=`).
///
///     fails ── restarts ── fails ── restarts ── fails ────────────────────────────────▶ ready
///       '────────── MoveAfter= ──────────────────'──── unready, ten times as long ────'
///
/// Only a leader can see whether the units work, so the verdict must expire.
package struct UnitFailures {
    private let moveAfter: Span
    private var grant: Grant?
    private var restarts: [String: UInt64] = [:]
    /// The first of the present failures, and when they are forgotten unless another one follows.
    private var series: (since: Instant, until: Instant)?
    private var verdict: (reason: String, until: Instant)?

    package init(moveAfter: Span) { self.moveAfter = moveAfter }

    /// A service that crashes again and again runs in between.
    private var memory: Span { max(moveAfter, .seconds(60)) }

    /// Returns why this host is not ready; nil if it is.
    package mutating func step(_ seen: Observation, at now: Instant) -> String? {
        if seen.files.grants[.leader] != grant {
            (grant, restarts, series) = (seen.files.grants[.leader], [:], nil)
        }
        if moveAfter > .zero, grant != nil, seen.isCurrent { count(seen, at: now) }
        return verdict.flatMap { now < $0.until ? $0.reason : nil }
    }

    private mutating func count(_ seen: Observation, at now: Instant) {
        var failure = seen.failure
        var isStarting = false
        for unit in seen.set.leader.members where !seen[unit].isDown {
            // The pause before a restart may be too short to be seen.
            if let before = restarts[unit], seen[unit].restarts > before {
                failure = failure ?? "\(unit) restarting"
            }
            restarts[unit] = seen[unit].restarts
            if seen[unit].active == "activating" { isStarting = true }
        }
        if let failure {
            let since = series?.since ?? now
            // Each unit is in this state for a moment after the gate has opened.
            let until = failure.hasSuffix(" not-started") ? series?.until ?? now : now + memory
            series = (since, until)
            guard now - since >= moveAfter else { return }
            let unit = failure.prefix { $0 != " " }
            let reason = "\(unit) kept failing (MoveAfter=); after a repair, restart electd-switch"
            verdict = (reason, now + moveAfter * 10)
        } else if let until = series?.until, until <= now {
            (series, verdict) = (nil, nil)
        } else if isStarting {
            // This start may still time out.
            let until = now + memory
            series?.until = until
        }
    }
}
