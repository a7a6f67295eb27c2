// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
package import JobTypes

/// Decides whether this host could start the job now. If it could not, it is not ready, so that
/// leadership goes to another host.
package struct StartObstacles {
    /// The units that the job is ordered after, and that have been starting ever since
    /// electd-switch started, which means that the host is still booting. Later starts do not
    /// count, or each run of a periodic unit would make the host unready.
    private var booting: [UnitName]?
    private var blockedSince: Instant?
    /// During a shutdown of the host, when the leader units were first seen to have stopped.
    private var stoppedAt: Instant?
    private var obstacle: String?

    package init() {}

    /// Returns why this host is not ready; nil if it is.
    package mutating func step(_ seen: Observation, at now: Instant) -> String? {
        guard seen.isCurrent else { return obstacle }
        // If the job has already been started, the pending starts may be its own dependencies
        // rather than part of the boot.
        let candidates = booting ?? (seen.files.listed == nil ? seen.set.predecessors : [])
        booting = candidates.filter { seen[$0].queuedJob == .start }
        let leftover = Self.leftover(seen)
        blockedSince = leftover == nil ? nil : blockedSince ?? now

        if seen.isShuttingDown {
            // Stay ready until the units have stopped. Becoming unready would begin a hand-over, in
            // which `HoldLimit=` could cut their stop short.
            if seen.files.listed == nil { stoppedAt = stoppedAt ?? now }
            let wait = seen.lease == nil ? .zero : JobTimeout.daemonStop
            let hasWaited = stoppedAt.map { $0 + wait <= now } ?? false
            obstacle = hasWaited ? UnreadyReason.shutdown.text : nil
        } else if let leftover, now - (blockedSince ?? now) >= JobTimeout.killedUnits {
            obstacle = "\(leftover) cannot be ended, so the job cannot start here"
        } else {
            obstacle = booting?.first.map { "the boot has not finished: the job waits for \($0)" }
        }
        return obstacle
    }

    /// A unit that is still running from this host's time as a follower, or from an earlier
    /// leadership, and so keeps the gate closed. Mounts are ignored, because a busy mount does not
    /// prevent the job from starting.
    private static func leftover(_ seen: Observation) -> UnitName? {
        guard seen.files.gates[.leader] == nil else { return nil }
        var units = seen.lease == nil ? [] : seen.all(.follower).dropFirst()
        if seen.files.listed != nil, seen.lease == nil || seen.hasNewEpoch {
            units += seen.all(.leader).dropFirst()
        }
        return units.first { !$0.isMount && seen[$0].runs }
    }
}

extension UnitSet {
    /// The units outside the job that it is ordered after, so that their pending starts would delay
    /// it. electd's own units are left out, because they may themselves be waiting for a leader.
    package var predecessors: [UnitName] {
        let expected = leader.expected.sorted()
        let started = search(from: expected) { self[$0].needs.filter(self[$0].after.contains) }
        return Set((expected + started.units).flatMap { self[$0].after })
            .subtracting(leader.units).filter { !$0.text.hasPrefix("electd") }.sorted()
    }
}
