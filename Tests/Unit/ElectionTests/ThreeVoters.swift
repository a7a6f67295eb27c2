// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Paxos

/// Three voters. n1 leads by decree 5, and n2 is the host under test, which becomes the leader. n4
/// has no vote. Records are on disk at once, and messages are answered at once.
enum ThreeVoters {
    static let n1 = node("n1", 1)
    static let n2 = node("n2", 2)
    static let n3 = node("n3", 3)
    static let n4 = node("n4", 4)
    static let nodes = [n1, n2, n3, n4]

    /// Decree 5, or the one after `previous`, of the same members.
    static func decree(
        _ slot: Slot = 5,
        after previous: Decree? = nil,
        leader: NodeID = n1
    ) -> Decree {
        LoneHost.decree(
            slot,
            after: previous?.id ?? .none,
            leader: leader,
            epoch: leader == n1 ? 3 : 4,
            members: previous?.state.members ?? [n1, n2, n3].map { MemberEntry(id: $0) }
        )
    }

    /// n2, just started with this decree and greeted by both.
    static func candidate(
        _ decided: Decree = decree(),
        disk: LoneHost.Disk = .quick,
        others: @escaping LoneHost.Others = willing
    ) -> LoneHost {
        let record = Record(
            id: RecordID(9),
            node: n2,
            origin: .join,
            decided: decided,
            promised: Ballot(round: 5, owner: n1)
        )
        var host = LoneHost(record, disk: disk, others: others)
        host.meet([n1, n3], slot: decided.slot)
        return host
    }

    /// The answer of a peer that agrees to every request.
    static func willing(_ node: NodeID, _ body: Message.Body) -> Message.Body? {
        assent(to: body, holding: 5)
    }

    /// The heartbeat that n1 sends while it leads.
    static let heartbeat = Message.Body.heartbeat(
        Heartbeat(
            ballot: Ballot(round: 5, owner: n1),
            slot: 5,
            sentAt: .zero,
            lease: .milliseconds(500),
            leaseLeft: .milliseconds(500)
        )
    )
}
