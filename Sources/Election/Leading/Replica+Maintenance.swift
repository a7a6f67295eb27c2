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
    /// A learned address is written into a decree at most this often.
    private static var moveInterval: Span { .milliseconds(10_000) }
    /// A learned address is removed when its member was heard only from its own
    /// addresses for this time.
    private static var learnedKept: Span { .milliseconds(60_000) }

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

    /// A member that is heard from an unknown address gets it as its learned address. It loses that
    /// address when another member is heard from there, or when it was heard from its own addresses
    /// for a while. Only members that are heard now count: a former leader may have recorded a
    /// newer address of the others.
    private mutating func moveMembers(_ state: inout ClusterState, at now: Instant) -> Bool {
        let before = state.members
        for at in state.members.indices {
            let member = state.members[at]
            guard let learned = member.learnedAddress, location(of: member.id, at: now) != learned
            else { continue }
            if isHome(member.id, at: now) || isTaken(learned, from: member.id, in: state, at: now) {
                state.members[at].learnedAddress = nil
            }
        }
        let mayLearn = maintenance.movedAt.map { now - $0 >= Self.moveInterval } ?? true
        for at in state.members.indices where mayLearn {
            let member = state.members[at]
            guard let address = location(of: member.id, at: now),
                !member.allAddresses.contains(address),
                !isTaken(address, from: member.id, in: state, at: now)
            else { continue }
            state.members[at].learnedAddress = address
        }
        if state.members == before { return false }
        state.cause = .address
        return true
    }

    func isHeard(_ node: NodeID, at now: Instant) -> Bool {
        node == me || peer(node)?.isHeard(within: lately, at: now) ?? false
    }

    /// Whether another member is heard from this address: the address floats between hosts, or
    /// belongs to a router that translates addresses.
    private func isTaken(
        _ address: String,
        from member: NodeID,
        in state: ClusterState,
        at now: Instant
    ) -> Bool {
        state.members.contains { other in
            guard other.id != member, isHeard(other.id, at: now) else { return false }
            return location(of: other.id, at: now).map { $0 == address }
                ?? other.addresses.contains(address)
        }
    }

    private func isHome(_ node: NodeID, at now: Instant) -> Bool {
        guard let since = peer(node)?.isHomeSince, isHeard(node, at: now) else { return false }
        return now - since >= Self.learnedKept
    }

    private func location(of node: NodeID, at now: Instant) -> String? {
        if node == me { return ownLocation(at: now) }
        return isHeard(node, at: now) ? peer(node)?.location : nil
    }

    /// This host's address, as the first candidate after it sees it. A host cannot see its own
    /// address. Hosts in different networks may see different ones, so only one counts.
    private func ownLocation(at now: Instant) -> String? {
        guard let decided = learner.decided, peers.contains(where: { $0.ownLocation != nil }) else {
            return nil
        }
        let others = Succession.successors(of: decided) + decided.state.members.map(\.id)
        let first = others.lazy.compactMap { peer($0) }
            .first { $0.isHeard(within: lately, at: now) }
        return first?.ownLocation
    }

    /// Removes a pause that has ended, so that no host counts it again after a start.
    private func endPause(_ state: inout ClusterState, at now: Instant) -> Bool {
        guard state.pause != nil, pauseEnd(at: now) == nil else { return false }
        ChangeRules.resume(&state)
        return true
    }

    /// Hands over to a ready host if this one is not ready, or to one with a higher priority.
    private mutating func preempt(
        _ state: inout ClusterState,
        after decided: Decree,
        at now: Instant
    ) -> Bool {
        maintenance.waitsForHolders = false
        guard pauseEnd(at: now) == nil else { return false }
        let better =
            own.isReady ? preferredSuccessor(by: decided, at: now) : relief(by: decided, at: now)
        guard let better else { return false }
        maintenance.waitsForHolders = leader.isHeld
        if leader.isHeld { return false }
        withPeer(better) { $0.vainHandovers += 1 }
        (state.leader, state.epoch, state.cause) = (better, state.epoch + 1, .transfer)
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
            // A host that was made the leader and never led may be reachable only from
            // here. It waits longer.
            let wait = wait * (1 << min(peer.vainHandovers, 10))
            return now - max(peer.heartbeatHistory.readySince, maintenance.since) >= wait
        }?.id
    }
}
