// SPDX-License-Identifier: Apache-2.0

import Paxos

/// Decides when this host tries to lead, and under which ballot.
///
///     no leader heard ── canvass ── a majority is free ── its turn in the succession ── ballot
///                          ▲                                                              │
///                          └────────── random back-off, longer each time ◀── refused ─────┘
struct Candidate: Hashable, Sendable {
    /// The highest round that other hosts have shown. The next ballot is higher (R3).
    private(set) var highestRound: UInt64 = 0
    private(set) var backoffUntil = Instant.zero
    private(set) var setbacks: UInt64 = 0
    /// The leader that has released its lease, or whose process is gone.
    private(set) var departedLeader: NodeID?
    private(set) var departureCause = Cause.stop
    private(set) var successor: NodeID?
    /// Why the leader of the newest decree has given up without a Release.
    var resignation: Resignation?
    /// The longest time in which a voter has answered a canvass of this election.
    private(set) var slowestAnswer = Span.zero
    var contactRetry = ContactRetry()
    var contest = Contest()
    var stepDown: StepDown?
    private var pause = PauseSeen()

    mutating func note(_ ballot: Ballot) { highestRound = max(highestRound, ballot.round) }

    /// Nil if other hosts would refuse every higher round.
    func nextBallot(of me: NodeID, after promised: Ballot) -> Ballot? {
        let round = max(highestRound, promised.round) + 1
        return round < Ballot.heardLimit ? Ballot(round: round, owner: me) : nil
    }

    mutating func answered(after time: Span) { slowestAnswer = max(slowestAnswer, time) }

    mutating func wait(until end: Instant) { backoffUntil = max(backoffUntil, end) }

    /// Waits a random time after a ballot that failed. The limit of that time doubles with each
    /// such ballot, up to two leases.
    mutating func backOff(step: Span, lease: Span, _ random: inout SplitMix64, at now: Instant) {
        setbacks = min(setbacks + 1, 6)
        let bound = Backoff(from: step, to: lease * 2).delay(doublings: Int(setbacks)).nanoseconds
        wait(until: now + Span(nanoseconds: Int64(random.below(UInt64(bound)))))
    }

    mutating func note(_ decree: Decree) {
        slowestAnswer = .zero
        if successor == decree.leader || decree.leader != departedLeader { departedLeader = nil }
        if successor != decree.leader { successor = nil }
    }

    /// A majority has served this host's ballot.
    mutating func succeeded() { (setbacks, contest) = (0, Contest()) }

    /// Another node's decree names this host, so it need not wait for a ballot (R18, R21).
    mutating func nominated() { (backoffUntil, contest) = (.zero, Contest()) }

    mutating func leaderHeard() {
        slowestAnswer = .zero
        (departedLeader, successor, setbacks, contest) = (nil, nil, 0, Contest())
        resignation = nil
    }

    /// A leader whose disk has failed may stop afterwards, so the first reason counts.
    mutating func leaderResigned(_ why: Resignation) { resignation = resignation ?? why }

    /// The leader has released nothing, so its lease must expire first.
    mutating func leaderCrashed(_ node: NodeID) {
        if departedLeader != node { (departedLeader, departureCause) = (node, .expired) }
        if successor == node { backoffUntil = .zero }
    }

    /// The named successor has until `end` to begin, because its disk may be slow. The Release may
    /// arrive more than once.
    mutating func leaderReleased(_ release: Release, me: NodeID, until end: Instant) {
        departedLeader = release.ballot.owner
        departureCause = release.isUnfit ? .unhealthy : .stop
        if let named = release.successor, named != me {
            if successor != named { backoffUntil = end }
        } else {
            backoffUntil = .zero
        }
        (successor, contest) = (release.successor, Contest())
    }

    /// This host may lead again, but until `end` the other candidates go first.
    mutating func resigned(_ me: NodeID, until end: Instant) {
        wait(until: end)
        departedLeader = me
    }

    mutating func notePause(_ agreed: Pause?, at now: Instant) {
        guard let agreed, agreed.since != pause.since else { return }
        pause = PauseSeen(since: agreed.since, until: now + agreed.span)
    }

    func end(of agreed: Pause?, at now: Instant) -> Instant? {
        guard agreed?.since == pause.since else { return nil }
        return pause.until > now ? pause.until : nil
    }

    mutating func endPause() { pause.until = .zero }

    /// The longest wait before a bound voter is asked again. It is limited because the leader may
    /// release the voter early. If the leader has done so, the voter has only missed the Release,
    /// and the wait is short.
    func askAgainAfter(_ settings: Settings) -> Span {
        departureCause != .expired && departedLeader != nil
            ? settings.heartbeat / 2 : settings.lease * 2
    }

    func rank(
        of me: NodeID,
        by decided: Decree,
        _ canvassing: Canvassing,
        _ differences: [UnitDifference]
    ) -> Int {
        if successor == me { return 0 }
        let isPresent =
            canvassing.reply(of: decided.leader) != nil && decided.leader != departedLeader
        return Succession.rank(of: me, by: decided, leaderIsPresent: isPresent, differences)
    }

    mutating func forgetIncidentals(promised: Ballot, at now: Instant) {
        note(promised)
        (setbacks, slowestAnswer, contactRetry) = (0, .zero, ContactRetry(due: .never))
        if backoffUntil <= now { backoffUntil = .zero }
        if pause.until <= now { pause.until = .zero }
    }
}

/// A pause of elections, as this run counts it.
struct PauseSeen: Hashable, Sendable {
    var since: Slot = 0
    var until = Instant.zero
}

