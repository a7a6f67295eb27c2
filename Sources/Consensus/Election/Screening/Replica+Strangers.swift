// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Paxos

// Whom a host believes (R27, strangers). A *stranger* has the cluster key, but is not a member by
// this host's newest decree. It may ask for things, and give up its own ballot. Anything else that
// it says is dropped, except for two things that are put aside, because the stranger may be a
// member by a decree that this host has missed:
//
//     a newer decree         is learned if this host then has no leader for two leases
//     a rolled-back disk     is believed when this host learns that the sender is a member
//
// This protects a working cluster from accidents. It cannot stop a hostile host; see SECURITY.md.

/// A stranger's decree, which waits while the members may still produce a leader.
struct DeferredDecree: Hashable, Sendable {
    let decree: Decree
    let sender: NodeID
    let due: Instant
}

/// A stranger's report that this host's disk was rolled back.
struct DeferredReport: Hashable, Sendable {
    let event: Event
    /// The slot of the decree that the stranger had, which must be the one that makes it a member.
    let slot: Slot
}

extension Replica {
    /// Whether the node's messages must pass `screen`.
    ///
    /// Two hosts have to believe everyone: one without a decree, and the only voter until a member
    /// has greeted it. The latter may run on an image from before the others joined. It would then
    /// always have a leader, itself, and stay a second cluster forever.
    func isStranger(_ node: NodeID) -> Bool {
        guard let decided = learner.decided else { return false }
        if isMember(node) || futureVoters.contains(node) { return false }
        return !decided.quorum.isAlone(me) || isGreetedByMember
    }

    private var isGreetedByMember: Bool {
        peers.contains { $0.copyDetector.run != nil && isMember($0.id) }
    }

    /// Decides what becomes of a stranger's message, and returns whether the usual rules handle it.
    /// There is no default case, so that a new kind of message needs a decision here.
    mutating func screen(_ body: Message.Body, ofStranger node: NodeID, at now: Instant) -> Bool {
        switch body {
        case .hello, .canvass, .ask: return true
        case .join: return !refuseIfAhead(node, at: now)
        // A host that is to replace a member answers heartbeats first.
        case .ack: return maintenance.joiners.contains { $0.member.id == node }
        // A leader that has removed itself sends the decree first, and then its Release.
        case .release(let release): return release.ballot.owner == node
        case .decided(let decree):
            deferDecree(decree, from: node, at: now)
            return false
        case .canvassReply, .prepare, .promise, .accept, .accepted, .heartbeat, .refuse, .answer,
            .joinAnswer, .inventory, .inventoryAck:
            return false
        }
    }

    /// Refuses a host that has a later decree than the leader, which can only come from a copy of
    /// the cluster. Once that host was a member, everyone would believe its decree.
    private mutating func refuseIfAhead(_ node: NodeID, at now: Instant) -> Bool {
        guard acceptsCommands(at: now), peer(node)?.shownSlot ?? 0 > learner.slot else {
            return false
        }
        let reason: String =
            "\(node) knows a later state of the cluster than its leader, probably from a copy of "
            + "this cluster; run \(command: "electctl leave") on \(node), and join it again"
        refuseJoin(of: node, reason, at: now)
        return true
    }

    // A stranger's decree.

    /// Keeps the first decree that could be learned. A repetition must not restart the wait.
    private mutating func deferDecree(_ decree: Decree, from node: NodeID, at now: Instant) {
        guard deferredDecree == nil, (try? core.checkMayLearn(decree)) != nil else { return }
        let wait: TimeSpan = max(settings.lease * 2, .milliseconds(1000))
        deferredDecree = DeferredDecree(decree: decree, sender: node, due: now + wait)
    }

    /// Drops a stranger's decree if there is a leader, which would know it. Otherwise learns it when
    /// it is due. To the core, that is a Decided that was delayed.
    mutating func settleDeferredDecree(at now: Instant) {
        guard let deferred = deferredDecree else { return }
        let isLed = leaseEnd(at: now) != nil || heardLeader(at: now) != nil
        if isLed || deferred.decree.slot <= learner.slot {
            deferredDecree = nil
        } else if deferred.due <= now {
            deferredDecree = nil
            handleDecided(deferred.decree, from: deferred.sender, at: now)
        }
    }

    // A stranger's report that this host's disk was rolled back.

    mutating func deferRollbackReport(_ event: Event, from node: NodeID) {
        let report = DeferredReport(event: event, slot: peer(node)?.shownSlot ?? 0)
        withPeer(node) { $0.rollbackReport = report }
        dropRefutedReports()
        let reason: String =
            "it is not a member, but knows a later state of this host; either it has joined a copy "
            + "of this cluster and must be stopped, or this host was restored from a snapshot"
        contradicted(by: node, reason, at: lastStep)
    }

    /// Drops a report once this host has reached the sender's slot, and still does not list it. The
    /// report then comes from a copy of the cluster, and must not count if its sender joins later.
    mutating func dropRefutedReports() {
        for index in peers.indices {
            guard let slot = peers[index].rollbackReport?.slot, slot <= learner.slot else {
                continue
            }
            if !isMember(peers[index].id) { peers[index].rollbackReport = nil }
        }
    }

    // The write numbers that a new host knows. It may have learned them in a copy of the cluster,
    // and would be believed as soon as it is a member. So it keeps them neither for another session,
    // nor beyond its admission. Heartbeats then tell it the true numbers.

    /// Whether this host waits to be admitted.
    var isNewHost: Bool { !joining.wasMember && !isFounder }

    /// Prepares an ephemeral member that is no longer listed to join again.
    mutating func startAsNewHost() {
        joining = Joining()
        forgetWriteNumbers()
    }

    mutating func forgetWriteNumbers() {
        for index in peers.indices { peers[index].copyDetector.forgetWrites() }
    }

    /// Halts if a former stranger has reported a rollback. Its Hello now counts for `mayRespond`, so
    /// its report must count too (R23a, copies and old images).
    mutating func believeNewMembers() {
        let witness = peers.first { $0.rollbackReport != nil && isMember($0.id) }
        guard let report = witness?.rollbackReport, !isHalted else { return }
        emit(report.event)
        halt()
    }
}
