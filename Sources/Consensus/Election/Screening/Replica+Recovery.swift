// SPDX-License-Identifier: Apache-2.0

public import Paxos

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
