// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Paxos
import Testing

/// A heartbeat names its decree, so a voter that has accepted it needs no second copy (R12, chosen).
@Suite struct NamedDecreeTests {
    @Test("a heartbeat teaches only the accepted decree that it names", arguments: Held.allCases)
    func learns(held: Held) {
        var fixture = VoterFixture(.voter, held: held, maxLease: VoterFixture.lease)
        fixture.host.stall(VoterFixture.lease * 2)
        let heartbeat = Heartbeat(
            ballot: VoterFixture.promised,
            slot: 6,
            decree: fixture.proposal.id,
            sentAt: .zero,
            lease: VoterFixture.lease,
            leaseLeft: .zero
        )
        let effects = fixture.receive(.heartbeat(heartbeat), slot: 6)
        let learned = effects.events.compactMap {
            if case .decided(let one) = $0 { one } else { nil }
        }
        let acks = fixture.answers(effects).count { if case .ack = $0 { true } else { false } }
        #expect(learned == (held == .own ? [fixture.proposal] : []))
        #expect(acks == (held == .own ? 1 : 0))
    }
}
