// SPDX-License-Identifier: Apache-2.0

public import Paxos

/// Decides whether this host gives way to a voter that was recovered without it (R25, recovery).
///
/// Only `electctl recover` begins a later cluster. A voter of the newest decree that names such a
/// cluster counts as a *survivor*. The recovery was a mistake if the old cluster still has a leader:
///
///     meets a survivor ── hears a leader, or a member that has outlived it ──▶ continues
///                      └─ hears neither in time ─────────────────────────────▶ halts
///
/// A host that was frozen, by SIGSTOP or with its virtual machine, still remembers a leader and finds
/// old heartbeats in its socket. Neither shows that there is a leader now.
struct RecoveryWatch: Hashable, Sendable {
    /// From then on this host counts as long without a leader. A run begins so.
    private var adriftAt = Instant.zero
    /// Until then this host waits for silent voters before it takes a ballot.
    private(set) var waitUntil = Instant.zero
    /// The survivor that it has met, until the outcome is known.
    private(set) var survivor: NodeID?
    private(set) var metAt = Instant.zero
    private var haltsFrom = Instant.zero
    /// Whether it neither votes nor stands meanwhile. A host that had a leader lately does both,
    /// because an election may be under way.
    private(set) var abstains = false
    /// The survivors beside which this cluster has had a leader.
    private(set) var outlived: [NodeID]
    /// Until then no lease counts as a sign of a live leader, because this host was frozen.
    private(set) var doubtsUntil = Instant.zero
    /// When this run began, if it began in a recovered cluster.
    private var apartSince: Instant?

    init(outlived: [NodeID] = []) { self.outlived = outlived }

    mutating func startedInRecoveredCluster(at now: Instant) { apartSince = now }

    /// For `Hello.apart`.
    func timeApart(at now: Instant) -> Span { apartSince.map { now - $0 } ?? .zero }

    /// When this host halts.
    var deadline: Instant { survivor == nil ? .never : max(haltsFrom, adriftAt) }

    func isAdrift(at now: Instant) -> Bool { adriftAt <= now }

    /// An operator needs longer than this to decide on a recovery, whatever the lease is.
    static let quickestRecovery = Span.milliseconds(10_000)

    /// Longer than an election.
    static func longTime(lease: Span) -> Span { max(lease * 5, quickestRecovery) }

    /// This host has been frozen. It may have missed a whole outage, and a recovery.
    mutating func thawed(doubtingUntil end: Instant, at now: Instant) {
        (adriftAt, doubtsUntil) = (min(adriftAt, now), max(doubtsUntil, end))
    }

    mutating func led(until end: Instant, lease: Span, at now: Instant) {
        guard doubtsUntil <= now else { return }
        (adriftAt, waitUntil) = (max(adriftAt, end + Self.longTime(lease: lease)), .zero)
        if let survivor { outlive(survivor) }
    }

    /// A second is enough for two handshakes with a host that was silent. Less than a lease usually
    /// ends within the hold-off after a start (R7).
    mutating func metFirstVoter(lease: Span, at now: Instant) {
        waitUntil = now + min(lease * 3 / 4, .milliseconds(1000))
    }

    mutating func met(_ node: NodeID, lease: Span, at now: Instant) {
        guard survivor == nil, !outlived.contains(node) else { return }
        (survivor, metAt, abstains) = (node, now, isAdrift(at: now))
        haltsFrom = max(now, doubtsUntil) + max(lease * 2, .milliseconds(1000))
    }

    mutating func outlive(_ node: NodeID) {
        if !outlived.contains(node) { outlived.append(node) }
        if survivor == node { (survivor, abstains, doubtsUntil) = (nil, false, .zero) }
    }

    mutating func forgetIncidentals() { (adriftAt, waitUntil) = (.never, .zero) }
}

extension Replica {
    /// The survivors beside which this cluster has had a leader. The next run must get them as
    /// `Recovered.outlived`: hosts that all restart cannot otherwise be told from hosts that return.
    public var outlived: [NodeID] { recovery.outlived }

