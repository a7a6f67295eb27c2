// SPDX-License-Identifier: Apache-2.0

import Paxos

// How a leader tells a broken network path from a dead member. A member that hears no leader keeps
// canvassing the voters, and their acks name the down members that they still hear.
//
//     member ── canvass ──▶ voter ── ack: alsoHears ──▶ leader

extension Replica {
    func downMembersStillHeard(of decree: Decree, at now: Instant) -> [NodeID] {
        decree.state.members.filter {
            !$0.isUp && $0.id != me && isHeard($0.id, within: settings.contactWindow, at: now)
        }.map(\.id)
    }

    /// Whether a member seems to be really gone: it is down, and no host is known to hear it.
    func isAbsent(_ member: MemberEntry, at now: Instant) -> Bool {
        if member.isUp || isHeard(member.id, within: settings.downAfter, at: now) { return false }
        return hosts(hearing: member.id, at: now).isEmpty
    }

    /// Whether a member is down and does not answer this leader, although another voter hears it.
    func isCutOff(_ peer: Peer, at now: Instant) -> Bool {
        guard let downSince = peer.liveness.downSince,
            !peer.liveness.isAnswering(within: settings.livenessWindow, at: now),
            // With a short `down-after`, the voters may still remember a dead host's last message.
            now - downSince + settings.downAfter > settings.contactWindow + settings.lease
        else { return false }
        return hosts(hearing: peer.id, at: now).contains(where: electorate.contains)
    }

    /// Only a recent ack counts, because a host that has stopped sending acks keeps its last list.
    private func hosts(hearing node: NodeID, at now: Instant) -> [NodeID] {
        peers.filter { peer in
            guard let answeredAt = peer.heartbeatHistory.answeredAt else { return false }
            return now - answeredAt <= settings.livenessWindow && peer.alsoHears.contains(node)
        }.map(\.id)
    }
}
