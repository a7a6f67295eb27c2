// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Paxos
import Testing

/// Stickiness applies to Prepare, Accept and Heartbeat alike (R8), and compares identities (R2).
@Suite("nodes that a voter serves")
struct ServedNodesTests {
    enum Kind: String, CaseIterable, Sendable {
        case prepare, accept, heartbeat

        /// The request under this ballot, which is higher than the promised one.
        func body(_ ballot: Ballot, _ fixture: VoterFixture) -> Message.Body {
            switch self {
            case .prepare:
                .prepare(PrepareRequest(prepare: Prepare(ballot: ballot, slot: 6)))
            case .accept:
                .accept(
                    AcceptRequest(
                        accept: Accept(ballot: ballot, slot: 6, value: fixture.proposal),
                        sentAt: .zero,
                        lease: VoterFixture.lease
                    )
                )
            case .heartbeat:
                .heartbeat(
                    Heartbeat(
                        ballot: ballot,
                        slot: 5,
                        sentAt: .zero,
                        lease: VoterFixture.lease,
                        leaseLeft: .zero
                    )
                )
            }
        }
    }

    /// The reason for which a request of `sender` is refused; nil if it is served.
    private func refused(
        _ request: Kind,
        by sender: NodeID,
        _ fixture: inout VoterFixture
    ) -> Refusal.Reason? {
        let body = request.body(Ballot(round: 20, owner: sender), fixture)
        let effects = fixture.receive(body, slot: 5, from: sender)
        return refusal(fixture.answers(effects, to: sender))
    }

    @Test("while a grant runs, no other node is served (R8)", arguments: Kind.allCases)
    func bound(_ request: Kind) {
        var fixture = VoterFixture(.voter)
        #expect(refused(.heartbeat, by: VoterFixture.asker, &fixture) == nil)
        #expect(refused(request, by: VoterFixture.other, &fixture) == .bound)
    }

    @Test(
        "a node that may not lead is not served, voter or not (R8)",
        arguments: Kind.allCases
    )
    func witness(_ request: Kind) {
        var fixture = VoterFixture(.voter, third: .witness)
        #expect(refused(request, by: VoterFixture.other, &fixture) == .ineligible)
    }

    @Test(
        "a host that lost its disk is another node with the old name (R2)",
        arguments: Kind.allCases
    )
    func wiped(_ request: Kind) {
        var fixture = VoterFixture(.voter)
        let reborn = node(VoterFixture.asker.name, 9)
        let body = request.body(Ballot(round: 20, owner: reborn), fixture)
        let effects = fixture.receive(body, slot: 5, from: reborn)
        #expect(fixture.answers(effects, to: reborn).isEmpty && effects.records.isEmpty)
    }
}
