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

    private func restart(with file: [UInt8]) {
        moved = MovedMembers()
        moved.update([member], stored: file, at: .zero)
    }

    @Test("a restart remembers a move, until a listed address answers", arguments: [false, true])
    func remembered(isOwn: Bool) {
        let me = isOwn ? member.id : .nobody
        #expect(hasMoved("10.0.0.9", from: me))
        restart(with: moved.file)
        #expect(hasMoved(rounds: 0) && hasMoved(from: me))
        #expect(!hasMoved("10.0.1.1", rounds: 1, from: me))
        restart(with: moved.file)
        #expect(!hasMoved(rounds: 0))
    }

    @Test("a stored move does not count if it is truncated, or for other addresses or another host")
    func otherHint() {
        #expect(hasMoved("10.0.0.9"))
        let file = moved.file
        let listed = member.addresses
        restart(with: file.dropLast())
        #expect(moved.nodes.isEmpty)
        member.addresses.removeLast()
        restart(with: file)
        #expect(moved.nodes.isEmpty)
        member = MemberEntry(id: Samples.db1, addresses: listed)
        member.learnedAddress = "10.0.0.9"
        restart(with: file)
        #expect(moved.nodes.isEmpty)
    }

    @Test("a second move does not bring the dead address back")
    func movedAgain() {
        #expect(hasMoved("10.0.0.9"))
        member.learnedAddress = "10.0.0.8"
        moved.update([member], at: .zero)
        #expect(hasMoved(rounds: 0))
    }

    @Test("a DNS name stays first, even while it does not lead to the member")
    func name() {
        member.addresses = ["db1.example:7377"]
        moved.update([member], at: .zero)
        #expect(!hasMoved("10.0.0.9"))
    }

    @Test("without a learned address, the probes end")
    func idle() {
        #expect(hasMoved("10.0.0.9"))
        member.learnedAddress = nil
        moved.update([member], at: .zero)
        #expect(!hasMoved("10.0.0.9", rounds: 1) && moved.deadline == nil)
    }
}
