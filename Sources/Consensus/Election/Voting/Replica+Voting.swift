// SPDX-License-Identifier: Apache-2.0

import Paxos

extension Replica {
    /// Sends a refusal at once. It promises nothing, so it need not wait for the disk (R4, sync
    /// before reply).
    mutating func refuse(_ node: NodeID, _ ballot: Ballot, _ reason: Refusal.Reason) {
        send(to: node, .refuse(voter.refusal(of: ballot, reason)))
    }

    /// Whether this run may answer Prepare, Accept and Heartbeat. Unless it is the only voter, it
    /// first needs a Hello from another voter, which would reveal a rolled-back disk (R23, copies
    /// and old images). It also stays silent while it gives way to a recovered cluster
    /// (R25, recovery).
    var mayRespond: Bool {
        if recovery.abstains { return false }
        guard let decided = learner.decided else {
            return founding.list?.entries.count == 1 || knownFounders.count > 1
        }
        if decided.quorum.isAlone(me) { return true }
        for index in peers.indices where peers[index].copyDetector.run != nil {
            if decided.quorum.contains(peers[index].id) { return true }
        }
        return false
    }

    var isVoter: Bool { learner.decided?.quorum.contains(me) ?? false }

    /// Whether the node may lead by the newest decree (R8, voter guard).
    func mayLead(_ node: NodeID) -> Bool {
        learner.decided?.mayLead(node) ?? false
    }

    mutating func handlePrepare(_ request: PrepareRequest, from node: NodeID, at now: Instant) {
        let ballot = request.prepare.ballot
        let slot = request.prepare.slot
        guard ballot.owner == node, mayRespond else { return }
        if learner.decided == nil {
            guard validateBootstrapPrepare(request) else { return }
        } else {
            // If the sender knows a higher slot, `receive` asks it for its decree.
            guard slot == voter.slot, isVoter || request.isForFutureVoter else { return }
            guard mayLead(node) else { return refuse(node, ballot, .ineligible) }
        }
        let wait = voter.waitOfPrepare(by: node, to: me, at: now)
        if let refusal = voter.refusal(of: ballot, wait: wait) {
            return send(to: node, .refuse(refusal))
        }
        if ballot > voter.promised { recordNewBallot(of: node, at: now) }
        let answer = voter.promise(
            request.prepare,
            preference: successionStep * 2,
            &recordState,
            at: now
        )
        guard let (reply, after) = answer else { return }
        if node != me { yieldBallots(for: reply.promise.ballot) }
        send(to: node, .promise(reply), after: after)
    }

    mutating func handleAccept(_ request: AcceptRequest, from node: NodeID, at now: Instant) {
        let ballot = request.accept.ballot
        let decree = request.accept.value
        guard ballot.owner == node, request.accept.slot == decree.slot, mayRespond else { return }
        guard decree.slot == voter.slot else { return }
        // Skip this check for this host's own proposal. It may be a value from its own record,
        // which it would propose again forever if it rejected it.
        if node != me, let inconsistency = inconsistency(of: decree) {
            return contradicted(by: node, inconsistency, at: now)
        }
        if voter.acceptor.contradicts(request.accept) {
            return contradicted(by: node, "two values under ballot \(ballot)", at: now)
        }
        let isFirst = learner.decided == nil
        if isFirst {
            guard isFounder, decree.quorum.contains(me) else { return }
        } else {
            guard isVoter else { return }
            guard mayLead(node) else { return refuse(node, ballot, .ineligible) }
        }
        let wait = voter.voterGuard.wait(of: node, promised: voter.promised, at: now)
        if let refusal = voter.refusal(of: ballot, wait: wait) {
            return send(to: node, .refuse(refusal))
        }
        let answer = voter.accept(
            request,
            isFirst: isFirst,
            &recordState,
            at: now
        )
        guard let (reply, after) = answer else { return }
        if node != me { yieldBallots(for: ballot) }
        send(to: node, .accepted(reply), after: after)
    }

