// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobRules
import JobTypes
import Paxos

/// The files in /run through which the daemon, electd-switch and the guard talk to each other.
final class RunDirectory {
    // The times on the lease page, beside what `Page` holds.
    var pageWrittenAt = Instant.zero
    var leaseRenewedAt = Instant.zero
    /// The latest time until which a holder was promised the lease; nil until a daemon has created
    /// the page.
    var promisedUntil: Instant?
    /// When a lease on a page from before this boot has certainly ended.
    var lostPageEndsBy = Instant.zero

    // The daemon's other files.
    var addressNote = AddressNote()
    var holderCount = 0
    var timerRuns: [Inventory.Item] = []
    var finishedPrograms: [String] = []
    var block: JobBlock?
    var stopRequest: StopRequest?

    // The files of electd-switch.
    var switchState = SwitchState()
    var unitReport = UnitReport([])

    /// The guard writes one file for each verdict, and the files stay when it dies. The number changes
    /// with each write, so that the daemon can tell a new file from an old one.
    var verdicts: [GuardVerdict: Int] = [:]

    /// Until this moment the file system is full, so that a write fails if it needs space.
    var fullUntil = Moment.zero

    /// Whether systemd may start the leader's units.
    var isLeaderGateOpen: Bool { switchState.gates[.leader] != nil }
}
