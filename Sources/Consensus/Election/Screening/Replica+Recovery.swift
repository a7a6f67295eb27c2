// SPDX-License-Identifier: Apache-2.0

public import Paxos

// Tells `RecoveryWatch` whom this host hears, and in which cluster (R25, recovery).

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
        guard isMember(me), electorate.contains(node), let decided = learner.decided else { return }
        // If the node sends from an unknown address, assume that a clone of its disk was recovered
        // on another host, as in a drill. That is no sign that this host was frozen.
        let isElsewhere = newAddress(of: node, by: decided) != nil
        let mustAbstain = recovery.heardInOtherCluster(
            body,
            from: node,
            lastSeen: isElsewhere ? nil : peer(node)?.seenInClusterAt,
            state: decided.state,
            at: now
        )
        guard mustAbstain else { return }
        if leaseEnd(at: now) != nil { publishing.setCeaseReason(.released) }
        core.abandonLeadership()
        abandonBallots()
    }

    mutating func heardInOwnCluster(_ node: NodeID, at now: Instant) {
        withPeer(node) { $0.seenInCluster(at: now) }
        recovery.heardInOwnCluster(node, lease: settings.lease, at: now)
    }

    /// A late step may mean that this host was frozen, while another voter was recovered.
    mutating func checkForFreeze(at now: Instant) {
        guard let deadline, deadline < now, electorate.count > 1 else { return }
        recovery.steppedLate(due: deadline, at: now)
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

    /// The earliest time for a ballot, given that a silent voter may be a survivor.
    var silentVotersDue: Instant {
        recovery.earliestBallot(at: lastStep) {
            electorate.allSatisfy { isHeard($0, at: lastStep) }
        }
    }
}
