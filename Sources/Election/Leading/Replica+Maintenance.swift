// SPDX-License-Identifier: Apache-2.0

import Paxos

// Changes that a leader makes without a command. It looks for one such change at each heartbeat,
// after the commands of operators.

extension Replica {
    mutating func beginLeading(epoch: UInt64, at now: Instant) {
        // The next heartbeat is due now, so the other hosts learn at once who leads.
        leader.scheduleHeartbeat(at: now)
        maintenance.begin(epoch: epoch, at: now)
        for at in peers.indices { peers[at].heartbeatHistory.begin() }
    }

    mutating func noteAnswer(_ ack: Ack, of node: NodeID, at now: Instant) {
        guard let beat = maintenance.number(sentAt: ack.sentAt) else {
            if now - ack.sentAt <= lately { withPeer(node) { $0.heartbeatHistory.heard(at: now) } }
            return
        }
        let gap = lately
        // An address that was reported for an older decree may be in the newest one.
        let isOfNewest = ack.slot == learner.slot
        withPeer(node) { peer in
            peer.answered(beat, with: ack, gap: gap, at: now)
            peer.address.hearsThisHost(from: isOfNewest ? ack.leaderAddress : nil)
        }
    }

    mutating func nextMaintenance(after decided: Decree, at now: Instant) -> Decree? {
        guard maintenance.takeTurn(nextHeartbeat: leader.nextHeartbeat, at: now) else { return nil }
        // A new leader has measured no member before its first decree is on disk.
        guard leaseEnd(at: now) != nil, decided.leader == me, maintenance.epoch == decided.epoch
        else {
            return nil
        }
        dropJoiners(at: now)
        guard let state = maintained(decided, at: now) else { return nil }
        return Decree(ifAny: state, within: Decree.roomLimit, digest: Hash.self)
    }

    private mutating func maintained(_ decided: Decree, at now: Instant) -> ClusterState? {
        var state = nextState(after: decided)
        if changeView(&state, at: now) { return state }
        if let state = newMembers(state, after: decided, at: now) { return state }
        let isChanged =
            moveMembers(&state, at: now) || endPause(&state, at: now)
            || adaptLease(&state, after: decided, at: now)
            || preempt(&state, after: decided, at: now)
        return isChanged ? state : nil
    }

    // Each of these returns whether it has changed the state.

    /// Marks members as down after a long silence, and as up when they are back.
    private mutating func changeView(_ state: inout ClusterState, at now: Instant) -> Bool {
        var changed: [Int] = []
        for at in state.members.indices where state.members[at].id != me {
            let (node, isUp) = (state.members[at].id, state.members[at].isUp)
            if isUp ? isMissed(node, at: now) : isBack(node, at: now) { changed.append(at) }
        }
        guard maintenance.batchView(hasChanged: !changed.isEmpty, at: now) else { return false }
        state.cause = .up
        for at in changed {
            state.members[at].isUp.toggle()
            if !state.members[at].isUp { state.cause = .down }
        }
        return true
    }

    mutating func countMaintenance(_ decree: Decree, after before: Decree, at now: Instant) {
        let downAfter = before.state.settings.downAfter
        for member in decree.state.members {
            guard let was = before.state.member(member.id) else {
                withPeer(member.id) { $0.heartbeatHistory.rose(at: now) }
                continue
            }
            if member.learnedAddress != nil, member.learnedAddress != was.learnedAddress {
                maintenance.learnedAddress(at: now)
            }
            guard member.isUp != was.isUp else { continue }
            withPeer(member.id) { peer in
                if member.isUp {
                    peer.heartbeatHistory.rose(at: now)
                } else {
                    peer.heartbeatHistory.fell(downAfter, at: now)
                }
            }
        }
    }

    private func isMissed(_ node: NodeID, at now: Instant) -> Bool {
        // A member that has just joined has had no time to reply.
        let seen =
            peer(node).map { $0.heartbeatHistory.seenAt ?? $0.heartbeatHistory.upSince } ?? .zero
        return now - max(seen, maintenance.since) >= settings.downAfter
    }

    private func isBack(_ node: NodeID, at now: Instant) -> Bool {
        guard let heartbeatHistory = peer(node)?.heartbeatHistory,
            let at = heartbeatHistory.answeredAt,
            now - at <= lately
        else { return false }
        return now - heartbeatHistory.steadySince >= heartbeatHistory.hold(settings.downAfter)
    }

    /// Removes a pause that has ended, so that no host counts it again after a start.
    private func endPause(_ state: inout ClusterState, at now: Instant) -> Bool {
        guard state.pause != nil, pauseEnd(at: now) == nil else { return false }
        ChangeRules.resume(&state)
        return true
    }
}
