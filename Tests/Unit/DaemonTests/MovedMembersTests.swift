// SPDX-License-Identifier: Apache-2.0

import Election
import Linux
import Paxos
import Testing
import Wire

@testable import Daemon

@Suite("which address of a member is published first") final class MovedMembersTests {
    private var moved = MovedMembers()
    private var member = MemberEntry(
        id: NodeID(name: "db1", key: .none),
        addresses: ["10.0.0.1", "10.0.1.1"]
    )

    init() {
        member.learnedAddress = "10.0.0.9"
        moved.update([member], at: .zero)
    }

    /// Plays some rounds in which these addresses work, and returns whether the learned one is first.
    private func hasMoved(_ working: String..., rounds: Int = 5, from me: NodeID = .nobody) -> Bool
    {
        for _ in 0..<rounds {
            let probes = moved.probes(
                from: me,
                listens: { working.contains($0) },
                resolving: { SocketAddress(numericHost: $0, port: 1).map { [$0] } ?? [] },
                at: moved.deadline ?? .zero
            )
            for (probe, node, address) in probes where working.contains(address.host) {
                let reply = ProbeReply(sentAt: probe.sentAt, clock: .zero, release: "", trips: [])
                let isKnown = moved.markIfAnswered(reply, from: node)
                #expect(isKnown)
            }
        }
        return moved.nodes == [member.id]
    }

    @Test("the learned one, only if it alone answers", arguments: [false, true])
    func onlyAlone(isOwn: Bool) {
        let me = isOwn ? member.id : .nobody
        #expect(!hasMoved(from: me))
        #expect(!hasMoved("10.0.0.9", "10.0.1.1", from: me))
        #expect(hasMoved("10.0.0.9", from: me))
        #expect(!hasMoved("10.0.0.9", "10.0.0.1", rounds: 1, from: me))
    }

    @Test("a few lost probes, a silence and an unrelated decree change nothing")
    func steady() {
        #expect(!hasMoved("10.0.0.9", rounds: 4))
        #expect(hasMoved("10.0.0.9", rounds: 1))
        member.priority = 7
        moved.update([member], at: .zero)
        #expect(hasMoved())
    }

    @Test("without a learned address, the probes end")
    func idle() {
        #expect(hasMoved("10.0.0.9"))
        member.learnedAddress = nil
        moved.update([member], at: .zero)
        #expect(!hasMoved("10.0.0.9", rounds: 1) && moved.deadline == nil)
    }
}
