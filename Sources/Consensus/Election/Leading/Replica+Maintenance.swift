// SPDX-License-Identifier: Apache-2.0

import Paxos

// Changes that a leader makes without a command. It looks for one such change at each heartbeat,
// and after each command, so that a stream of commands cannot keep it from making them.

extension Replica {
    mutating func beginLeading(epoch: UInt64, at now: Instant) {
        // The next heartbeat is due now, so the other hosts learn at once who leads.
        leader.scheduleHeartbeat(at: now)
        if maintenance.epoch != epoch { admissions = Admissions() }
        maintenance.begin(epoch: epoch, at: now)
        resetAgeOfReport(at: now)
        for index in peers.indices { peers[index].heartbeatHistory.begin() }
    }

    mutating func recordAck(_ ack: Ack, of node: NodeID, at now: Instant) {
        // The node's versions are unknown if it was evicted from `peers` before it became a member.
        if supportedVersions(of: node) == nil, !isAsking(node, .hello) { greet(node, at: now) }
        guard let beat = maintenance.number(sentAt: ack.sentAt) else {
            if now - ack.sentAt <= settings.livenessWindow {
                withPeer(node) { $0.heartbeatHistory.heard(at: now) }
            }
            return
        }
        recordNewlyHeard(in: ack, of: node, at: now)
        let gap = settings.livenessWindow
        // Use `leaderAddress` only from an ack for the newest decree. An older ack may report an
        // address that has been added since.
        let isOfNewest = ack.slot == learner.slot
        withPeer(node) { peer in
            peer.answered(beat, with: ack, gap: gap, at: now)
            peer.address.hearsThisHost(from: isOfNewest ? ack.leaderAddress : nil)
        }
    }

    /// The decree for a command or for an automatic change, which take turns.
    mutating func nextChange(after decided: Decree, at now: Instant) -> Decree? {
        if holdsLabelsBack(at: now) { return nextMaintenance(after: decided, at: now) }
        guard let turnEnd = maintenance.turnEndsAt, !isStopping else {
            return nextCommandDecree(at: now) ?? nextMaintenance(after: decided, at: now)
        }
        if now < turnEnd, awaitsConfirmations(of: decided, at: now) {
            maintenance.waitInTurn(until: turnEnd)
            beginMoveIfIdle()
            return nil
        }
        maintenance.takeTurn(at: now)
        if let decree = nextMaintenance(after: decided, at: now) { return decree }
        return holdsLabelsBack(at: now) ? nil : nextCommandDecree(at: now)
    }

    /// Whether the turn should begin or continue to wait for confirmations of the newest decree.
    ///
    /// A hand-over or a promotion needs them, and they come with the next heartbeat. Waiting delays
    /// commands, so it begins only if a trial on a copy shows that a change would then be due.
    private func awaitsConfirmations(of decided: Decree, at now: Instant) -> Bool {
        let lagging = peers.indices.filter { index in
            let host = health(of: peers[index], by: decided, at: now)
            return host.isReportFresh && !host.isUpToDate
        }
        guard !lagging.isEmpty else { return false }
        // Keep waiting even if the change is not due right now. A program in a crash loop is ready
        // for a moment at each start, and would let the next command outdate the confirmations.
        if maintenance.isTurnWaiting { return true }
        var trial = self
        for index in lagging { trial.peers[index].recordDurableSlot(decided.slot, at: now) }
        trial.maintenance.takeTurn(at: now)
        return trial.nextMaintenance(after: decided, at: now) != nil
            || trial.handover.waiters.contains(.leader)
    }

    private mutating func nextMaintenance(after decided: Decree, at now: Instant) -> Decree? {
        guard maintenance.beginCheck(nextHeartbeat: leader.nextHeartbeat, at: now) else {
            return nil
        }
        // Wait until this host has begun to lead in this epoch, because until then it has no
        // current measurements of the members.
        guard leaseEnd(at: now) != nil, decided.leader == me, maintenance.epoch == decided.epoch
        else {
            return nil
        }
        dropJoiners(at: now)
        guard let state = stateAfterMaintenance(decided, at: now) else { return nil }
        return Decree(ifAny: state, within: Decree.changeLimit, digest: Hash.self)
    }

