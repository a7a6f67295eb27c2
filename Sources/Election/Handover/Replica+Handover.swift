// SPDX-License-Identifier: Apache-2.0

import Paxos

// A planned hand-over (R18, release). It begins with a command, a better candidate, or SIGTERM.
//
//     old leader   its programs end ─▶ a decree names the successor ─▶ withdraws ─▶ Release
//     voters                                                          are free ◀─────┤
//     successor                                           takes a ballot, and leads ◀┘

extension Replica {
    // The programs of the old leader end first.

    /// Whether this leader will hand over soon. Programs that hold its leadership should end, and
    /// no other program should start to hold it.
    public var handsOver: Bool {
        guard learner.decided?.leader == me else { return false }
        let namesSuccessor = leader.proposal.map { $0.accept.value.leader != me } ?? false
        if leader.transition?.interrupts ?? namesSuccessor { return true }
        return maintenance.waitsForHolders || queue.waiting.contains(where: \.waitsForHolders)
    }

    /// Whether a chosen decree has not taken effect yet. It cannot be refused, so a hand-over that
    /// it needs is tried again after each abort, even if this host is ready.
    package var isInTransition: Bool { leader.transition != nil }

    /// Returns whether a command that names another leader must wait for programs of this host.
    mutating func waitForHolders(_ order: Order, at now: Instant) -> Bool {
        if leader.isHeld { queue.waitForHolders(order, thenUntil: now + settings.commandTimeout) }
        return leader.isHeld
    }

    mutating func abortHandover(_ why: String, at now: Instant) {
        leader.abortTransition(at: now)
        for order in queue.abort() { refuse(order, .refused(why)) }
        maintenance.abort(at: now)
    }

    /// The voters are still bound to this host, and would elect it again at once. So the other
    /// candidates go first: each may wait a lease for its turn, and again after a second canvass.
    mutating func stepDown(_ why: String, at now: Instant) {
        abortHandover(why, at: now)
        release(to: nil, at: now)
        let freeAt = max(now + settings.lease, voter.voterGuard.peaceAt)
        candidate.resigned(me, until: freeAt + settings.lease * (electorate.count * 2))
    }

    // The old leader releases the voters.

    /// Gives up leadership. All ballots are dropped before the voters are told (R18, release).
    ///
    /// - Parameter isUnfit: Whether the disk has failed or is too slow.
    mutating func release(to successor: NodeID?, isUnfit: Bool = false, at now: Instant) {
        let highest = leader.highestUsed(
            by: me,
            promised: voter.promised,
            isPending: recordState.after(.promised) != nil
        )
        publishing.mayCease(learner.decided?.leader == me ? .released : .succeeded)
        leader.disinherit()
        abandonBallots()
        guard highest > .zero else { return }
        // Programs that still hold the leadership learn only now that it ends, as after a failed
        // sync. They may use the rest of the lease to end, so the voters are not released from it.
        if leader.isHeld { return resign(isUnfit ? .unfit : isStopping ? .stop : .steppedDown) }
        voter.release(highest)
        let release = Release(ballot: highest, successor: successor, isUnfit: isUnfit)
        for node in learner.decided?.quorum.voters ?? [] where node != me {
            ask(node, .release, .release(release), at: now)
        }
        candidate.resigned(me, until: now + settings.lease)
        leader.beginRelease(until: now + settings.lease)
        if learner.decided?.quorum.isAlone(me) ?? false { endRelease(at: now) }
    }

    /// Tells the voters once why the lease will run out. If that is lost, the cause is `expired`.
    private mutating func resign(_ why: Resignation) {
        guard learner.decided?.leader == me else { return }
        for node in electorate where node != me {
            var hello = hello(to: node)
            hello.resignation = why
            send(to: node, .hello(hello))
        }
    }

    mutating func endRelease(at now: Instant) {
        guard leader.endRelease() else { return }
        stopResending(.release)
        if isStopping { finishStopping(at: now) }
    }

    // The other hosts.

    /// It may come from the owner of the ballot, or from another voter that has heard it.
    mutating func handleRelease(_ release: Release, at now: Instant) {
        let node = release.ballot.owner
        guard node != me else { return }
        // The node has taken a higher ballot since, so this Release was delayed.
        if voter.promised.owner == node, voter.promised > release.ballot { return }
        let was = voter.voterGuard.released
        voter.release(release.ballot)
        // The canvass has answers of voters that were bound to that node. So it starts again.
        if voter.voterGuard.released != was, case .canvassing = phase { abandonBallots() }
        if heardLeader?.leader == node { heardLeader = nil }
        // The Release of an earlier leader says nothing about the present one.
        guard voter.promised.owner == node || learner.decided?.leader == node else { return }
        candidate.leaderReleased(release, me: me, until: now + settings.lease)
        // A leader that stops hands over even during a pause. If it names no successor, none could
        // take over, and any voter may now become the leader.
        if release.successor == nil, learner.decided?.leader == node { candidate.endPause() }
    }

