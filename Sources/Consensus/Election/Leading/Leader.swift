// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The proposer's side of a replica: its ballots, the grants that voters have given under them, and
/// its current proposal. The leader counts each grant from when it sent the request, so its lease
/// ends before the grant expires at the voter (R15, heartbeats and grants):
///
///     leader ── heartbeat, sent at 100 ──▶ voter   granted until 102 + lease
///     leader ◀──── ack of 100 ──────────── voter   counted until 100 + lease - clock error
struct Leader: Hashable, Sendable {
    /// The ballots in use, oldest first. An older ballot is kept until the lease that was granted
    /// under it expires (R14, who leads).
    private(set) var ballots: [LeaderBallot] = []
    private(set) var proposal: AcceptRequest?
    /// Set while the proposal is chosen, but this host delays learning it (R24, change of voters).
    private(set) var transition: Transition?
    private(set) var nextHeartbeat = Instant.zero
    var renewal = Renewal()
    var demand = LeaseDemand()
    var joins = JoinBurst()
    /// Whether programs of this host hold its leadership.
    private(set) var isHeld = false
    /// The end of the lease that local programs rely on. While they hold the leadership it never
    /// moves back, because even after a withdrawal they may use the time until then to stop.
    private var publishedEnd = Instant.zero
    private(set) var restarting: Restarting?
    /// The slot of the last decree with which this process changed the voters.
    private(set) var changedVotersIn: Slot?
    private(set) var inherited: Inherited?

    /// A lease taken over from the previous process after a restart. It ends early if a newer
    /// decree is learned.
    struct Inherited: Hashable, Sendable {
        let end: Instant
        let decree: DecreeID
    }

    // The lease.

    mutating func inherit(until end: Instant, by decided: Decree) {
        inherited = Inherited(end: end, decree: decided.id)
    }

    mutating func dropInheritedLease() { inherited = nil }

    /// The end of the lease according to the grants that this process has received, ignoring any
    /// lease inherited across a restart.
    func renewedUntil(by decided: Decree) -> Instant {
        var end = Instant.zero
        for index in ballots.indices {
            end = max(end, ballots[index].leaseEnd(by: decided) ?? .zero)
        }
        return end
    }

    /// When the lease under this decree ends; nil if there is none now. The caller must check that
    /// the decree names this host as the leader (R14, who leads).
    func leaseEnd(by decided: Decree, at now: Instant) -> Instant? {
        var end = renewedUntil(by: decided)
        if let inherited, inherited.decree == decided.id { end = max(end, inherited.end) }
        if let limit = transition?.leaseLimit { end = min(end, limit) }
        return end > now ? end : nil
    }

    /// The decree whose voters the leader needs in order to extend its lease. That is normally the
    /// newest decree, but it is the next one while a transition waits for the new voters to catch
    /// up.
    func renewing(_ decided: Decree) -> Decree {
        if let transition, transition.leaseLimit != nil { transition.decree } else { decided }
    }

    mutating func scheduleHeartbeat(at due: Instant) { nextHeartbeat = due }

    // A hand-over, and a restart.

    mutating func hold(_ held: Bool) { isHeld = held }

    mutating func beginRestart(grace: Span, until end: Instant, at now: Instant) {
        guard (restarting?.until ?? now) <= now else { return }
        restarting = Restarting(grace: grace, since: now, until: end)
        nextHeartbeat = now
    }

    /// Schedules an immediate heartbeat once the longer lease for a restart has been granted. It
    /// tells the members the new end of the lease, so that they keep following this host while it
    /// restarts.
    mutating func announceGrace(leaseEnd end: Instant?, at now: Instant) {
        guard let restarting, !restarting.isAnnounced, let end,
            end >= restarting.since + restarting.grace
        else { return }
        self.restarting?.isAnnounced = true
        nextHeartbeat = now
    }

    mutating func forgetIncidentals(at now: Instant) {
        demand = LeaseDemand()
        renewal = Renewal()
        joins = JoinBurst()
        if nextHeartbeat <= now { nextHeartbeat = .zero }
    }

    // Keeping the lease during a `Transition` (R24, change of voters).

    mutating func recordPublished(_ answer: Answer) {
        let end = answer.standing == .leader ? answer.validUntil : .zero
        publishedEnd = isHeld ? max(publishedEnd, end) : end
    }

