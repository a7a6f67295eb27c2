// SPDX-License-Identifier: Apache-2.0

import ElectTypes
package import Paxos

// How a host becomes a member. It keeps asking the leader, whose decision depends on the host's
// name:
// - A new name is admitted at once, as an observer, unless the cluster admits only announced hosts.
// - The name of a live member is refused.
// - The name of a member that is down is reserved for five minutes, because that member's disk may
//   be missing for only one boot. Then the new identity takes its place, once it has answered ten
//   heartbeats in a row.
//
// An operator can skip the five minutes. A failover does not restart them, because the joining host
// reports how long it has waited.
//
//      n3 (old)   down ─────── its place is kept ─────────────┤ removed
//      n3 (new)        join ─ refused, join ─ refused, … 5 min ┤ takes the place, role and priority

/// A host whose request to join the leader has accepted, but that is not in a decree yet.
struct Joiner: Hashable, Sendable {
    var member: MemberEntry
    let versions: ClosedRange<UInt8>
    let since: Instant
    var askedAt: Instant
    /// The member of the same name that this host will replace; nil if the name is new.
    var oldIdentity: NodeID?

    /// Replaces the old identity with this one, which inherits its role and priority. The labels
    /// are merged: new values win, and old labels are dropped as far as the limits require. If even
    /// the new labels and the claims to locks do not fit, the old labels are kept instead.
    func replaceMember(in state: inout ClusterState, where fits: (ClusterState) -> Bool) {
        guard let index = state.members.firstIndex(where: { $0.id == oldIdentity }) else { return }
        let old = state.members[index].labels
        state.members[index].id = member.id
        if !member.addresses.isEmpty { state.members[index].addresses = member.addresses }
        state.members[index].isUp = true
        state.members[index].learnedAddress = nil
        if !state.members[index].wantsVote { state.members[index].asked = nil }
        state.cause = .replaced
        state.initiator = .member(member.id.name)
        // The label for ephemeral members is not inherited, because the new host may be permanent.
        let keys = member.labels.map(\.key) + [ForgetAfter.label]
        let inherited = old.filter { !keys.contains($0.key) }
        let required = member.labels + inherited.filter(\.isClaim)
        var labels = required + inherited.filter { !$0.isClaim }
        while labels.count >= required.count {
            state.members[index].labels = labels
            if labels.count <= MemberEntry.labelLimit, fits(state) { return }
            guard labels.popLast() != nil else { break }
        }
        state.members[index].labels = old.filter {
            $0.key != ForgetAfter.label || member.isEphemeral
        }
    }
}

extension Join {
    /// The entry with which the host is admitted. Every host begins as an observer, and `asked`
    /// records the voting role that it wants.
    var newMember: MemberEntry {
        var new = member
        if member.role.votes {
            new.asked = member.role
            new.role = .observer
        }
        new.isUp = true
        new.isDrained = false
        new.learnedAddress = nil
        return new
    }
}

/// A host that waits until an operator admits it.
private struct Applicant: Hashable, Sendable {
    let id: NodeID
    let askedAt: Instant
}

/// A host that was refused because its name is in use.
package struct Namesake: Hashable, Sendable {
    package let id: NodeID
    /// How long the member must be down before this host replaces it; nil if that needs a command.
    package let wait: TimeSpan?
    let since: Instant
    let askedAt: Instant
}

/// The leader's decisions on requests to join, and the hosts that wait for a place. A leader begins
/// each epoch without any, because those hosts keep asking.
struct Admissions: Hashable, Sendable {
    enum Decision {
        /// The next decree may list the host, as an observer.
        case admit
        /// The host replaces a member once it has answered enough heartbeats.
        case watch
        case refuse(String)
    }

    private(set) var joiners: [Joiner] = []
    private var applicants: [Applicant] = []
    private(set) var namesakes: [Namesake] = []

    /// A host that was not heard for this time no longer wants to join.
    static var timeout: TimeSpan { .milliseconds(15_000) }

    func isJoiner(_ node: NodeID) -> Bool { joiners.contains { $0.member.id == node } }

    var hasApplicants: Bool { !applicants.isEmpty }

    /// The names of the hosts that wait for an operator. An applicant is omitted if a member of that
    /// name is up, for example because its old disk is back.
    func applicants(in state: ClusterState, at now: Instant) -> [String] {
        applicants.filter { applicant in
            now - applicant.askedAt <= Self.timeout && state.member(applicant.id) == nil
                && state.member(named: applicant.id.name)?.isUp != true
        }
        .map(\.id.name)
    }

    mutating func dropJoiner(_ node: NodeID) { joiners.removeAll { $0.member.id == node } }

    /// Drops the requests of admitted hosts, which could otherwise re-admit a host after its removal.
    mutating func decided(_ decree: Decree) {
        joiners.removeAll { decree.state.member($0.member.id) != nil }
    }

    // The decision on a request.

