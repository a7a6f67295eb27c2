// SPDX-License-Identifier: Apache-2.0

public import Paxos

/// Decides whether this host gives way to a voter that was recovered without it (R25, recovery).
///
/// Only `electctl recover` begins a later cluster. A voter of the newest decree that names such a
/// cluster counts as a *survivor*. The recovery was a mistake if the old cluster still has a leader:
///
///     meets a survivor ── hears a leader, or a member that has outlived it ──▶ continues
///                      └─ hears neither in time ─────────────────────────────▶ halts
struct RecoveryWatch: Hashable, Sendable {
    /// From then on this host counts as long without a leader. A run begins so.
    private var adriftAt = Instant.zero
    /// Until then this host waits for silent voters before it takes a ballot.
    private(set) var waitUntil = Instant.zero
    /// The survivor that it has met, until the outcome is known.
    private(set) var survivor: NodeID?
    private var haltsFrom = Instant.zero
    /// Whether it neither votes nor stands meanwhile. A host that had a leader lately does both,
    /// because an election may be under way.
    private(set) var abstains = false
    /// The survivors beside which this cluster has had a leader.
    private(set) var outlived: [NodeID]

    init(outlived: [NodeID] = []) { self.outlived = outlived }

    /// When this host halts.
    var deadline: Instant { survivor == nil ? .never : max(haltsFrom, adriftAt) }

    func isAdrift(at now: Instant) -> Bool { adriftAt <= now }

    /// Longer than an election, and shorter than an operator needs to decide on a recovery.
    static func longTime(lease: Span) -> Span { max(lease * 5, .milliseconds(10_000)) }

    mutating func led(until end: Instant, lease: Span) {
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
        (survivor, abstains) = (node, isAdrift(at: now))
        haltsFrom = now + max(lease * 2, .milliseconds(1000))
    }

    mutating func outlive(_ node: NodeID) {
        if !outlived.contains(node) { outlived.append(node) }
        if survivor == node { (survivor, abstains) = (nil, false) }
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
        if state.isRecovered {
            guard case .hello(let hello) = body, hello.generation > state.generation else { return }
        }
        recovery.met(node, lease: settings.lease, at: now)
        if recovery.abstains { abandonBallots() }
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
    var silentVotersDue: Instant {
        let isWaiting =
            recovery.waitUntil > lastStep && !electorate.allSatisfy { isHeard($0, at: lastStep) }
        return isWaiting ? recovery.waitUntil : .zero
    }
}