    mutating func beginTransition(to decree: Decree, timeout: Span, at now: Instant) {
        transition = Transition(to: decree, askingUntil: now + timeout)
        nextHeartbeat = now
    }

    /// Advances the transition, and returns whether its decree may be learned now.
    mutating func advanceTransition(of me: NodeID, at now: Instant) -> Bool {
        guard var next = transition else { return false }
        defer { transition = next }
        let granted = next.decree.leader == me ? renewedUntil(by: next.decree) : .zero
        return next.advance(published: publishedEnd, granted: granted, isHeld: isHeld, at: now)
    }

    mutating func abortTransition(at now: Instant) { transition?.abort(at: now) }

    private mutating func endProposal() {
        proposal = nil
        transition = nil
    }

    // Ballots.

    mutating func begin(_ ballot: Ballot, after decided: Decree?, at now: Instant) {
        ballots.removeAll { old in
            decided.flatMap { old.leaseEnd(by: $0) }.map { $0 <= now } ?? true
        }
        ballots.append(LeaderBallot(ballot: ballot))
        endProposal()
    }

    mutating func dropOldBallots(by decided: Decree, at now: Instant) {
        guard ballots.count > 1 else { return }
        let newest = ballots[ballots.count - 1].ballot
        ballots.removeAll { old in
            old.ballot != newest && (old.leaseEnd(by: decided) ?? .zero) <= now
        }
    }

    mutating func abandonBallots() {
        ballots = []
        endProposal()
    }

    /// The ballot to name in a Release: the highest that this host can have used, even before a
    /// restart. This also frees voters that are still bound to the previous process.
    ///
    /// A ballot that is not on disk yet must not be released. After a crash the next process would
    /// take the same ballot, and a delayed Release would end grants that are in use.
    func highestUsed(by me: NodeID, promised: Ballot, isPending: Bool) -> Ballot {
        var highest = Ballot.zero
        for used in ballots where !(isPending && used.ballot == promised) {
            highest = max(highest, used.ballot)
        }
        if promised.owner == me, !isPending { highest = max(highest, promised) }
        return highest
    }

    func isPrepared(for slot: Slot, by quorum: Quorum) -> Bool {
        guard let index = ballots.indices.last else { return false }
        return ballots[index].proposer.isPrepared(for: slot, by: quorum)
    }

    func holds(_ ballot: Ballot) -> Bool { index(of: ballot) != nil }

    private func index(of ballot: Ballot) -> Int? { ballots.firstIndex { $0.ballot == ballot } }

    mutating func receive(_ promise: Promise<Decree>, from node: NodeID) {
        guard let index = index(of: promise.ballot) else { return }
        ballots[index].proposer.receive(promise, from: node)
        ballots[index].recordPromise(of: node)
    }

    /// Records that a voter has refused the newest ballot because it is bound to another node.
    /// Returns whether the remaining voters can still form a quorum.
    mutating func refused(by node: NodeID, of quorum: Quorum) -> Bool {
        guard let index = ballots.indices.last else { return false }
        ballots[index].recordRefusal(of: node)
        return quorum.isMet { !ballots[index].refusedBy.contains($0) }
    }

    /// Phase 2 under the newest ballot (R13, proposing).
    mutating func propose(_ decree: Decree, to quorum: Quorum, lease: Span, at now: Instant) {
        guard let index = ballots.indices.last else { return }
        let accept = ballots[index].proposer.propose(decree, for: decree.slot, quorum: quorum)
        proposal = AcceptRequest(accept: accept, sentAt: now, lease: lease)
    }

    /// Returns the decree if it is chosen now (R12, chosen).
    mutating func receive(_ accepted: Accepted, from node: NodeID, of quorum: Quorum) -> Decree? {
        guard let index = index(of: accepted.ballot) else { return nil }
        ballots[index].proposer.receive(accepted, from: node)
        return ballots[index].proposer.chosen(by: quorum)
    }

    mutating func chose(_ decree: Decree, after before: Decree?, at now: Instant) {
        endProposal()
        nextHeartbeat = now
        if let before, before.quorum != decree.quorum { changedVotersIn = decree.slot }
    }

    mutating func count(_ voter: NodeID, under ballot: Ballot, until end: Instant) {
        if let index = index(of: ballot) { ballots[index].count(voter, until: end) }
    }

    /// Sets the deadline by which the newest ballot must get a lease (R17, a leader that hears
    /// nothing).
    mutating func resetBallotDeadline(until end: Instant) {
        if let index = ballots.indices.last { ballots[index].deadline = end }
    }

