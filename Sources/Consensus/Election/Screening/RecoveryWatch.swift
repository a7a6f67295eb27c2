// SPDX-License-Identifier: Apache-2.0

public import Paxos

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

extension Replica {
    /// The voters that ran `electctl recover` although this host's cluster still had a leader.
    /// This host ignores them.
    ///
    /// The daemon must save them for `Recovered.outlived`. Otherwise, if all hosts
    /// restarted together, they would meet such a voter before they have a leader, and halt.
    public var outlived: [NodeID] { recovery.outlived }

    /// The generation of the recovered cluster to which this host has given way. If that cluster is
    /// lost too, a recovery of this host must begin above it.
    public var survivorsGeneration: UInt32 { recovery.otherGeneration }

    mutating func heardOtherCluster(_ body: Message.Body, from node: NodeID, at now: Instant) {
        let shouldReport = withPeer(node) { $0.liveness.heardFromOtherCluster(at: now) }
        if shouldReport { emit(.otherCluster(node)) }
        guard isMember(me), electorate.contains(node), let state = learner.decided?.state else {
            return
        }
        // A recovered cluster gives way only to a later generation, because a voter restored from
        // an old disk image also names another cluster. A cluster that was never recovered has no
        // predecessor, so it skips this check, and thus also recognizes releases that send no
        // generation.
        if case .hello(let hello) = body {
            if state.isRecovered, hello.generation <= state.generation { return }
            recovery.heard(generation: hello.generation)
            checkOwnClock(by: hello, of: node, at: now)
        } else if state.isRecovered || !recovery.isInLongOutage(at: now) {
            // Wait for a Hello, because only that tells the node's generation and how long ago it
            // started in the recovered cluster.
            return
        }
        recovery.recordSurvivor(node, lease: settings.lease, at: now)
        guard recovery.abstains else { return }
        if leaseEnd(at: now) != nil { publishing.setCeaseReason(.released) }
        core.abandonLeadership()
        abandonBallots()
    }

    /// Detects that the process was frozen while its clock kept running, from a step that comes
    /// long after its deadline. For the next 2.5 s, heartbeats are no evidence of a live leader.
    /// That is enough to drain old messages from the socket and to find a survivor, which takes a
    /// second to suspect the old session, and then a handshake.
    mutating func checkForFreeze(at now: Instant) {
        guard let deadline, deadline < now else { return }
        // While heartbeats are still distrusted, even a short stall restarts the wait, because old
        // messages may remain in the socket.
        let isInDoubt = deadline < recovery.distrustsUntil
        let limit = isInDoubt ? .milliseconds(1000) : RecoveryWatch.quickestRecovery
        guard now - deadline >= limit, electorate.count > 1 else { return }
        recovery.resumedAfterFreeze(distrustingUntil: now + .milliseconds(2500), at: now)
    }

    /// Detects a freeze during which this host's clock stood still, as in a paused virtual machine.
    /// The sign is that the survivor has run in its new cluster for longer than this host thinks it
    /// has been away. The comparison allows 25% for clock rates, and one lease for delayed
    /// messages. Heartbeats are then distrusted for long enough that the other frozen hosts meet
    /// the survivor too.
    private mutating func checkOwnClock(by hello: Hello, of node: NodeID, at now: Instant) {
        guard recovery.survivor == nil, !recovery.outlived.contains(node),
            !recovery.isInLongOutage(at: now), let seen = peer(node)?.seenInClusterAt,
            hello.timeSinceRecovery > (now - seen) * 5 / 4 + settings.lease
        else { return }
        // If the node sends from an unknown address, assume that a clone of its disk was recovered
        // on another host, as in a drill. That is no sign that this host was frozen.
        if let decided = learner.decided, newAddress(of: node, by: decided) != nil { return }
        recovery.resumedAfterFreeze(
            distrustingUntil: now + RecoveryWatch.longOutage(lease: settings.lease),
            at: now
        )
    }

    /// Records that the node has sent a message as part of this cluster. If this host took it for a
    /// survivor after a freeze, then only a copy of its disk was recovered, and this host may
    /// continue. The first lease after meeting the survivor does not count, because messages from
    /// before the freeze may still be queued.
    mutating func heardInOwnCluster(_ node: NodeID, at now: Instant) {
        withPeer(node) { $0.seenInCluster(at: now) }
        if recovery.survivor == node, now < recovery.distrustsUntil,
            now - recovery.metAt > settings.lease
        {
            recovery.outlive(node)
        }
    }

    /// Delays the election when this host hears its first voter after a long time without a leader.
    /// Otherwise hosts that return together could elect a leader before a survivor reaches them.
    /// The delay does not count from the start of the process, because the network may come up much
    /// later.
    mutating func waitForSurvivorIfFirstVoter(of node: NodeID, at now: Instant) {
        guard recovery.isInLongOutage(at: now), let voters = learner.decided?.quorum.voters,
            voters.contains(node)
        else { return }
        let long = RecoveryWatch.longOutage(lease: settings.lease)
        if voters.contains(where: { $0 != me && isHeard($0, within: long, at: now) }) { return }
        recovery.metFirstVoter(lease: settings.lease, at: now)
    }

    /// The earliest time for a ballot, given that a silent voter may be a survivor. There is no
    /// wait if all voters are heard, except after a freeze, when their messages may be old.
    var silentVotersDue: Instant {
        if recovery.distrustsUntil > lastStep { return recovery.distrustsUntil }
        let isWaiting =
            recovery.waitUntil > lastStep && !electorate.allSatisfy { isHeard($0, at: lastStep) }
        return isWaiting ? recovery.waitUntil : .zero
    }
}