/// The state of canvassing while this host may not become a candidate.
struct ContactRetry: Hashable, Sendable {
    private(set) var due = Instant.zero
    /// Whether any node was asked since a leader was last heard.
    private(set) var hasAsked = false
    /// Selects one of the members without a vote, another one each time.
    private(set) var turn = 0

    mutating func postpone(until end: Instant) { due = max(due, end) }

    mutating func asked(next: Instant) { (due, hasAsked) = (next, true) }

    /// Returns whether open requests are no longer needed.
    mutating func leaderHeard(next: Instant, isResting: Bool) -> Bool {
        defer { (due, hasAsked) = (next, hasAsked && !isResting) }
        return hasAsked && isResting
    }

    mutating func next(of members: [Member]) -> NodeID {
        turn += 1
        return members[turn % members.count].id
    }
}

/// The answers to a canvass (R19).
struct Canvassing: Hashable, Sendable {
    struct Reply: Hashable, Sendable {
        let node: NodeID
        let reply: CanvassReply
        let at: Instant

        /// When the node will be free, or should be asked again. A free node that still does not
        /// serve this host lags, or has not been greeted yet. A short delay keeps this host from
        /// asking as fast as the node answers.
        func freeAt(askAgain: Span) -> Instant {
            if reply.serves { return at }
            if reply.freeIn > .zero { return at + min(reply.freeIn, askAgain) }
            return at + RoundTrip.beforeAnySample
        }
    }

    let slot: Slot
    let since: Instant
    private(set) var replies: [Reply] = []

    mutating func note(_ reply: CanvassReply, of node: NodeID, at now: Instant) {
        replies.removeAll { $0.node == node }
        replies.append(Reply(node: node, reply: reply, at: now))
    }

    func reply(of node: NodeID) -> Reply? {
        place(of: node).map { replies[$0] }
    }

    func freeAt(of node: NodeID, askAgain: Span) -> Instant? {
        place(of: node).map { replies[$0].freeAt(askAgain: askAgain) }
    }

    /// When a majority will be free, or should be asked again; nil before a majority has answered.
    func freeAt(by quorum: Quorum, me: NodeID, ownWait: Span, askAgain: Span) -> Instant? {
        let times = quorum.voters.compactMap { voter in
            voter == me ? since + ownWait : freeAt(of: voter, askAgain: askAgain)
        }
        return times.count < quorum.needed ? nil : times.sorted()[quorum.needed - 1]
    }

    func isServed(by quorum: Quorum, me: NodeID) -> Bool {
        quorum.isMet { voter in voter == me || reply(of: voter)?.reply.serves ?? false }
    }

    /// An index, because a reply is large.
    private func place(of node: NodeID) -> Int? {
        for at in replies.indices where replies[at].node == node { return at }
        return nil
    }

    mutating func forgetIncidentals() { replies.sort { $0.node < $1.node } }
}

/// The order in which hosts try to lead, so that candidates do not block each other (hazard 4).
///
/// All hosts compute the same order from the same decree: by priority, then by the number of units
/// that they lack, then by the order of the members. Each host waits one step longer than the one
/// before it, and hears of that candidate meanwhile.
package enum Succession {
    /// How many candidates go before `node`.
    ///
    /// The leader of the decree goes first if it is present, because it may only have restarted.
    static func rank(
        of node: NodeID,
        by decree: Decree,
        leaderIsPresent present: Bool,
        _ differences: [UnitDifference] = []
    ) -> Int {
        if decree.leader == node { return 0 }
        let members = decree.state.members
        guard let own = decree.state.place(of: node) else { return members.count }
        func tieBreaker(_ at: Int) -> (Int, Int) {
            (differences.count(missingOn: members[at].id), at)
        }
        var rank = present ? 1 : 0
        for at in members.indices where at != own {
            guard members[at].mayLead, members[at].isUp, members[at].id != decree.leader else {
                continue
            }
            let goesFirst =
                members[at].priority > members[own].priority
                || (members[at].priority == members[own].priority
                    && tieBreaker(at) < tieBreaker(own))
            if goesFirst || !members[own].isUp { rank += 1 }
        }
        return rank
    }

    static func successors(of decree: Decree, _ differences: [UnitDifference] = []) -> [NodeID] {
        decree.state.members
            .filter { $0.mayLead && $0.isUp && $0.id != decree.leader }
            .map(\.id)
            .sorted {
                rank(of: $0, by: decree, leaderIsPresent: false, differences)
                    < rank(of: $1, by: decree, leaderIsPresent: false, differences)
            }
    }

    /// The longest time without a leader after a failure, and the parts of it in addition to the
    /// lease. This assumes that no message is lost and that at most one candidate is down.
    package static func longestFailover(
        lease: Span,
        roundTrip: Span,
        sync: Span,
        candidates: Int
    ) -> (time: Span, sum: String) {
        // The first candidate may be the one that is down. The last one waits for all before it.
        let steps = max(0, candidates - 2)
        let wait = step(roundTrip: roundTrip, sync: sync, lease: lease) * steps
        return (
            lease + roundTrip * 3 + sync * 4 + wait,
            "3 round trips + 4 syncs + \(steps) stagger\(steps == 1 ? "" : "s")"
        )
    }

    /// How long a candidate waits for the one before it (hazard 4). Without the upper limit, one
    /// sync that hung would delay elections long afterwards.
    package static func step(roundTrip: Span, sync: Span, lease: Span) -> Span {
        min(max(.milliseconds(5), roundTrip * 2 + sync * 4), lease)
    }
}