    mutating func shortenBallotDeadline(to end: Instant) {
        if let index = ballots.indices.last {
            ballots[index].deadline = min(ballots[index].deadline, end)
        }
    }

    /// Returns whether this is the first request for grants under the newest ballot.
    mutating func markGrantsRequested() -> Bool {
        guard let index = ballots.indices.last, !ballots[index].hasAsked else { return false }
        ballots[index].hasAsked = true
        return true
    }

    /// When the newest ballot is given up: never before its lease has ended (R17, a leader that
    /// hears nothing).
    func giveUpDue(_ quorum: Quorum?) -> Instant {
        guard let index = ballots.indices.last else { return .never }
        guard let quorum else { return ballots[index].deadline }
        return max(ballots[index].deadline, ballots[index].grantedUntil(by: quorum) ?? .zero)
    }
}

/// One of this host's ballots, with the grants received under it. Grants under different ballots
/// are never combined into a majority (R14, who leads).
struct LeaderBallot: Hashable, Sendable {
    private struct Grant: Hashable, Sendable {
        let voter: NodeID
        let until: Instant

        func isBefore(_ other: Grant) -> Bool {
            until == other.until ? voter < other.voter : until > other.until
        }
    }

    var proposer: Proposer<Decree>
    /// When the ballot is given up, unless a majority grants a lease under it (R17, a leader that
    /// hears nothing). The time begins when the ballot is on disk. It begins again with the first
    /// Accept or Heartbeat, and with a decree that names this host or new voters.
    fileprivate(set) var deadline = Instant.never
    fileprivate var hasAsked = false
    /// Voters that are bound to another node. If too few others remain, the ballot cannot succeed.
    private(set) var refusedBy: [NodeID] = []
    /// The grant that lasts longest comes first.
    private var grants: [Grant] = []

    init(ballot: Ballot) { proposer = Proposer(ballot: ballot) }

    var ballot: Ballot { proposer.ballot }

    mutating func recordRefusal(of voter: NodeID) {
        guard !refusedBy.contains(voter) else { return }
        refusedBy.append(voter)
        refusedBy.sort()
    }

    mutating func recordPromise(of voter: NodeID) { refusedBy.removeAll { $0 == voter } }

    mutating func count(_ voter: NodeID, until end: Instant) {
        if let index = grants.firstIndex(where: { $0.voter == voter }) {
            guard grants[index].until < end else { return }
            grants.remove(at: index)
        }
        let grant = Grant(voter: voter, until: end)
        grants.insert(grant, at: grants.firstIndex { grant.isBefore($0) } ?? grants.endIndex)
    }

    func hasGrant(of voter: NodeID, at now: Instant) -> Bool {
        grants.contains { $0.voter == voter && $0.until > now }
    }

    /// Until when a majority of these voters has granted a lease. This is the second of the two
    /// conditions for leading (R14, who leads).
    func grantedUntil(by quorum: Quorum) -> Instant? {
        var missing = quorum.needed
        for grant in grants where quorum.contains(grant.voter) {
            missing -= 1
            if missing == 0 { return grant.until }
        }
        return nil
    }

    /// When the lease under this ballot ends. Nil unless a majority of the decree's voters has
    /// granted a lease, and a majority has promised without reporting a value for the next slot
    /// (R14, who leads).
    func leaseEnd(by decree: Decree) -> Instant? {
        guard let end = grantedUntil(by: decree.quorum),
            proposer.isClear(for: decree.slot + 1, by: decree.quorum)
        else { return nil }
        return end
    }
}

/// A restart that is being prepared.
///
/// A leader keeps its leadership and its epoch while its process restarts, for example for an
/// upgrade: its lease page and its grants outlive the process. First it asks for a longer lease,
/// the grace. If the host does not return, there is no leader until the grace has ended.
///
///      asked ──▶ heartbeats for the grace ──▶ a majority has granted it ──▶ the others are told
///        └────────── a lease at most: then it ends with what it has ──────────────┘
struct Restarting: Hashable, Sendable {
    let grace: Span
    /// When this host began to ask for the grace.
    let since: Instant
    /// The time after which the restart goes ahead even if the longer lease has not been granted.
    let until: Instant
    /// Whether the other hosts have been sent the end of the grace.
    fileprivate(set) var isAnnounced = false
}