    /// The voter has missed the Release of a former leader, which may have ended since (R18).
    mutating func passOnRelease(to node: NodeID, boundBy ballot: Ballot) {
        guard ballot > .zero, ballot.owner != me, voter.voterGuard.isReleased(ballot) else {
            return
        }
        let release = Release(
            ballot: voter.voterGuard.released,
            successor: candidate.successor,
            isUnfit: candidate.departureCause == .unhealthy
        )
        send(to: node, .release(release))
    }

    // A hand-over without a command.

    /// Hands over to a host with the job if this one was elected without it, to a ready host if
    /// this one is not ready, or to one with a higher priority.
    mutating func preempt(
        _ state: inout ClusterState,
        after decided: Decree,
        at now: Instant
    ) -> Bool {
        let withJob = successorWithJob(by: decided, at: now)
        let best =
            withJob
            ?? (isReady ? preferredSuccessor(by: decided, at: now) : relief(by: decided, at: now))
        let wanted = pauseEnd(at: now) == nil ? best : nil
        guard let better = maintenance.handOver(to: wanted, isHeld: leader.isHeld) else {
            return false
        }
        withPeer(better) { $0.nominated() }
        (state.leader, state.epoch, state.cause) = (better, state.epoch + 1, .transfer)
        let unready = "unready" + (unreadyReason.map { ": \($0)" } ?? "")
        state.reason = withJob != nil ? "no job" : isReady ? "priority" : unready
        return true
    }

    /// A ready host with a higher priority that has answered for long.
    private func preferredSuccessor(by decided: Decree, at now: Instant) -> NodeID? {
        guard let wait = settings.preemptAfter, maintenance.calledOffAt == nil,
            let own = decided.state.member(me)
        else { return nil }
        return readySuccessors(by: decided, at: now).first { peer in
            guard let member = decided.state.member(peer.id), member.priority > own.priority
            else { return false }
            // A host of an older release would hand on to a better one that lacks the job.
            let lacking = peer.hasJob == nil ? membersWithoutJob : []
            if lacking.contains(where: {
                (decided.state.member($0)?.priority ?? 0) > member.priority
            }) {
                return false
            }
            // A host that was made the leader and never led may be reachable only from
            // here. It waits longer.
            let wait = wait * (1 << min(peer.failedHandovers, 10))
            return now - max(peer.heartbeatHistory.readySince, maintenance.since) >= wait
        }?.id
    }

    // SIGTERM. A leader first hands over, by a command to itself. A decree that is already proposed
    // must be chosen before that, because a ballot has only one value for a slot (R13).

    mutating func stop(at now: Instant) {
        guard !isStopping else { return }
        isStopping = true
        // Only a leader waits for its commands. A follower that lingers could be named as successor.
        commands.finish(by: carriesOut(at: now) ? now + settings.lease : now)
        if isHalted { return tell(.stopped) }
        // The daemon stops a leader that is still held only when it has given up waiting.
        if carriesOut(at: now), !leader.isHeld {
            leader.beginRelease(until: now + settings.lease)
            let request = Ask(
                id: RequestID(random.next()),
                command: .transfer(to: nil),
                force: true
            )
            queue.putBack(
                Order(ask: request, from: me, deadline: now + settings.stopTimeout, isStop: true)
            )
        } else if learner.decided?.leader == me || phase == .holdingBallot {
            release(to: nil, at: now)
            if leader.releaseUntil == nil { finishStopping(at: now) }
        } else {
            finishStopping(at: now)
        }
    }

    /// Whether the present proposal delays the stop for too long. Then this host releases its
    /// leadership without naming a successor.
    func isStopOverdue(at now: Instant) -> Bool {
        guard isStopping else { return false }
        // The voters may be bound for longer than this lease lasted, so they must be released.
        if leaseEnd(at: now) == nil { return true }
        guard let request = leader.proposal else { return false }
        return queue.waiting.contains {
            $0.isStop && max($0.deadline, request.sentAt + settings.stopTimeout) <= now
        }
    }

    mutating func finishStopping(at now: Instant) {
        // A removed voter ends by itself when the new voters hold the decree (R22).
        guard isStopping, !isHalted, phase != .departing else { return }
        if leaseEnd(at: now) != nil { release(to: nil, at: now) }
        // Commands that were given here get their result from the next leader first.
        commands.delaysExit = owesResults(at: now)
        if commands.delaysExit {
            commands.takesMore = false
            return commands.finish(by: now + settings.stopTimeout)
        }
        if leader.changedVotersIn == learner.slot { depart(at: now) } else { stopped() }
    }

    /// Tells the voters, once: if that is lost, the leader notices the silence.
    mutating func stopped() {
        var last = Hello(
            run: own.run,
            writeNumber: recordState.written,
            heard: [],
            versions: own.versions
        )
        (last.isReady, last.isStopping) = (isReady, true)
        for node in electorate where node != me && isMember(me) { send(to: node, .hello(last)) }
        halt()
        tell(.stopped)
    }
}
