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
    private var waitUntil = Instant.zero
    /// The survivor that this host has met, while it is undecided whether to halt or to continue.
    private var survivor: NodeID?
    private var metAt = Instant.zero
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
    private var distrustsUntil = Instant.zero
    /// The highest generation that a voter has named from another cluster; 0 if none has.
    private(set) var otherGeneration: UInt32 = 0
    /// When this process started, if its cluster was created by `electctl recover`.
    private var recoveredClusterStartedAt: Instant?

    init() { outlived = [] }

    /// - Parameter isRecovered: Whether this host's cluster was created by `electctl recover`.
    init(outlived: [NodeID], isRecovered: Bool, at now: Instant) {
        self.outlived = outlived
        recoveredClusterStartedAt = isRecovered ? now : nil
    }

    /// How long this process has been running in a recovered cluster, as sent in `Hello.timeSinceRecovery`.
    func timeInRecoveredCluster(at now: Instant) -> TimeSpan {
        recoveredClusterStartedAt.map { now - $0 } ?? .zero
    }

    // Outages.

    /// The shortest outage after which an operator could plausibly have run `electctl recover`.
    private static let quickestRecovery = TimeSpan.milliseconds(10_000)

    /// How long an outage must last before a recovery is plausible. An ordinary election takes
    /// less.
    static func longOutage(lease: TimeSpan) -> TimeSpan { max(lease * 5, quickestRecovery) }

    func isInLongOutage(at now: Instant) -> Bool { longOutageAt <= now }

    mutating func recordLiveLeader(until end: Instant, lease: TimeSpan, at now: Instant) {
        guard distrustsUntil <= now else { return }
        longOutageAt = max(longOutageAt, end + Self.longOutage(lease: lease))
        waitUntil = .zero
        if let survivor { outlive(survivor) }
    }

    // Giving a survivor time to reach this host.

    /// Starts the wait that gives a possible survivor time to reach this host before an election. A
    /// second is enough for two handshakes with a host that was silent. The wait is also shorter
    /// than a lease, so it usually ends while a restarted voter must wait anyway (R7, hold-off
    /// after a start).
    mutating func metFirstVoter(lease: TimeSpan, at now: Instant) {
        waitUntil = now + min(lease * 3 / 4, .milliseconds(1000))
    }

    /// The earliest time for a ballot, given that a silent voter may be a survivor. There is no
    /// wait if all voters are heard, except after a freeze, when their messages may be old.
    func earliestBallot(at now: Instant, hearsAllVoters: () -> Bool) -> Instant {
        if distrustsUntil > now { return distrustsUntil }
        return waitUntil > now && !hearsAllVoters() ? waitUntil : .zero
    }

    // Meeting a survivor.

    /// Records that a voter has named another cluster, and returns whether this host must give up
    /// its ballots and its lease because of that.
    ///
    /// - Parameters:
    ///   - state: The state of this host's own cluster.
    ///   - lastSeen: When the voter last belonged to this cluster; nil if that says nothing about
    ///     this host's clock.
    mutating func heardInOtherCluster(
        _ body: Message.Body,
        from voter: NodeID,
        lastSeen: Instant?,
        state: ClusterState,
        at now: Instant
    ) -> Bool {
        let lease = state.settings.lease
        let isNew = survivor == nil && !outlived.contains(voter)
        // A recovered cluster gives way only to a later generation, because a voter restored from
        // an old disk image also names another cluster. A cluster that was never recovered has no
        // predecessor, so it skips this check, and thus also recognizes releases that send no
        // generation.
        if case .hello(let hello) = body {
            if state.isRecovered, hello.generation <= state.generation { return false }
            otherGeneration = max(otherGeneration, hello.generation)
            if isNew, let lastSeen { checkClock(by: hello, since: lastSeen, lease: lease, at: now) }
        } else if state.isRecovered || !isInLongOutage(at: now) {
            // Wait for a Hello, because only that tells the node's generation and how long ago it
            // started in the recovered cluster.
            return false
        }
        if isNew {
            survivor = voter
            metAt = now
            abstains = isInLongOutage(at: now)
            haltsFrom = max(now, distrustsUntil) + max(lease * 2, .milliseconds(1000))
        }
        return abstains
    }

    /// Records that the node has sent a message as part of this cluster. If this host took it for a
    /// survivor after a freeze, then only a copy of its disk was recovered, and this host may
    /// continue. The first lease after meeting the survivor does not count, because messages from
    /// before the freeze may still be queued.
    mutating func heardInOwnCluster(_ node: NodeID, lease: TimeSpan, at now: Instant) {
        if survivor == node, now < distrustsUntil, now - metAt > lease { outlive(node) }
    }

    mutating func outlive(_ node: NodeID) {
        if !outlived.contains(node) { outlived.append(node) }
        if survivor == node {
            survivor = nil
            abstains = false
            distrustsUntil = .zero
        }
    }

    /// When this host gives way to the survivor and halts, unless it hears a leader first.
    var deadline: Instant { survivor == nil ? .never : max(haltsFrom, longOutageAt) }

    /// The survivor to which this host must give way now.
    func prevailingSurvivor(at now: Instant) -> NodeID? { deadline <= now ? survivor : nil }

    // Noticing that this host was frozen. It may have missed a whole outage, and a recovery.

    /// Detects that the process was frozen while its clock kept running, from a step that comes
    /// long after it was due. For the next 2.5 s, heartbeats are no evidence of a live leader.
    /// That is enough to drain old messages from the socket and to find a survivor, which takes a
    /// second to suspect the old session, and then a handshake.
    mutating func steppedLate(due: Instant, at now: Instant) {
        // While heartbeats are still distrusted, even a short stall restarts the wait, because old
        // messages may remain in the socket.
        let limit = due < distrustsUntil ? .milliseconds(1000) : Self.quickestRecovery
        if now - due >= limit { resumedAfterFreeze(distrustingFor: .milliseconds(2500), at: now) }
    }

    /// Detects a freeze during which this host's clock stood still, as in a paused virtual machine.
    /// The sign is that the survivor has run in its new cluster for longer than this host thinks it
    /// has been away. The comparison allows 25% for clock rates, and one lease for delayed
    /// messages. Heartbeats are then distrusted for long enough that the other frozen hosts meet
    /// the survivor too.
    private mutating func checkClock(
        by hello: Hello,
        since lastSeen: Instant,
        lease: TimeSpan,
        at now: Instant
    ) {
        guard !isInLongOutage(at: now), hello.timeSinceRecovery > (now - lastSeen) * 5 / 4 + lease
        else { return }
        resumedAfterFreeze(distrustingFor: Self.longOutage(lease: lease), at: now)
    }

    private mutating func resumedAfterFreeze(distrustingFor span: TimeSpan, at now: Instant) {
        longOutageAt = min(longOutageAt, now)
        distrustsUntil = max(distrustsUntil, now + span)
    }
}
