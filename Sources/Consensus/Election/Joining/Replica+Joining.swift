// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Paxos

extension Replica {
    // The host that asks.

    var isJoining: Bool {
        learner.decided != nil && phase == .resting && !isStopping && !isMember(me)
    }

    var joinDue: Instant? {
        isJoining ? joining.due(heard: heardLeader, interval: settings.contactInterval) : nil
    }

    mutating func askToJoin(at now: Instant) {
        guard let decided = learner.decided else { return }
        let window = settings.contactWindow
        let hearsVoter = electorate.contains { isHeard($0, within: window, at: now) }
        if joining.isUnanswered, !hearsVoter { canvassNextObserver() }
        let asked = joining.ask(by: decided, interval: settings.contactInterval, at: now)
        stopResending(.join)
        var join = Join(member: own.member, versions: own.versions)
        if let old = decided.state.member(named: me.name),
            let since = peer(old.id)?.liveness.downSince
        {
            join.waited = min(now - since, Join.longestWait)
        }
        ask(asked, .join, .join(join), at: now)
    }

    mutating func handleJoinAnswer(_ answer: JoinAnswer, from node: NodeID, at now: Instant) {
        stopResending(.join, to: node)
        guard isJoining else { return }
        joining.answered(answer, heartbeat: settings.heartbeat, at: now)
        guard case .refused(let reason) = answer else { return }
        let shouldReport = joining.refusal.shouldReport(reason, at: now)
        if shouldReport { emit(.joinRefused(node, reason)) }
    }

    // The leader.

    func applicants(at now: Instant) -> [String] {
        guard leaseEnd(at: now) != nil else { return heardLeader(at: now)?.applicants ?? [] }
        return learner.decided.map { admissions.applicants(in: $0.state, at: now) } ?? []
    }

    mutating func handleJoin(_ join: Join, from node: NodeID, at now: Instant) {
        guard let state = learner.decided?.state, join.member.id == node, !isMember(node) else {
            return
        }
        guard acceptsCommands(at: now) else { return send(to: node, .joinAnswer(.notLeader)) }
        let isInUse = state.member(named: node.name).map { !isAbsent($0, at: now) } ?? false
        let limits = own.limits
        switch admissions.receive(join, isNameInUse: isInUse, in: state, limits: limits, at: now) {
        case .admit: maintenance.scheduleCheck(at: now)
        case .watch: send(to: node, .joinAnswer(.watched))
        case .refuse(let reason): refuseJoin(of: node, reason, at: now)
        }
    }

    /// The hosts that ask for the name of a living member. That member must have been heard since
    /// the first request, because a host that has just lost its disk is refused in the same way.
    func namesakes(at now: Instant) -> [Namesake] {
        admissions.namesakes.filter { namesake in
            guard now - namesake.askedAt <= Admissions.timeout, !isMember(namesake.id),
                let old = learner.decided?.state.member(named: namesake.id.name)
            else { return false }
            let window: TimeSpan = min(now - namesake.since, settings.livenessWindow)
            return isHeard(old.id, within: window, at: now)
                || peer(old.id).map { isCutOff($0, at: now) } == true
        }.sorted { $0.since < $1.since }
    }

    mutating func refuseJoin(of node: NodeID, _ reason: String, at now: Instant) {
        send(to: node, .joinAnswer(.refused(reason)))
        let shouldReport = withPeer(node) { $0.joinRefusal.shouldReport(reason, at: now) }
        if shouldReport { emit(.joinRefused(node, reason)) }
    }

    mutating func dropJoiners(at now: Instant) {
        for joiner in admissions.joiners {
            let node = joiner.member.id
            let answered = peer(node)?.heartbeatHistory.answeredAt ?? .zero
            if now - max(joiner.askedAt, answered) > Admissions.timeout {
                admissions.dropJoiner(node)
            } else if let objection = settings.objection(toVersionsOf: node.name, joiner.versions) {
                // The cluster has changed its version since the host asked.
                refuseJoin(of: node, objection, at: now)
                admissions.dropJoiner(node)
            }
        }
    }

    func newMembers(
        _ next: ClusterState,
        after decided: Decree,
        at now: Instant
    ) -> ClusterState? {
        guard !admissions.joiners.isEmpty || next.members.contains(where: \.wantsVote) else {
            return nil
        }
        let rules = rules(after: decided, at: now)
        if let state = rules.admitting(next) { return state }
        if settings.replacesAutomatically {
            let state = rules.replacing(next) { joiner in
                guard let old = joiner.oldIdentity.flatMap(next.member) else { return false }
                let isDue =
                    !Admissions.isReserved(old, from: joiner.member, in: next)
                    || now - joiner.since >= own.limits.nameReservationTime
                return isDue && isAbsent(old, at: now)
            }
            if let state { return state }
        }
        return rules.promoting(next) ?? rules.exchanging(next)
    }
}
