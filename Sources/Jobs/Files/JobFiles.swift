// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// What the guard promises while it stops the units in place of electd-switch. It writes the file
/// again five times a second, because the promise is worth nothing once the guard is dead or stopped.
package enum GuardVerdict: Sendable {
    /// systemd has stopped the units. The guard kills what they have left when the lease ends.
    case ended
    /// The units still run, but killing them when the lease ends is enough.
    case killable

    package var file: SwitchFile { self == .ended ? .ended : .killable }
}

/// What the daemon knows from the files of electd-switch and the guard. Only root can write them,
/// and they stay when those processes die.
package struct JobFiles {
    package enum Units: Equatable {
        case none
        /// These units are listed, and their gate is open.
        case running([String])
        /// The gate is closed or not open yet, and these units may run. When all have ended, `undemoted`
        /// names those whose stop command has failed to undo a promotion. A verdict that is too old is left out.
        case stopping([String], undemoted: [String] = [], verdict: GuardVerdict? = nil)

        var isGateOpen: Bool { if case .running = self { true } else { false } }
    }

    /// Whether the leader's target has units on this host, which then needs electd-switch.
    package var hasJob = false
    package var units = Units.none
    package var report = UnitReport([])
    private var ages = (ended: FileAge(), killable: FileAge())

    package init() {}

    /// - Parameters:
    ///   - version: A number that changes with each write of a verdict; nil without that file.
    ///   - now: The time before any of the files was read.
    package mutating func noteUnits(
        listed: [String]?,
        isGateOpen: @autoclosure () -> Bool,
        undemoted: @autoclosure () -> [String]?,
        version: (GuardVerdict) -> Int?,
        at now: Instant
    ) {
        guard let listed else { return units = .none }
        let hasEnded = ages.ended.isRecent(version: version(.ended), at: now)
        let isKillable = ages.killable.isRecent(version: version(.killable), at: now)
        guard !isGateOpen() else { return units = .running(listed) }
        let verdict: GuardVerdict? = hasEnded ? .ended : isKillable ? .killable : nil
        // The file counts even if its names cannot be read.
        let failed = undemoted().map { $0.isEmpty ? [Side.leader.target] : $0 }
        units = .stopping(listed, undemoted: failed ?? [], verdict: verdict)
    }

    /// Decides whether the job is installed. A connected electd-switch knows best; one of release 0.2.0
    /// names no target, so no reports are expected of it. Without a connection the report may be old,
    /// so the generator decides, unless the report is about another target or units still run.
    ///
    /// - Parameter generatorFoundJob: Nil for a second daemon, which the generator does not serve.
    package mutating func noteReport(
        _ report: UnitReport,
        isCompanionConnected: Bool,
        generatorFoundJob: @autoclosure () -> Bool?
    ) {
        self.report = report
        let target = report.target?.unit
        let mayBeOld = target == nil || (target == Side.leader.target && units == .none)
        hasJob = (mayBeOld && !isCompanionConnected ? generatorFoundJob() : nil) ?? (target != nil)
    }
}

/// Bounds the age of a file on the boot clock. The file's own time is of no use for that, because the
/// wall clock can be set back. However, a file that has changed was written after the previous reading.
private struct FileAge {
    private var last: (version: Int?, readAt: Instant)?
    private var writtenAfter: Instant?

    mutating func isRecent(version: Int?, at now: Instant) -> Bool {
        if version != last?.version { writtenAfter = last?.readAt }
        last = (version, now)
        guard version != nil, let writtenAfter else { return false }
        return now - writtenAfter <= JobTimeout.guardVerdict
    }
}