    mutating func handleHeartbeat(_ heartbeat: Heartbeat, from node: NodeID, at now: Instant) {
        // If the heartbeat carries the digest of the decree that this voter accepted, that decree
        // was chosen, so treat the heartbeat as a Decided (R12, chosen).
        if let accepted = voter.acceptor.accepted?.value, accepted.id == heartbeat.decree {
            handleDecided(accepted, from: node, at: now)
        }
        if heartbeat.leaseLeft > .zero, isMember(node) {
            recovery.recordLiveLeader(
                until: now + heartbeat.leaseLeft,
                lease: settings.lease,
                at: now
            )
        }
        guard heartbeat.ballot.owner == node, mayRespond, heartbeat.slot == learner.slot,
            let decided = learner.decided
        else { return }
        // The owner has released this ballot, so it gets no grant and is not followed
        // (R18, release).
        guard !voter.voterGuard.isReleased(heartbeat.ballot) else { return }
        // After a start, this host may know the leader before it may grant it a lease (R7, hold-off
        // after a start).
        if node != me, node == decided.leader { follow(heartbeat, of: node, at: now) }
        guard !isHalted else { return }
        if node == decided.leader { extendMemberListValidity(by: heartbeat, at: now) }
        var after: RecordID?
        let grants = isVoter || heartbeat.isForFutureVoter
        if grants {
            guard mayLead(node) else { return refuse(node, heartbeat.ballot, .ineligible) }
            let wait = voter.voterGuard.wait(of: node, promised: voter.promised, at: now)
            if let refusal = voter.refusal(of: heartbeat.ballot, wait: wait) {
                return send(to: node, .refuse(refusal))
            }
            after = voter.grant(heartbeat, &recordState, at: now)
            if node != me { yieldBallots(for: heartbeat.ballot) }
        }
        let alsoHears = downMembersStillHeard(of: decided, at: now)
        var ack = Ack(
            ballot: heartbeat.ballot,
            slot: heartbeat.slot,
            sentAt: heartbeat.sentAt,
            lease: grants ? heartbeat.lease : .zero,
            durableSlot: recordState.decided?.slot ?? 0,
            writeNumber: recordState.number(after),
            alsoHears: alsoHears,
            leaderAddress: newAddress(of: node, by: decided),
            hints: ackHints(alsoHears: alsoHears, at: now)
        )
        ack.tableVersion = heardTable.version(under: heartbeat.ballot)
        send(to: node, .ack(ack), after: after)
    }

    /// Records what the leader's heartbeat says about the leader and the members. If the leader
    /// has a lease, this host stops looking for a leader and stops repeating its own Release. It
    /// halts if the table shows that it runs on an old image of its disk (R23, copies and old
    /// images).
    private mutating func follow(_ heartbeat: Heartbeat, of node: NodeID, at now: Instant) {
        guard let decided = learner.decided else { return }
        if heartbeat.leaseLeft > .zero {
            // Stop retransmitting the decree, because the leader sends it to any member that still
            // lacks it.
            if heardLeader?.slot != heartbeat.slot { stopResending(.decided) }
            heardLeader = HeardLeader(
                leader: node,
                slot: heartbeat.slot,
                until: now + heartbeat.leaseLeft,
                ticket: Ticket(ballot: heartbeat.ballot, sentAt: heartbeat.sentAt),
                applicants: heartbeat.applicants,
                report: HeardState(heartbeat, after: heardLeader?.report, at: now)
            )
            publishing.leaderHeard(in: heartbeat.slot)
            postponeContact(until: now + heartbeat.leaseLeft)
            candidate.leaderHeard()
            leader.demand.end()
            endRelease(at: now)
            withPeer(node) { $0.report.leads(at: now) }
            if let state = heardLeader?.report?.state { policy.observe(state, on: node, at: now) }
        }
        let members = decided.state.members
        guard let table = heardTable.merge(heartbeat, of: members) else {
            let index = decided.state.index(of: me)
            if let own = heartbeat.changes?.entries.first(where: { $0.index == index }) {
                checkForRollback(told: own.entry.writeNumber, by: node)
            }
            return
        }
        let window = settings.livenessWindow
        let heardSince = now - window
        for (member, entry) in zip(members, table) {
            if member.id == me {
                checkForRollback(told: entry.writeNumber, by: node)
            } else {
                withPeer(member.id) {
                    $0.described(by: entry, of: heartbeat, window: window, at: now)
                    if entry.isHeard { $0.seenInCluster(at: heardSince) }
                }
            }
        }
    }

    /// Tells a candidate whether this host would vote for it. The reply promises nothing, so
    /// nothing is written (R19, canvass).
    mutating func handleCanvass(_ canvass: Canvass, from node: NodeID, at now: Instant) {
        withPeer(node) { $0.report.read(canvass, at: now) }
        let serves: Bool
        let wait = voter.voterGuard.waitOfProposer(node, promised: voter.promised, at: now)
        let blank = founding.blank(own.member)
        if learner.decided == nil {
            serves = blank != nil && mayRespond
            checkList(canvass.list, canvass.names, of: node)
        } else {
            checkLatecomer(canvass.names, node)
            serves = isVoter && mayRespond && mayLead(node) && wait == .zero
        }
        let reply = CanvassReply(
            durableSlot: recordState.decided?.slot ?? 0,
            promised: voter.promised,
            freeIn: wait,
            serves: serves,
            blank: blank,
            endedPause: acceptedEndOfPause
        )
        send(to: node, .canvassReply(reply))
    }

    /// Reports a message that was dropped because it contradicts what is known. The sender repeats
    /// the message, so this is reported once a minute at most.
    mutating func contradicted(by node: NodeID, _ what: String, at now: Instant) {
        guard node != me else { return emit(.contradiction(node, what)) }
        let shouldReport = withPeer(node) { $0.contradicted(at: now) }
        if shouldReport { emit(.contradiction(node, what)) }
    }
}
