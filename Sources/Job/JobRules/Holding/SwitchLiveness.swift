// SPDX-License-Identifier: Apache-2.0

// A host with leader units is ready only while electd-switch reports to the daemon,
// which it does once a second:
//
//      last report ──── 4 s ────▶ missing ──── MoveAfter=, if the gate is open ────▶ not ready
//
// systemd keeps started units running without electd-switch, so a leader whose job is up waits
// longer before it becomes unready. Without `MoveAfter=`, it stays ready until a hand-over begins.

package import ElectTypes
import JobTypes

/// The daemon's liveness check of electd-switch: decides whether it can still start and stop units.
package struct SwitchLiveness {
    /// The name under which electd-switch calls SetReady. In these calls, the duration carries
    /// `MoveAfter=`, if that is set, rather than the validity of the report.
    package static let name = ReadySettings.ownPrefix + "companion"

    private var connection: UInt64?
    /// When the last report expires. The first update sets this even without a report, to give
    /// electd-switch time to connect to a daemon that has just started.
    private var validUntil: Instant?
    private var hadJob = false
    /// When the daemon noticed that the report had expired. If the whole host has stalled, this is
    /// later than `validUntil`.
    private var missingSince: Instant?
    /// `MoveAfter=` from the last report. It overrides the daemon's own value, because
    /// electd-switch may have read a newer configuration.
    private(set) var moveAfter: TimeSpan?
    /// The problem that electd-switch has reported, for example that it cannot reach systemd.
    package private(set) var failure: String?
    /// Whether electd-switch has disconnected, and has not reported again since.
    private(set) var hasDisconnected = false
    /// Whether the last report has expired. Unlike `isMissing`, this also applies on a host without
    /// a job, because units may still be running after they were uninstalled.
    private(set) var isSilent = false
    private(set) var deadline = Instant.never

    /// Whether this host has units, and the last report has expired.
    package var isMissing: Bool { missingSince != nil }

    /// Why electd-switch cannot be relied on now; nil if it can.
    var unavailableReason: String? {
        failure ?? (isMissing ? "electd-switch does not report" : nil)
    }

    /// Records a report. The first one on a connection does not extend `validUntil`, because an
    /// electd-switch in a crash loop would otherwise look healthy.
    mutating func record(
        failure: String?,
        moveAfter: TimeSpan?,
        from sender: UInt64,
        at now: Instant
    ) {
        self.moveAfter = moveAfter
        if failure == nil, sender == connection { validUntil = now + JobTimeout.switchReport }
        connection = sender
        self.failure = failure
        hasDisconnected = false
    }

    mutating func close(_ closed: UInt64) {
        if closed == connection {
            connection = nil
            failure = nil
            hasDisconnected = true
        }
    }

    /// Returns why this host is not ready; nil if it is.
    mutating func update(_ facts: JobControl.Facts, staysLeader: Bool, at now: Instant) -> String? {
        // electd-switch does not run on a host without units, so the first unit gives it time to start.
        if facts.files.hasJob, !hadJob { validUntil = nil }
        hadJob = facts.files.hasJob
        let end = validUntil ?? now + JobTimeout.switchReport
        validUntil = end
        isSilent = end <= now
        missingSince = facts.files.hasJob && isSilent ? missingSince ?? now : nil
        deadline = facts.files.hasJob ? missingSince ?? end : .never
        if let missingSince, staysLeader, facts.files.units.isGateOpen {
            let moveAfter = moveAfter ?? facts.moveAfter
            deadline =
                moveAfter == .zero ? .never : missingSince + max(moveAfter, facts.survivableOutage)
        }
        guard deadline <= now else { return failure }
        deadline = .never
        let advice: String =
            "run \(command: "systemctl status electd-switch"), or \(command: "electctl doctor") if it is masked"
        return failure ?? "electd-switch does not report: \(advice)"
    }
}

/// Runs in electd-switch, and decides when systemd has been unresponsive for long enough to report
/// that to the daemon.
package struct SystemdWatch {
    private var silentSince: Instant?

    package init() {}

    package mutating func failure(isSilent: Bool, at now: Instant) -> String? {
        silentSince = isSilent ? silentSince ?? now : nil
        let isLost = now - (silentSince ?? now) >= JobTimeout.systemd
        return isLost ? "electd-switch cannot reach systemd" : nil
    }
}
