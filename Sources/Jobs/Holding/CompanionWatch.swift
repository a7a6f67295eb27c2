// SPDX-License-Identifier: Apache-2.0

// A host with units is ready only while its companion says so, once a second:
//
//      last report ──── 4 s ────▶ missing ──── MoveAfter=, if the gate is open ────▶ not ready
//
// systemd keeps started units running without a companion, so their leader is in no hurry.

package import ElectTypes

/// Decides from the reports of the companion whether it can start and stop units.
package struct CompanionWatch {
    /// The name of the report in SetReady. Its time is `MoveAfter=`, if that is set.
    package static let name = ReadySettings.ownPrefix + "companion"

    private var connection: UInt64?
    /// Nil before the first update. The companion then has the usual time to find a new daemon.
    private var validUntil: Instant?
    /// When the daemon noticed it, which is later than `validUntil` after a stall of the host.
    private var missingSince: Instant?
    /// From the last report, because the companion may have read a newer file than the daemon.
    private var moveAfter: Span?
    /// Why a companion that still reports cannot work.
    package private(set) var failure: String?
    /// Whether its connection has ended, and no other companion has reported since.
    private(set) var hasLeft = false
    /// Whether the last report has expired. Units may still run although the job was removed.
    private(set) var isSilent = false
    private(set) var deadline = Instant.never

    /// Whether this host has units, and the last report has expired.
    package var isMissing: Bool { missingSince != nil }

    /// Why electd-switch cannot be relied on now; nil if it can.
    var trouble: String? { failure ?? (isMissing ? "electd-switch does not report" : nil) }

    /// The first report on a connection proves nothing, because a companion may crash at each start.
    mutating func take(failure: String?, moveAfter: Span?, from sender: UInt64, at now: Instant) {
        self.moveAfter = moveAfter
        if failure == nil, sender == connection { validUntil = now + JobTimeout.companionReport }
        (connection, self.failure, hasLeft) = (sender, failure, false)
    }

    mutating func close(_ closed: UInt64) {
        if closed == connection { (connection, failure, hasLeft) = (nil, nil, true) }
    }

    /// Returns why this host is not ready; nil if it is.
    mutating func update(_ facts: JobControl.Facts, staysLeader: Bool, at now: Instant) -> String? {
        let end = validUntil ?? now + JobTimeout.companionReport
        (validUntil, isSilent) = (end, end <= now)
        missingSince = facts.files.hasJob && isSilent ? missingSince ?? now : nil
        deadline = facts.files.hasJob ? missingSince ?? end : .never
        if let missingSince, staysLeader, facts.files.units.isGateOpen {
            let moveAfter = moveAfter ?? facts.moveAfter
            deadline =
                moveAfter == .zero ? .never : missingSince + max(moveAfter, facts.survivableOutage)
        }
        guard deadline <= now else { return failure }
        deadline = .never
        return failure ?? "electd-switch does not report: run 'systemctl status electd-switch'"
    }
}

/// The companion's half: decides when its report says that systemd hangs.
package struct SystemdWatch {
    private var silentSince: Instant?

    package init() {}

    package mutating func failure(isSilent: Bool, at now: Instant) -> String? {
        silentSince = isSilent ? silentSince ?? now : nil
        let isLost = now - (silentSince ?? now) >= JobTimeout.systemd
        return isLost ? "electd-switch cannot reach systemd" : nil
    }
}
