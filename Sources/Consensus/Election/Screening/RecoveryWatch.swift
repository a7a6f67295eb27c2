// SPDX-License-Identifier: Apache-2.0

import Paxos

/// Decides whether this host gives way to a voter that was recovered without it (R25, recovery).
///
/// `electctl recover` turns one host, the *survivor*, into a new cluster. If the other hosts
/// return, they must not run the old cluster beside it. They recognize a survivor as one of their
/// voters whose messages name a later cluster. However, if the old cluster still has a leader, the
/// recovery was a mistake, and the old cluster has *outlived* the survivor:
///
///     meets a survivor ── hears a leader, or a member that has outlived it ──▶ continues
///                      └─ hears neither in time ─────────────────────────────▶ halts
///
/// A host that was frozen, by SIGSTOP or with its virtual machine, still remembers a leader and
/// finds old heartbeats in its socket. Neither shows that there is a leader now.
struct RecoveryWatch: Hashable, Sendable {
    /// From this time on, the host has had no leader for so long that an operator may have run
    /// `electctl recover` elsewhere. A process that has just started must assume the same.
    private var longOutageAt = Instant.zero
    /// Until when this host delays its ballot, in case a voter that it has not heard was recovered.
    private(set) var waitUntil = Instant.zero
    /// The survivor that this host has met, while it is undecided whether to halt or to continue.
    private(set) var survivor: NodeID?
    private(set) var metAt = Instant.zero
    private var haltsFrom = Instant.zero
    /// Whether this host neither votes nor becomes a candidate while it decides whether to halt. A
    /// host that recently had a leader keeps doing both, because an ordinary election may be under
    /// way.
    private(set) var abstains = false
    /// The survivors that this host ignores, because its cluster still had a leader after their
    /// recovery.
    private(set) var outlived: [NodeID]
    /// Until when leases are not taken as evidence of a live leader. After this host was frozen,
    /// the heartbeats that it reads may be old.
    private(set) var distrustsUntil = Instant.zero
    /// The highest generation that a voter has named from another cluster; 0 if none has.
    private(set) var otherGeneration: UInt32 = 0
    /// When this process started, if its cluster was created by `electctl recover`.
    private var recoveredClusterStartedAt: Instant?

    init(outlived: [NodeID] = []) { self.outlived = outlived }

    mutating func startedInRecoveredCluster(at now: Instant) { recoveredClusterStartedAt = now }

    /// How long this process has been running in a recovered cluster, as sent in `Hello.timeSinceRecovery`.
    func timeInRecoveredCluster(at now: Instant) -> TimeSpan {
        recoveredClusterStartedAt.map { now - $0 } ?? .zero
    }

    /// When this host gives way to the survivor and halts, unless it hears a leader first.
    var deadline: Instant { survivor == nil ? .never : max(haltsFrom, longOutageAt) }

    func isInLongOutage(at now: Instant) -> Bool { longOutageAt <= now }

    /// The shortest outage after which an operator could plausibly have run `electctl recover`.
    static let quickestRecovery = TimeSpan.milliseconds(10_000)

    /// How long an outage must last before a recovery is plausible. An ordinary election takes
    /// less.
    static func longOutage(lease: TimeSpan) -> TimeSpan { max(lease * 5, quickestRecovery) }

    /// This host has been frozen. It may have missed a whole outage, and a recovery.
    mutating func resumedAfterFreeze(distrustingUntil end: Instant, at now: Instant) {
        longOutageAt = min(longOutageAt, now)
        distrustsUntil = max(distrustsUntil, end)
    }

    mutating func recordLiveLeader(until end: Instant, lease: TimeSpan, at now: Instant) {
        guard distrustsUntil <= now else { return }
        longOutageAt = max(longOutageAt, end + Self.longOutage(lease: lease))
        waitUntil = .zero
        if let survivor { outlive(survivor) }
    }

    /// Starts the wait that gives a possible survivor time to reach this host before an election. A
    /// second is enough for two handshakes with a host that was silent. The wait is also shorter
    /// than a lease, so it usually ends while a restarted voter must wait anyway (R7, hold-off
    /// after a start).
    mutating func metFirstVoter(lease: TimeSpan, at now: Instant) {
        waitUntil = now + min(lease * 3 / 4, .milliseconds(1000))
    }

    mutating func heard(generation: UInt32) { otherGeneration = max(otherGeneration, generation) }

    mutating func recordSurvivor(_ node: NodeID, lease: TimeSpan, at now: Instant) {
        guard survivor == nil, !outlived.contains(node) else { return }
        survivor = node
        metAt = now
        abstains = isInLongOutage(at: now)
        haltsFrom = max(now, distrustsUntil) + max(lease * 2, .milliseconds(1000))
    }

    mutating func outlive(_ node: NodeID) {
        if !outlived.contains(node) { outlived.append(node) }
        if survivor == node {
            survivor = nil
            abstains = false
            distrustsUntil = .zero
        }
    }
}
