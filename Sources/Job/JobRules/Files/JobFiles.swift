// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
package import JobTypes

/// What the guard tells the daemon while it stops the leader units in place of electd-switch. Each
/// verdict includes a promise to kill processes later, which a dead or suspended guard cannot keep.
/// The guard therefore rewrites the file five times a second, and the daemon ignores a stale one.
package enum GuardVerdict: Sendable {
    /// systemd has stopped the units. The guard will kill any leftover processes before the lease
    /// expires.
    case ended
    /// The units may still be running, but SIGKILL is enough to end them before the lease expires.
    case killable

    package var file: SwitchFile { self == .ended ? .ended : .killable }
}

/// What the daemon knows from the files of electd-switch and the guard. Only root can write them,
/// and they stay when those processes die.
package struct JobFiles {
    package enum Units: Equatable {
        /// The file `units` does not exist, so a hand-over has no units to wait for.
        case none
        /// The file `units` lists these units, and their gate is open, so systemd may start them.
        case running([UnitName])
        /// The gate is closed or not open yet, but the listed units may be running. Once they have
        /// all stopped, `undemoted` names those whose stop command has failed to undo a promotion.
        /// `verdict` is nil unless the guard has written one recently.
        case stopping([UnitName], undemoted: [UnitName] = [], verdict: GuardVerdict? = nil)

        var isGateOpen: Bool { if case .running = self { true } else { false } }
    }

    /// Whether leader units are installed on this host. If so, the host needs electd-switch.
    package var hasJob = false
    package var units = Units.none
    package var report = UnitReport([])
    private var ages = (ended: FileAge(), killable: FileAge())

    package init() {}

    /// Updates `units` from a new reading of the files. Nil means that a file does not exist.
    ///
    /// - Parameters:
    ///   - version: Returns a number that changes whenever the verdict's file is rewritten.
    ///   - now: A time taken before any of the files was read.
    package mutating func updateUnits(
        listed: [UnitName]?,
        isGateOpen: @autoclosure () -> Bool,
        undemoted: @autoclosure () -> [UnitName]?,
        version: (GuardVerdict) -> Int?,
        at now: Instant
    ) {
        guard let listed else { return units = .none }
        let hasEnded = ages.ended.isRecent(version: version(.ended), at: now)
        let isKillable = ages.killable.isRecent(version: version(.killable), at: now)
        guard !isGateOpen() else { return units = .running(listed) }
        let verdict: GuardVerdict? = hasEnded ? .ended : isKillable ? .killable : nil
        // An empty or unreadable file still means that a demotion has failed. The unit is unknown
        // then, so blame the target.
        let failed = undemoted().map { $0.isEmpty ? [Side.leader.target] : $0 }
        units = .stopping(listed, undemoted: failed ?? [], verdict: verdict)
    }

    /// Stores the report, and decides whether leader units are installed (`hasJob`).
    ///
    /// While electd-switch is connected, they are installed if its report names a target. Without a
    /// connection the report may be stale, so the result of electd's systemd generator is used
    /// instead, unless the report names a target and units are still listed.
    ///
    /// - Parameter generatorFoundJob: Whether the generator has found leader units. Nil for a
    ///   daemon with a non-default runtime directory, which the generator does not serve.
    package mutating func recordReport(
        _ report: UnitReport,
        isSwitchConnected: Bool,
        generatorFoundJob: @autoclosure () -> Bool?
    ) {
        self.report = report
        let namesTarget: Bool = report.target != nil
        let mayBeStale: Bool = !isSwitchConnected && (!namesTarget || units == .none)
        hasJob = (mayBeStale ? generatorFoundJob() : nil) ?? namesTarget
    }
}

/// Tells whether a file was written recently, by the boot clock. The modification time cannot show
/// this, because the wall clock can be set back. However, a file that has changed must have been
/// written after the previous reading, which gives an upper bound for its age.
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
