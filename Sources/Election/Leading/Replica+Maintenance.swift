// SPDX-License-Identifier: Apache-2.0

import Paxos

// Changes that a leader makes without a command. It looks for one such change at each heartbeat,
// after the commands of operators.

struct Maintenance: Hashable, Sendable {
    var epoch: UInt64 = 0
    /// When this host last began to lead. The silence of a member is counted from then at the
    /// earliest.
    var since = Instant.zero
    /// When to look for changes before the next heartbeat.
    var due = Instant.never
    /// When a member was first found to be up or down while the decree says otherwise.
    var viewChangedAt: Instant?
    /// When a learned address was last written into a decree.
    var movedAt: Instant?
    /// When the network or the disks were last too slow for the lease that was set.
    var tooSlowAt = Instant.zero
    /// When they were last fast enough for the lease in force.
    var fastEnoughAt = Instant.zero
    /// Whether a better candidate takes over as soon as the programs of this host have ended.
    var waitsForHolders = false
    /// When a hand-over without a command was last called off. The next one must wait, or the
    /// programs of this host would be stopped and started again and again.
    var calledOffAt: Instant?
    var joiners: [Joiner] = []
    var applicants: [Applicant] = []
    /// When the heartbeats were sent that may still be answered, the newest last.
    var beats: [Instant] = []
    var beatCount: UInt64 = 0

    private static let beatsLimit = 256

    /// - Parameter wait: How long an answer to a heartbeat may take.
    mutating func beat(at now: Instant, wait: Span) {
        beatCount += 1
        beats.removeAll { now - $0 > wait }
        if beats.count == Self.beatsLimit { beats.removeFirst() }
        beats.append(now)
    }

    func number(sentAt: Instant) -> UInt64? {
        beats.lastIndex(of: sentAt).map { beatCount - UInt64(beats.count - 1 - $0) }
    }
}

extension Replica {
    /// Members that go down or come up within this time share a decree.
    private static var viewBatch: Span { .milliseconds(100) }

    mutating func beginMaintenance(epoch: UInt64, at now: Instant) {
        if maintenance.epoch != epoch { maintenance = Maintenance(epoch: epoch) }
        maintenance.since = now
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
            peer.heartbeatHistory.answered(beat, gap: gap, at: now)
            if !ack.isReady { peer.heartbeatHistory.wasUnready(at: now) }
            peer.alsoHears = ack.alsoHears
            peer.ownLocation = isOfNewest ? ack.leaderAddress : nil
        }
    }

    mutating func nextMaintenance(after decided: Decree, at now: Instant) -> Decree? {
        guard maintenance.due <= now || leader.nextHeartbeat <= now else { return nil }
        maintenance.due = .never
        // A new leader has measured no member before its first decree is on disk.
        guard leaseEnd(at: now) != nil, decided.leader == me, maintenance.epoch == decided.epoch
        else {
            return nil
        }
        dropJoiners(at: now)
        guard let state = nextState(nextState(after: decided), after: decided, at: now) else {
            return nil
        }
        return Decree(ifAny: state, within: Decree.roomLimit, digest: Hash.self)
    }

    private mutating func nextState(
        _ next: ClusterState,
        after decided: Decree,
        at now: Instant
    ) -> ClusterState? {
        var state = next
        if changeView(&state, at: now) { return state }
        if let state = newMembers(next, after: decided, at: now) { return state }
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
        guard !changed.isEmpty else {
            maintenance.viewChangedAt = nil
            return false
        }
        let first = maintenance.viewChangedAt ?? now
        guard now - first >= Self.viewBatch else {
            maintenance.viewChangedAt = first
            maintenance.due = first + Self.viewBatch
            return false
        }
        maintenance.viewChangedAt = nil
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
                maintenance.movedAt = now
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
