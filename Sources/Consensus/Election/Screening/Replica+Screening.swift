// SPDX-License-Identifier: Apache-2.0

import Paxos

// Tells `Screening` what the replica knows about a sender, and acts on what it has put aside.

extension Replica {
    mutating func screen(_ message: Message, from node: NodeID, at now: Instant)
        -> Screening.Verdict
    {
        let shownSlot = peer(node)?.shownSlot ?? 0
        let sender = Screening.Sender(
            id: node,
            isStranger: isStranger(node),
            isCopied: isCopied(node, at: now),
            isJoiner: admissions.isJoiner(node),
            isAheadOfLeader: shownSlot > learner.slot && acceptsCommands(at: now),
            shownSlot: shownSlot
        )
        return screening.screen(message, from: sender, core: core, at: now)
    }

    /// Whether the node is distrusted because it is not a member (R27, strangers).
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

    /// Learns a stranger's decree when it is due. To the core, that is a Decided that was delayed.
    mutating func settleDeferredDecree(at now: Instant) {
        guard screening.holdsDecree else { return }
        let isLed = leaseEnd(at: now) != nil || heardLeader(at: now) != nil
        if let due = screening.takeDueDecree(after: learner.slot, isLed: isLed, at: now) {
            handleDecided(due.decree, from: due.sender, at: now)
        }
    }

    // A stranger's report that this host's disk was rolled back.

    mutating func deferRollbackReport(_ event: Event, from node: NodeID) {
        guard let decided = learner.decided else { return }
        screening.putAside(event, from: node, showing: peer(node)?.shownSlot ?? 0, by: decided)
        let reason: String =
            "it is not a member, but knows a later state of this host; either it has joined a copy "
            + "of this cluster and must be stopped, or this host was restored from a snapshot"
        contradicted(by: node, reason, at: lastStep)
    }

    /// Halts if a former stranger has reported a rollback. Its Hello now counts for `mayRespond`, so
    /// its report must count too (R23a, copies and old images).
    mutating func believeNewMembers() {
        for node in peers.map(\.id) {
            guard let report = screening.rollbackReport(from: node), isMember(node), !isHalted
            else { continue }
            emit(report)
            return halt()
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
}
