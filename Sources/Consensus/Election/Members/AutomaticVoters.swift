// SPDX-License-Identifier: Apache-2.0

import Paxos

// Decides which members get and lose a vote automatically.
//
// electd cannot tell a host that is down for a while from one that is gone for good, so each host
// declares whether it is permanent or ephemeral. A permanent member never
// loses its vote automatically. An ephemeral member is removed, or *forgotten*, when it stays down.
// Once there are three voters, it is promoted only if that does not enlarge the quorum. Unless it
// leads, it also gives up its vote to a permanent member that waits for the same role.
//
//      observer ── asks for a vote ──▶ waits ── promoted, or a vote is vacated ──▶ voter
//          └────────── ephemeral, and down for its time: forgotten ◀─────────────────┘

extension MemberEntry {
    /// How long an ephemeral member may be down before it is removed; nil for a permanent member.
    public var forgetAfter: TimeSpan? {
        labels.first { $0.key == ForgetAfter.label }.flatMap { ForgetAfter.time($0.value) }
    }

    package var isEphemeral: Bool { forgetAfter != nil }

    package var wantsVote: Bool { (asked?.votes ?? false) && !role.votes && isUp }
}

extension ClusterState {
    /// The indices of the members that wait for a vote, the permanent ones first. A drained member
    /// is left out, because it is about to be shut down and would never be removed automatically.
    var waiting: [Int] {
        let all = members.indices.filter { members[$0].wantsVote && !members[$0].isDrained }
        return all.filter { !members[$0].isEphemeral } + all.filter { members[$0].isEphemeral }
    }

    /// The indices of the one or two members whose promotion gives the next odd number of voters.
    /// Empty if too few are fit, or if the settings forbid it. A recovered witness does not wait for
    /// a second server, because the job needs the first one.
    fileprivate func promotion(where isFit: (MemberEntry) -> Bool) -> [Int] {
        let count = voters.count
        guard settings.autoPromote, count < Int(settings.maxVoters) else { return [] }
        if count == 1, members.contains(where: \.isRecoveredWitness) {
            let server = waiting.first {
                members[$0].asked == .voter && members[$0].priority > 0 && isFit(members[$0])
            }
            if let server { return [server] }
        }
        let size = count.isMultiple(of: 2) ? 1 : 2
        guard count + size <= Int(settings.maxVoters) else { return [] }
        let allowsEphemeral = count < 3 || size == 1
        let able = waiting.filter {
            (allowsEphemeral || !members[$0].isEphemeral) && isFit(members[$0])
        }
        return able.count >= size ? Array(able.prefix(size)) : []
    }

    /// Finds a permanent member that waits for a vote, and an ephemeral voter that should give up
    /// its vote to it, preferably one that is down or drained. The leader keeps its vote, because
    /// the exchange is not worth moving the job.
    fileprivate func exchange(where isFit: (MemberEntry) -> Bool) -> (taker: Int, giver: Int)? {
        guard settings.autoPromote else { return nil }
        for taker in waiting where !members[taker].isEphemeral && isFit(members[taker]) {
            let givers = members.indices.filter { index in
                let member = members[index]
                return member.isEphemeral && member.role == members[taker].asked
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

    mutating func promote(_ index: Int) {
        members[index].role = members[index].asked ?? .observer
        members[index].asked = nil
    }

    /// The indices of the waiting members that could be promoted to this role, after a voter that
    /// had it was removed from this state.
    func replacements(to role: VotingRole) -> [Int] {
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
        for index in promoted { state.promote(index) }
        state.cause = .promoted
        return hasQuorum(state) ? state : nil
    }

    /// Moves a vote from an ephemeral member to a permanent one. The ephemeral member becomes an
    /// observer that waits for a vote again.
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

    /// Removes the first of these members whose removal passes the checks of `electctl remove`
    /// without `--force`. A voter is removed only if at least three voters remain.
    func forgetting(oneOf due: [MemberEntry], _ next: ClusterState) -> ClusterState? {
        for member in due {
            guard let state = try? change(next, by: .remove(name: member.id.name), force: false)
            else { continue }
            if !member.role.votes || state.voters.count >= 3 { return state }
        }
        return nil
    }
}

extension Replica {
    /// Removes an ephemeral member that has been down for its `forgetAfter` time. A pause or a
    /// drain prevents that, because it shows that an operator is at work. So does admission by
    /// approval, because the host could not rejoin by itself.
    func forgetMember(_ next: ClusterState, after decided: Decree, at now: Instant) -> ClusterState?
    {
        guard next.pause == nil, next.settings.admission == .open else { return nil }
        // A new leader has yet to learn whom the others hear.
        guard now - maintenance.since >= settings.lease else { return nil }
        let due = next.members.filter { member in
            guard !member.isUp, !member.isDrained, let time = member.forgetAfter,
                let since = peer(member.id)?.liveness.downSince
            else { return false }
            return now - since >= time && isAbsent(member, at: now)
        }
        return due.isEmpty ? nil : rules(after: decided, at: now).forgetting(oneOf: due, next)
    }

    /// Whether the decree shows that this host, an ephemeral member, was removed in its absence. It
    /// then asks to join again, with the same identity and all its promises.
    func isForgotten(by decree: Decree, after previous: Decree?) -> Bool {
        guard !hasAskedToLeave else { return false }
        // An initial member may have missed even the first decree; use its configured entry then.
        let entry = previous.map { $0.state.member(me) } ?? own.member
        guard decree.state.member(me) == nil, entry?.isEphemeral ?? false else { return false }
        let isNext = decree.slot == (previous?.slot ?? 0) + 1
        let isCommanded = isNext && decree.state.initiator != .proposer
        return !isCommanded || publishing.announced.standing == .unsure
    }
}
