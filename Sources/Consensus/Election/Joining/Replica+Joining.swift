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

    /// Whether a new identity replaces the old one of the same name without a command. That is
    /// never so if hosts need an operator's approval, because any host can claim a name.
    private var replacesAutomatically: Bool { settings.autoReplace && settings.admission == .open }

    func applicants(at now: Instant) -> [String] {
        guard leaseEnd(at: now) != nil else { return heardLeader(at: now)?.applicants ?? [] }
        // Omit an applicant if a member of that name is up, for example because its old disk is
        // back.
        return maintenance.applicants.filter { applicant in
            let namesake = learner.decided?.state.member(named: applicant.id.name)
            return now - applicant.askedAt <= Maintenance.joinTimeout && !(namesake?.isUp ?? false)
                && !isMember(applicant.id)
        }
        .map(\.id.name)
    }

    mutating func handleJoin(_ join: Join, from node: NodeID, at now: Instant) {
        guard let decided = learner.decided, join.member.id == node, !isMember(node) else { return }
        guard acceptsCommands(at: now) else { return send(to: node, .joinAnswer(.notLeader)) }
        if let objection = objection(to: join, decided.state) {
            if isUnannounced(node.name, in: decided.state) {
                maintenance.recordApplicant(node, at: now)
            }
            return refuseJoin(of: node, objection, at: now)
        }
        let old = decided.state.member(named: node.name)
        if let old, !isAbsent(old, at: now) {
            return refuseName(of: old, to: join.member, in: decided.state, at: now)
        }
        maintenance.recordJoin(join, replacing: old?.id, at: now)
        guard let old else { return }
        if replacesAutomatically, !isReserved(old, from: join.member, in: decided.state) {
            return send(to: node, .joinAnswer(.watched))
        }
        maintenance.recordApplicant(node, at: now)
        let command = "run \(command: "electctl replace \(node) --by \(node)")"
        refuseJoin(
            of: node,
            replacesAutomatically
                ? "\(node) has a new identity, and the old one keeps its place for 5 minutes; mount its "
                    + "disk if that is missing, otherwise \(command), or wait"
                : "\(node) is a member that is down, and this cluster replaces members only by command; "
                    + command,
            at: now
        )
    }

    private mutating func refuseName(
        of old: MemberEntry,
        to new: MemberEntry,
        in state: ClusterState,
        at now: Instant
    ) {
        // The member has returned, so its reservation must begin anew when it next goes down.
        if old.isUp { maintenance.dropJoiner(new.id) }
        let wait: TimeSpan =
            isReserved(old, from: new, in: state) ? own.limits.nameReservationTime : .zero
        maintenance.recordNamesake(new.id, wait: replacesAutomatically ? wait : nil, at: now)
        // The member is often the same host, which has just got a new identity and only needs to wait.
        let reason: String =
            "the name \(old.id) was recently used by a host with another key; if the new host replaces "
            + "that one, keep the old one stopped and wait; otherwise give the new host another Name="
        refuseJoin(of: new.id, reason, at: now)
    }

    /// The hosts that ask for the name of a living member. That member must have been heard since
    /// the first request, because a host that has just lost its disk is refused in the same way.
    func namesakes(at now: Instant) -> [Namesake] {
        maintenance.namesakes.filter { namesake in
            guard now - namesake.askedAt <= Maintenance.joinTimeout, !isMember(namesake.id),
                let old = learner.decided?.state.member(named: namesake.id.name)
            else { return false }
            let window: TimeSpan = min(now - namesake.since, settings.livenessWindow)
            return isHeard(old.id, within: window, at: now)
                || peer(old.id).map { isCutOff($0, at: now) } == true
        }.sorted { $0.since < $1.since }
    }

    /// Whether a new identity must wait before it replaces the member of the same name, in case the
    /// old disk returns. There is no wait in two cases:
    /// - The old member is ephemeral, so its disk is not expected back, and the new host wants the
    ///   same role. A host that wants another role merely reuses the name.
    /// - The old member was kept by `electctl recover`, so its identity cannot return. It is
    ///   recognized by waiting for a role in a recovered cluster, although other members may do
    ///   that too.
    private func isReserved(_ old: MemberEntry, from new: MemberEntry, in state: ClusterState)
        -> Bool
    {
        if state.isRecovered, old.asked != nil { return false }
        return !old.isEphemeral || (old.asked ?? old.role) != (new.asked ?? new.role)
    }

    private func isUnannounced(_ name: String, in state: ClusterState) -> Bool {
        settings.admission == .approve && state.member(named: name) == nil
            && !state.announced.contains { $0.name == name }
    }

    private func objection(to join: Join, _ state: ClusterState) -> String? {
        let name = join.member.id.name
        if let objection = HostName.objection(to: join.member.id.name) { return objection }
        if let objection = join.member.objection { return objection }
        if let objection = objection(toVersionsOf: name, join.versions) { return objection }
        if let other = state.members.first(where: { $0.id.key == join.member.id.key }) {
            return
                "\(name) has the key of \(other.id), so its state directory is a copy of that one; "
                + "move it away on \(name), and start electd there: it makes a key of its own"
        }
        if state.member(named: name) != nil { return nil }
        if isUnannounced(name, in: state) {
            return "\(name) was not announced; run \(command: "electctl add \(name)") on a member"
        }
        guard state.members.count < ClusterState.memberLimit else {
            return
                "the cluster has \(state.members.count) members, and no more fit; remove one first"
        }
        // The limit counts each new name once, and ignores hosts that replace their old identity.
        let others = maintenance.joiners.count {
            $0.oldIdentity == nil && $0.member.id.name != name
        }
        guard others < own.limits.pendingJoinsMax else {
            return
                "\(others) hosts want to join already; wait until \(name) asks again, or stop the "
                + "hosts that should not join"
        }
        var next = state
        next.members.append(join.newMember)
        next.initiator = .member(name)
        guard own.limits.hasRoom(for: next, after: state) else {
            return "the decree would be too long with \(name) in it; use fewer labels and addresses"
        }
        return nil
    }

    private func objection(toVersionsOf name: String, _ versions: ClosedRange<UInt8>) -> String? {
        let version = settings.protocolVersion
        if versions.contains(version) { return nil }
        return
            "\(name) supports protocol versions \(versions.lowerBound) to \(versions.upperBound), "
            + "this cluster speaks \(version); install a release that speaks it"
    }

    mutating func refuseJoin(of node: NodeID, _ reason: String, at now: Instant) {
        send(to: node, .joinAnswer(.refused(reason)))
        let shouldReport = withPeer(node) { $0.joinRefusal.shouldReport(reason, at: now) }
        if shouldReport { emit(.joinRefused(node, reason)) }
    }

    mutating func dropJoiners(at now: Instant) {
        for joiner in maintenance.joiners {
            let node = joiner.member.id
            let answered = peer(node)?.heartbeatHistory.answeredAt ?? .zero
            if now - max(joiner.askedAt, answered) > Maintenance.joinTimeout {
                maintenance.dropJoiner(node)
            } else if let objection = objection(toVersionsOf: node.name, joiner.versions) {
                // The cluster has changed its version since the host asked.
                refuseJoin(of: node, objection, at: now)
                maintenance.dropJoiner(node)
            }
        }
    }

    func newMembers(
        _ next: ClusterState,
        after decided: Decree,
        at now: Instant
    ) -> ClusterState? {
        guard !maintenance.joiners.isEmpty || next.members.contains(where: \.wantsVote) else {
            return nil
        }
        let rules = rules(after: decided, at: now)
        if let state = rules.admitting(next) { return state }
        if replacesAutomatically {
            let state = rules.replacing(next) { joiner in
                guard let old = joiner.oldIdentity.flatMap(next.member) else { return false }
                let isDue =
                    !isReserved(old, from: joiner.member, in: next)
                    || now - joiner.since >= own.limits.nameReservationTime
                return isDue && isAbsent(old, at: now)
            }
            if let state { return state }
        }
        return rules.promoting(next) ?? rules.exchanging(next)
    }
}
