// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Paxos
import Testing

/// The effects of a step, and their order.
@Suite("the effects of a step")
struct EffectsTests {
    private func names(_ effects: Effects) -> [String] {
        effects.map { effect in
            switch effect {
            case .withdraw: "withdraw"
            case .write: "write"
            case .send: "send"
            case .publish: "publish"
            case .emit: "tell"
            }
        }
    }

    @Test("withdrawal comes first, then records, messages, the answer and events (R18)")
    func order() {
        let message = Message(cluster: nil, slot: 0, body: .canvass(Canvass()))
        var effects = Effects()
        effects.events = [.unsure]
        effects.messages = [Envelope(to: VoterFixture.other, number: 1, message: message)]
        effects.records = [Record(node: VoterFixture.me, origin: .join)]
        #expect(names(effects) == ["write", "send", "publish", "tell"])
        effects.withdraw = true
        #expect(names(effects) == ["withdraw", "write", "send", "publish", "tell"])
    }

    @Test("a leader withdraws its answer before it sends its Release (R18)")
    func release() {
        var leader = ThreeVoters.candidate()
        leader.pass(.milliseconds(50))
        #expect(leader.answer.standing == .leader)
        let effects = leader.step(.storageFailed)
        let releases = effects.messages.filter {
            if case .release = $0.message.body { true } else { false }
        }
        #expect(releases.map(\.to) == [ThreeVoters.n1, ThreeVoters.n3])
        #expect(names(effects).prefix(3) == ["withdraw", "send", "send"])
    }

    @Test(
        "after a failed sync a voter promises nothing, and waiting messages are not sent (R4)"
    )
    func failedSync() {
        var fixture = VoterFixture(.voter)
        func heartbeat(_ round: UInt64) -> Message.Body {
            .heartbeat(
                Heartbeat(
                    ballot: Ballot(round: round, owner: VoterFixture.asker),
                    slot: 5,
                    sentAt: .zero,
                    lease: VoterFixture.lease,
                    leaseLeft: .zero
                )
            )
        }
        #expect(fixture.receive(heartbeat(11), slot: 5).first(\.ack) != nil)
        let before = fixture.host.sent.count
        fixture.host.step(.storageFailed)
        // The kernel may mark the pages as clean, and report the next sync as done.
        fixture.host.store()
        for round: UInt64 in [11, 12] {
            _ = fixture.receive(heartbeat(round), slot: 5)
            let prepare = Prepare(ballot: Ballot(round: round, owner: VoterFixture.asker), slot: 6)
            _ = fixture.receive(.prepare(PrepareRequest(prepare: prepare)), slot: 5)
        }
        #expect(fixture.host.sent.count == before)
        #expect(fixture.host.records.count == 1, "nor is anything written")
    }
}