    /// The state after the most urgent automatic change; nil if none is due. A change that is not
    /// possible now is skipped, so that it does not block the others.
    private mutating func stateAfterMaintenance(_ decided: Decree, at now: Instant) -> ClusterState?
    {
        var state = nextState(after: decided)
        if updateLiveness(&state, at: now) { return state }
        if let state = state.restoringWitness { return state }
        if let state = newMembers(state, after: decided, at: now) { return state }
        if let state = forgetMember(state, after: decided, at: now) { return state }
        if shouldGiveWay(at: now) {
            // A longer lease is the last resort, because a healthy successor does not need it.
            var moved = state
            moved.settings = decided.state.settings
            if moveIfDue(&moved, after: decided, at: now) { return moved }
            if handover.waiters.contains(.leader) { return nil }
        }
        let isChanged =
            updateLearnedAddresses(&state, after: decided, at: now) || endPause(&state, at: now)
            || adaptLease(&state, after: decided, at: now)
            || moveIfDue(&state, after: decided, at: now)
        return isChanged ? state : nil
    }

    // Each of these returns whether it has changed the state.

    /// Marks members as down when they stop cleanly or stop answering, and as up when they return.
    private mutating func updateLiveness(_ state: inout ClusterState, at now: Instant) -> Bool {
        var changed: [Int] = []
        for index in state.members.indices where state.members[index].id != me {
            let node = state.members[index].id
            let isUp = state.members[index].isUp
            if isUp ? shouldMarkDown(node, at: now) : shouldMarkUp(node, at: now) {
                changed.append(index)
            }
        }
        guard maintenance.batchLivenessChanges(hasChanged: !changed.isEmpty, at: now) else {
            return false
        }
        let down = changed.filter { state.members[$0].isUp }
        let stopped = down.filter { peer(state.members[$0].id)?.liveness.hasStopped == true }
        // If some members have stopped cleanly and others have timed out, the timeouts wait for the
        // next decree, because a decree records only one reason.
        for index in changed where !state.members[index].isUp { state.members[index].isUp = true }
        for index in stopped.isEmpty ? down : stopped { state.members[index].isUp = false }
        state.cause = down.isEmpty ? .up : .down
        state.initiator = stopped.first.map { .member(state.members[$0].id.name) } ?? .proposer
        return true
    }

    /// Updates the flap detection and the rate limit for addresses after a decree of this leader.
    mutating func recordMemberChanges(_ decree: Decree, after before: Decree, at now: Instant) {
        let backoff = before.state.settings.flappingBackoff
        for member in decree.state.members {
            guard let was = before.state.member(member.id) else {
                withPeer(member.id) { $0.heartbeatHistory.markedUp(at: now) }
                continue
            }
            if member.learnedAddress != nil, member.learnedAddress != was.learnedAddress {
                maintenance.learnedAddress(at: now)
            }
            guard member.isUp != was.isUp else { continue }
            withPeer(member.id) { peer in
                if member.isUp {
                    peer.heartbeatHistory.markedUp(at: now)
                } else if decree.state.initiator == .proposer {
                    peer.heartbeatHistory.markedDown(backoff, at: now)
                }
            }
        }
    }

    private func shouldMarkDown(_ node: NodeID, at now: Instant) -> Bool {
        guard let peer = peer(node) else { return false }
        if peer.liveness.hasStopped { return true }
        // Time without an answer under the previous leader counts too. However, a new leader waits
        // at least one lease before it declares a timeout.
        let seen =
            peer.heartbeatHistory.seenAt ?? min(peer.liveness.silentSince ?? now, maintenance.since)
        // A member that has just joined has had no time to reply.
        return now - max(seen, peer.heartbeatHistory.upSince) >= settings.downAfter
            && now - maintenance.since >= settings.lease
    }

    func shouldMarkUp(_ node: NodeID, at now: Instant) -> Bool {
        guard let heartbeatHistory = peer(node)?.heartbeatHistory,
            let answeredAt = heartbeatHistory.answeredAt,
            now - answeredAt <= settings.livenessWindow
        else { return false }
        return now - heartbeatHistory.steadySince
            >= heartbeatHistory.probation(settings.flappingBackoff)
    }

    /// Removes an expired pause from the state. Otherwise a host would begin the pause again
    /// whenever it restarts.
    private func endPause(_ state: inout ClusterState, at now: Instant) -> Bool {
        guard state.pause != nil, pauseEnd(at: now) == nil else { return false }
        ChangeRules.resume(&state)
        return true
    }
}
