// SPDX-License-Identifier: Apache-2.0

import Paxos

// Which members get and lose a vote without a command (R21).
//
// electd cannot tell a host that is down for a while from one that is gone, so each host says
// whether it stays. A permanent host never loses its vote automatically. A passing host is
// forgotten when it stays down, never raises the votes that three or more voters need, and votes only
// while no permanent host waits.
//
//      observer ── asks for a vote ──▶ waits ── promoted, or a vote is vacated ──▶ voter
//          └──────────── passing, and down for its time: forgotten ◀─────────────────┘

extension Member {
    /// How long it may be down before it is forgotten; nil for a permanent host.
    public var forgetAfter: Span? {
        labels.first { $0.key == ForgetAfter.label }.flatMap { ForgetAfter.time($0.value) }
    }

    package var isPassing: Bool { forgetAfter != nil }

    package var wantsVote: Bool { (asked?.votes ?? false) && !role.votes && isUp }
}

extension ClusterState {
    /// The places of the members that wait for a vote, the permanent ones first. A drained member is
    /// left out, because it is about to be shut down and would never be forgotten.
    var waiting: [Int] {
        let all = members.indices.filter { members[$0].wantsVote && !members[$0].isDrained }
        return all.filter { !members[$0].isPassing } + all.filter { members[$0].isPassing }
    }

    /// The members that make the next odd number of voters; empty if there are too few.
    fileprivate func promotion(where isFit: (Member) -> Bool) -> [Int] {
        let count = voters.count
        let size = count.isMultiple(of: 2) ? 1 : 2
        guard settings.autoPromote, count + size <= Int(settings.maxVoters) else { return [] }
        let takesPassing = count < 3 || size == 1
        let able = waiting.filter { (takesPassing || !members[$0].isPassing) && isFit(members[$0]) }
        return able.count >= size ? Array(able.prefix(size)) : []
    }

    /// A permanent member that waits, and the passing voter whose vote it takes: one that is down or
    /// drained if possible. The leader keeps its vote, because the exchange is not worth moving the job.
    fileprivate func exchange(where isFit: (Member) -> Bool) -> (taker: Int, giver: Int)? {
        guard settings.autoPromote else { return nil }
        for taker in waiting where !members[taker].isPassing && isFit(members[taker]) {
            let givers = members.indices.filter { at in
                let member = members[at]
                return member.isPassing && member.role == members[taker].asked
                    && member.id != leader && (members[taker].priority > 0 || !member.mayLead)
            }
            let giver =
                givers.first { !members[$0].isUp } ?? givers.first { members[$0].isDrained }
                ?? givers.last
            if let giver { return (taker, giver) }
        }
        return nil
    }

    /// Whether observers will become voters as soon as they have answered enough heartbeats.
    package var expectsPromotion: Bool {
        !promotion { _ in true }.isEmpty || exchange { _ in true } != nil
    }

    mutating func promote(_ at: Int) {
        (members[at].role, members[at].asked) = (members[at].asked ?? .observer, nil)
    }

    /// The members that could take a vote of this role, which is vacant in this state.
    func replacements(to role: Role) -> [Int] {
        guard settings.autoPromote, voters.count < Int(settings.maxVoters) else { return [] }
        return waiting.filter { members[$0].asked == role }
    }
}

// Each function returns nil if there is nothing to change.
extension ChangeRules {
    /// Gives a vote to observers that asked for it, so that the number of voters is odd.
    func promoting(_ next: ClusterState) -> ClusterState? {
        let promoted = next.promotion { isFit($0.id) }
        guard !promoted.isEmpty else { return nil }
        var state = next
        for at in promoted { state.promote(at) }
        state.cause = .promoted
        return hasQuorum(state) ? state : nil
    }

    /// Moves a vote from a passing member to a permanent one. The passing member then waits.
    func exchanging(_ next: ClusterState) -> ClusterState? {
        guard let (taker, giver) = next.exchange(where: { isFit($0.id) }) else { return nil }
        var state = next
        state.promote(taker)
        state.members[giver].asked = next.members[giver].role
        state.members[giver].role = .observer
        state.cause = .promoted
        guard hasQuorum(state) else { return nil }
        return state
    }

    /// Removes the first of these members that `remove` would without force, unless fewer than
    /// three voters would be left.
    func forgetting(oneOf due: [Member], _ next: ClusterState) -> ClusterState? {
        for member in due {
            guard let state = try? change(next, by: .remove(name: member.id.name), force: false)
            else { continue }
            if !member.role.votes || state.voters.count >= 3 { return state }
        }
        return nil
    }
}

extension Replica {
    /// Removes a passing member that has been down for its time. Nothing is forgotten while an
    /// operator is at work, or if the host could not return by itself.
    func forgetMember(_ next: ClusterState, after decided: Decree, at now: Instant) -> ClusterState?
    {
        guard next.pause == nil, next.settings.admission == .open else { return nil }
        let due = next.members.filter { member in
            guard !member.isUp, !member.isDrained, let time = member.forgetAfter,
                let since = peer(member.id)?.liveness.downSince
            else { return false }
            return now - since >= time
        }
        return due.isEmpty ? nil : rules(after: decided, at: now).forgetting(oneOf: due, next)
    }

    /// Whether this decree shows that this passing host was removed in its absence. Then it asks to
    /// join again, with the same identity and all its promises.
    func isForgotten(by decree: Decree) -> Bool {
        guard !hasAskedToLeave else { return false }
        // A founder may have missed even the first decree.
        let entry = learner.decided.map { $0.state.member(me) } ?? own.member
        guard decree.state.member(me) == nil, entry?.isPassing ?? false else { return false }
        let isCommanded = decree.slot == learner.slot + 1 && !decree.state.askedBy.isEmpty
        return !isCommanded || publishing.announced.standing == .unsure
    }
}
