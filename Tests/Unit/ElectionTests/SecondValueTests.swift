// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import GoldenFile
import Paxos
import Testing

@testable import Election

@Suite struct SecondValueTests {
    @Test("a voter reports a second value under one ballot, and neither stores nor accepts it")
    func secondValue() {
        var voter = VoterFixture(.voter, held: .own)
        var state = voter.proposal.state
        state.members[1].priority += 1
        let ballot = VoterFixture.promised
        let value = Decree(state, digest: ToyDigest.self)
        let request = AcceptRequest(
            accept: Accept(ballot: ballot, slot: 6, value: value),
            sentAt: .zero,
            lease: VoterFixture.lease
        )
        let effects = voter.receive(.accept(request), slot: 5)
        let report = Event.contradiction(VoterFixture.asker, "two values under ballot \(ballot)")
        #expect(effects.events.contains(report))
        #expect(effects.records.isEmpty && voter.answers(effects).isEmpty)
    }
}