    mutating func heardOtherCluster(_ body: Message.Body, from node: NodeID, at now: Instant) {
        let isNews = withPeer(node) { $0.namedOtherCluster(at: now) }
        if isNews { tell(.otherCluster(node)) }
        guard isMember(me), electorate.contains(node), let state = learner.decided?.state else {
            return
        }
        // An old image of a survivor's disk is in an earlier cluster. A founded cluster has no
        // earlier one, so there a survivor of any release counts.
        if case .hello(let hello) = body {
            if state.isRecovered, hello.generation <= state.generation { return }
            checkOwnClock(by: hello, of: node, at: now)
        } else if state.isRecovered || !recovery.isAdrift(at: now) {
            // Only a Hello can show that the leader which this host remembers is from long ago.
            return
        }
        recovery.met(node, lease: settings.lease, at: now)
        guard recovery.abstains else { return }
        if leaseEnd(at: now) != nil { publishing.mayCease(.released) }
        leader.disinherit()
        abandonBallots()
    }

    /// A step that comes long after its deadline shows that the process was frozen while its clock ran.
    /// The doubt lasts until the socket is empty and a survivor has been found: it takes a second to
    /// suspect an old session, and then a handshake.
    mutating func checkForFreeze(at now: Instant) {
        guard let deadline, deadline < now else { return }
        // A host that stalls again during the doubt may not have emptied its socket.
        let isInDoubt = deadline < recovery.doubtsUntil
        let limit = isInDoubt ? .milliseconds(1000) : RecoveryWatch.quickestRecovery
        guard now - deadline >= limit, electorate.count > 1 else { return }
        recovery.thawed(doubtingUntil: now + .milliseconds(2500), at: now)
    }

    /// Notices a freeze in which this host's clock stood still: the survivor has been in its new cluster
    /// for longer than this host has missed it. The quarter allows for clock rates, and the lease for
    /// late messages. The doubt is long, so that the other frozen hosts meet the survivor meanwhile.
    private mutating func checkOwnClock(by hello: Hello, of node: NodeID, at now: Instant) {
        guard recovery.survivor == nil, !recovery.outlived.contains(node),
            !recovery.isAdrift(at: now), let seen = peer(node)?.seenInClusterAt,
            hello.apart > (now - seen) * 5 / 4 + settings.lease
        else { return }
        // A recovered copy of a disk, as from a drill, has also run apart, but on another host.
        if let decided = learner.decided, newAddress(of: node, by: decided) != nil { return }
        recovery.thawed(doubtingUntil: now + RecoveryWatch.longTime(lease: settings.lease), at: now)
    }

    /// A survivor that still speaks in this cluster was not recovered, but a copy of its disk was.
    /// Messages that waited during a freeze have all been read a lease after the meeting.
    mutating func heardInOwnCluster(_ node: NodeID, at now: Instant) {
        withPeer(node) { $0.seenInCluster(at: now) }
        if recovery.survivor == node, now < recovery.doubtsUntil,
            now - recovery.metAt > settings.lease
        {
            recovery.outlive(node)
        }
    }

    /// Hosts that return together could elect a leader before a survivor reaches them. The wait
    /// begins with the first voter, because the network may come up long after the start.
    mutating func noteReturn(of node: NodeID, at now: Instant) {
        guard recovery.isAdrift(at: now), let voters = learner.decided?.quorum.voters,
            voters.contains(node)
        else { return }
        let long = RecoveryWatch.longTime(lease: settings.lease)
        if voters.contains(where: { $0 != me && isHeard($0, within: long, at: now) }) { return }
        recovery.metFirstVoter(lease: settings.lease, at: now)
    }

    /// No ballot is taken before this time, unless all voters are heard: then none is a survivor.
    /// After a freeze that exception does not apply, because what was heard may be old.
    var silentVotersDue: Instant {
        if recovery.doubtsUntil > lastStep { return recovery.doubtsUntil }
        let isWaiting =
            recovery.waitUntil > lastStep && !electorate.allSatisfy { isHeard($0, at: lastStep) }
        return isWaiting ? recovery.waitUntil : .zero
    }
}