    /// Decides on the request of a host that is not a member.
    ///
    /// - Parameter isNameInUse: Whether a member has the host's name, and is not absent.
    mutating func receive(
        _ join: Join,
        isNameInUse: Bool,
        in state: ClusterState,
        limits: Limits,
        at now: Instant
    ) -> Decision {
        let node = join.member.id
        if let objection = objection(to: join, state, limits) {
            if isUnannounced(node.name, in: state) { recordApplicant(node, at: now) }
            return .refuse(objection)
        }
        guard let old = state.member(named: node.name) else {
            recordJoin(join, replacing: nil, at: now)
            return .admit
        }
        let isAutomatic = state.settings.replacesAutomatically
        let isReserved = Self.isReserved(old, from: join.member, in: state)
        if isNameInUse {
            // The member has returned, so its reservation must begin anew when it next goes down.
            if old.isUp { dropJoiner(node) }
            let wait: TimeSpan = isReserved ? limits.nameReservationTime : .zero
            recordNamesake(node, wait: isAutomatic ? wait : nil, at: now)
            return .refuse(Self.adviceForNamesake(of: old.id))
        }
        recordJoin(join, replacing: old.id, at: now)
        if isAutomatic, !isReserved { return .watch }
        recordApplicant(node, at: now)
        return .refuse(Self.adviceForReplacement(node, isAutomatic: isAutomatic))
    }

    /// The member is often the same host, which has just got a new identity and only needs to wait.
    private static func adviceForNamesake(of old: NodeID) -> String {
        "the name \(old) was recently used by a host with another key; if the new host replaces "
            + "that one, keep the old one stopped and wait; otherwise give the new host another Name="
    }

    private static func adviceForReplacement(_ node: NodeID, isAutomatic: Bool) -> String {
        let command = "run \(command: "electctl replace \(node) --by \(node)")"
        return isAutomatic
            ? "\(node) has a new identity, and the old one keeps its place for 5 minutes; mount its "
                + "disk if that is missing, otherwise \(command), or wait"
            : "\(node) is a member that is down, and this cluster replaces members only by command; "
                + command
    }

    /// Whether a new identity must wait before it replaces the member of the same name, in case the
    /// old disk returns. There is no wait in two cases:
    /// - The old member is ephemeral, so its disk is not expected back, and the new host wants the
    ///   same role. A host that wants another role merely reuses the name.
    /// - The old member was kept by `electctl recover`, so its identity cannot return. It is
    ///   recognized by waiting for a role in a recovered cluster, although other members may do
    ///   that too.
    static func isReserved(_ old: MemberEntry, from new: MemberEntry, in state: ClusterState)
        -> Bool
    {
        if state.isRecovered, old.asked != nil { return false }
        return !old.isEphemeral || (old.asked ?? old.role) != (new.asked ?? new.role)
    }

    private func isUnannounced(_ name: String, in state: ClusterState) -> Bool {
        state.settings.admission == .approve && state.member(named: name) == nil
            && !state.announced.contains { $0.name == name }
    }

    private func objection(to join: Join, _ state: ClusterState, _ limits: Limits) -> String? {
        let name = join.member.id.name
        if let objection = HostName.objection(to: join.member.id.name) { return objection }
        if let objection = join.member.objection { return objection }
        if let objection = state.settings.objection(toVersionsOf: name, join.versions) {
            return objection
        }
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
        let others = joiners.count {
            $0.oldIdentity == nil && $0.member.id.name != name
        }
        guard others < limits.pendingJoinsMax else {
            return
                "\(others) hosts want to join already; wait until \(name) asks again, or stop the "
                + "hosts that should not join"
        }
        var next = state
        next.members.append(join.newMember)
        next.initiator = .member(name)
        guard limits.hasRoom(for: next, after: state) else {
            return "the decree would be too long with \(name) in it; use fewer labels and addresses"
        }
        return nil
    }

    // The hosts that wait.

    private mutating func recordJoin(_ join: Join, replacing old: NodeID?, at now: Instant) {
        let member = join.newMember
        let since = min(
            joiners.first { $0.member.id == member.id }?.since ?? now,
            now - join.waited
        )
        joiners.removeAll {
            $0.member.id.name == member.id.name || $0.member.id.key == member.id.key
        }
        joiners.append(
            Joiner(
                member: member,
                versions: join.versions,
                since: since,
                askedAt: now,
                oldIdentity: old
            )
        )
    }

    /// Records a host that waits for an operator. `electctl status` shows it on every member.
    private mutating func recordApplicant(_ node: NodeID, at now: Instant) {
        applicants.removeAll { $0.id.name == node.name || now - $0.askedAt > Self.timeout }
        applicants.append(Applicant(id: node, askedAt: now))
        if applicants.count > Heartbeat.applicantLimit { applicants.removeFirst() }
    }

    private mutating func recordNamesake(_ node: NodeID, wait: TimeSpan?, at now: Instant) {
        let since: Instant = namesakes.first { $0.id == node }?.since ?? now
        namesakes.removeAll { $0.id == node }
        namesakes.append(Namesake(id: node, wait: wait, since: since, askedAt: now))
        if namesakes.count > Heartbeat.applicantLimit { namesakes.removeFirst() }
    }
}

extension Settings {
    /// Whether a new identity replaces the old one of the same name without a command. That is
    /// never so if hosts need an operator's approval, because any host can claim a name.
    var replacesAutomatically: Bool { autoReplace && admission == .open }

    func objection(toVersionsOf name: String, _ versions: ClosedRange<UInt8>) -> String? {
        if versions.contains(protocolVersion) { return nil }
        return
            "\(name) supports protocol versions \(versions.lowerBound) to \(versions.upperBound), "
            + "this cluster speaks \(protocolVersion); install a release that speaks it"
    }
}
