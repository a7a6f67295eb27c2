// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// Decides whether this host could start the job now. If it could not, it is not ready, so that
/// leadership goes to another host.
package struct StartObstacles {
    /// The units that precede the job, and have been starting ever since electd-switch began.
    /// Later starts do not count, or each run of a periodic unit would make the host unready.
    private var booting: [String]?
    private var blockedSince: Instant?
    /// When the units had ended in a shutdown.
    private var stoppedAt: Instant?
    private var obstacle: String?

    package init() {}

    /// Returns why this host is not ready; nil if it is.
    package mutating func step(_ seen: Observation, at now: Instant) -> String? {
        guard seen.isCurrent else { return obstacle }
        // If the job has begun already, it may have queued those starts itself.
        let candidates = booting ?? (seen.files.listed == nil ? seen.set.predecessors : [])
        booting = candidates.filter { seen[$0].job == "start" }
        let leftover = Self.leftover(seen)
        blockedSince = leftover == nil ? nil : blockedSince ?? now

        if seen.isShuttingDown {
            // A leader first stops its units. `HoldLimit=` would cut that short in a hand-over.
            if seen.files.listed == nil { stoppedAt = stoppedAt ?? now }
            let wait = seen.lease == nil ? .zero : JobTimeout.daemonStop
            obstacle =
                stoppedAt.map { $0 + wait <= now } == true ? "this host is shutting down" : nil
        } else if let leftover, now - (blockedSince ?? now) >= JobTimeout.killedUnits {
            obstacle = "\(leftover) cannot be ended, so the job cannot start here"
        } else {
            obstacle = booting?.first.map { "the boot has not finished: the job waits for \($0)" }
        }
        return obstacle
    }

    /// A unit of an earlier role that keeps the gate closed. The job starts despite a busy mount.
    private static func leftover(_ seen: Observation) -> String? {
        guard seen.files.gates[.leader] == nil else { return nil }
        var units = seen.lease == nil ? [] : seen.all(.follower).dropFirst()
        if seen.files.listed != nil, seen.lease == nil || seen.hasNewEpoch {
            units += seen.all(.leader).dropFirst()
        }
        return units.first { !$0.isMount && seen[$0].runs }
    }
}

extension UnitSet {
    /// The other units for whose queued starts the job would wait. electd's own may wait for a leader.
    package var predecessors: [String] {
        let expected = leader.expected.sorted()
        let started = search(from: expected) { self[$0].needs.filter(self[$0].after.contains) }
        return Set((expected + started.units).flatMap { self[$0].after })
            .subtracting(leader.units).filter { !$0.hasPrefix("electd") }.sorted()
    }
}
