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
struct Applicant: Hashable, Sendable {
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
