// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Paxos
import Testing

/// A replica after its process stood still, and after it has halted.
@Suite struct SilenceTests {
    private let heartbeat = Message.Body.heartbeat(
        Heartbeat(
            ballot: VoterFixture.promised,
            slot: 5,
            sentAt: Instant(nanoseconds: 55),
            lease: VoterFixture.lease,
            leaseLeft: .milliseconds(400)
        )
    )

    @Test("an expired lease is reported, even if the next heartbeat comes before the timer")
    func unseenEnd() {
        var fixture = VoterFixture(.voter)
        _ = fixture.receive(heartbeat, slot: 5)
        // The process stands still, and the published answer expires.
        fixture.host.stall(.milliseconds(600))
        #expect(fixture.host.answer.standing == .unsure)
        let effects = fixture.receive(heartbeat, slot: 5)
        #expect(effects.events == [.unsure, .follows(VoterFixture.asker, epoch: 3)])
    }

    @Test("a leader that has released and learns of its copy waits for nothing")
    func silencedAfterRelease() {
        var fixture = VoterFixture(.voter)
        fixture.host.step(.asked(.stop))
        let copied = Refusal(ballot: .zero, promised: .zero, freeIn: .zero, reason: .copied)
        _ = fixture.receive(.refuse(copied), slot: 5)
        #expect(fixture.host.replica.deadline == nil)
        fixture.host.stall(.milliseconds(60_000))
        #expect(fixture.host.step(.deadline) == Effects())
    }

    @Test("a halted run greets new sessions, and waits for no answer")
    func greetsInSilence() {
        var fixture = VoterFixture(.voter)
        let copied = Refusal(ballot: .zero, promised: .zero, freeIn: .zero, reason: .copied)
        _ = fixture.receive(.refuse(copied), slot: 5)
        let greeting = fixture.host.step(.connected(node("new", 9)))
        #expect(greeting.messages.map(\.to) == [node("new", 9)])
        #expect(fixture.host.replica.deadline == nil)
        fixture.host.stall(.milliseconds(60_000))
        #expect(fixture.host.step(.deadline).messages.isEmpty)
    }
}
