// SPDX-License-Identifier: Apache-2.0

import Paxos

// How a leader tells a broken network path from a dead member. A member that hears no leader keeps
// canvassing the voters, and their acks name the down members that they still hear.
//
//     member ── canvass ──▶ voter ── ack: alsoHears ──▶ leader

extension Replica {
    func downMembersStillHeard(of decree: Decree, at now: Instant) -> [NodeID] {
        let members: [MemberEntry] = decree.state.members
        let down: [NodeID] = members.indices.filter { !members[$0].isUp }.map { members[$0].id }
        return down.filter { $0 != me && isHeard($0, within: settings.contactWindow, at: now) }
    }

    /// Notes the members that no other recent ack has named. Call this before the ack is stored.
    mutating func recordNewlyHeard(in ack: Ack, of sender: NodeID, at now: Instant) {
        guard !ack.alsoHears.isEmpty, ack.alsoHears != peer(sender)?.alsoHears else { return }
        for node in ack.alsoHears where hosts(hearing: node, at: now).isEmpty {
            if let index = index(of: node) { peers[index].heardByOthersSince = now }
        }
    }

    /// Whether a member seems to be really gone: it is down, and no host is known to hear it.
    func isAbsent(_ member: MemberEntry, at now: Instant) -> Bool {
        if member.isUp || isHeard(member.id, within: settings.downAfter, at: now) { return false }
        return hosts(hearing: member.id, at: now).isEmpty
    }

    /// Whether a member is down and does not answer this leader, although another voter hears it.
    /// That must have lasted for a while, because a host that has just died or returned looks the same.
    func isCutOff(_ peer: Peer, at now: Instant) -> Bool {
        guard let since = peer.heardByOthersSince, now - since > settings.contactWindow,
            !peer.liveness.isAnswering(within: settings.livenessWindow, at: now)
        else { return false }
        return hosts(hearing: peer.id, at: now).contains(where: electorate.contains)
    }

    /// Only a recent ack counts, because a host that has stopped sending acks keeps its last list.
    func hosts(hearing node: NodeID, at now: Instant) -> [NodeID] {
        peers.filter { peer in
            guard let answeredAt = peer.heartbeatHistory.answeredAt else { return false }
            return now - answeredAt <= settings.livenessWindow && peer.alsoHears.contains(node)
        }.map(\.id)
    }
}
