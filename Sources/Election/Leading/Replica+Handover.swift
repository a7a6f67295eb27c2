// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Paxos

// Hand-over, protocol versions, addresses, and the pause of elections.

extension Replica {
    /// Whether this leader will hand over soon. Programs that hold its leadership should end, and
    /// no other program should start to hold it.
    public var handsOver: Bool {
        guard learner.decided?.leader == me else { return false }
        let namesSuccessor = leader.proposal.map { $0.accept.value.leader != me } ?? false
        if leader.transition?.interrupts ?? namesSuccessor { return true }
        return maintenance.waitsForHolders || queue.waiting.contains(where: \.waitsForHolders)
    }

    func spoken(by node: NodeID) -> ClosedRange<UInt8>? {
        node == me ? own.versions : peer(node)?.versions
    }

    mutating func located(_ node: NodeID, _ address: String?, at now: Instant) {
        let length = address?.utf8.count ?? 0
        guard node != me, isMember(node), length <= Member.addressLength else { return }
        withPeer(node) { peer in
            peer.location = address
            peer.isHomeSince = address == nil ? peer.isHomeSince ?? now : nil
        }
    }

    /// The address that a member's messages come from; nil if the decree has that address.
    func newAddress(of node: NodeID, by decree: Decree) -> String? {
        guard let at = place(of: node), let address = peers[at].location,
            let member = decree.state.member(node), !member.allAddresses.contains(address)
        else { return nil }
        return address
    }

    // The pause of elections.

    func pauseEnd(at now: Instant) -> Instant? {
        guard let pause = learner.decided?.state.pause, pause.since == candidate.pause.since,
            candidate.pause.until > now
        else { return nil }
        return candidate.pause.until
    }

    mutating func notePause(at now: Instant) {
        guard let pause = learner.decided?.state.pause, pause.since != candidate.pause.since else {
            return
        }
        candidate.pause = PauseSeen(since: pause.since, until: now + pause.span)
    }
}

public enum ProtocolVersion {
    public static let supported: ClosedRange<UInt8> = 1...1

    /// The version of messages to a peer: the one that the cluster has agreed on, or the nearest
    /// that both hosts speak. If they have none in common, it is one of this host's own. Then the
    /// peer cannot read the message, but learns who this host is.
    public static func spoken(
        agreed: UInt8,
        by own: ClosedRange<UInt8>,
        and other: ClosedRange<UInt8>
    ) -> UInt8 {
        let common = own.overlaps(other) ? own.clamped(to: other) : own
        return min(max(agreed, common.lowerBound), common.upperBound)
    }
}
