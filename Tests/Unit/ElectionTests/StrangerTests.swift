// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Paxos
import Testing

/// Messages of a host that has the cluster's key and is not a member. It may send anything, as
/// often as it likes, but must not cost the members much. `NonMemberTests` checks what is believed.
@Suite("messages of strangers, and delayed ones")
struct StrangerTests {
    private let stranger = node("new", 9)

    private let heartbeat = Message.Body.heartbeat(
        Heartbeat(
            ballot: Ballot(round: 11, owner: VoterFixture.asker),
            slot: 5,
            sentAt: Instant(nanoseconds: 55),
            lease: VoterFixture.lease,
            leaseLeft: .milliseconds(400)
        )
    )

    @Test("a stranger that lags gets the decree once an interval, not for each message")
    func decrees() {
        var fixture = VoterFixture(.voter)
        var count = 0
        // One message each millisecond, for one and a half heartbeat intervals.
        for _ in 0..<150 {
            let effects = fixture.receive(.canvass(Canvass()), slot: 0, from: stranger)
            if shown(fixture.answers(effects, to: stranger)) != nil { count += 1 }
        }
        #expect(count == 2)
    }

    @Test("a host without a cluster may canvass, and nothing else")
    func withoutCluster() {
        var fixture = VoterFixture(.voter)
        fixture.host.cluster = nil
        let granted = fixture.receive(heartbeat, slot: 5)
        #expect(granted.first(\.ack) == nil)
        #expect(fixture.host.answer.standing == .unsure)
        let asked = fixture.receive(.canvass(Canvass()), slot: 0)
        #expect(asked.first(\.canvassReply) != nil)
        #expect(shown(fixture.answers(asked)) == fixture.decree)
    }

    @Test("a delayed Release of a host that leads again frees no voter (R18)")
    func staleRelease() {
        var fixture = VoterFixture(.voter)
        _ = fixture.receive(heartbeat, slot: 5)
        #expect(fixture.host.answer.standing == .follower)
        for (round, standing) in [(UInt64(10), Standing.follower), (11, .unsure)] {
            let ballot = Ballot(round: round, owner: VoterFixture.asker)
            _ = fixture.receive(.release(BallotRelease(ballot: ballot, successor: nil)), slot: 5)
            #expect(fixture.host.answer.standing == standing)
        }
    }

    @Test("a copy of a command is answered only when its decree is on disk (R5b)")
    func askedTwice() throws {
        var fixture = VoterFixture(.voter)
        var state = fixture.proposal.state
        state.lastRequest = RequestID(77)
        let decree = Decree(state, digest: ToyDigest.self)
        let written = fixture.receive(.decided(decree), slot: 6)
        #expect(written.records.count == 1)
        var again = Ask(id: RequestID(77), command: .resume, force: false)
        let ticket = Ticket(ballot: .zero, sentAt: .zero)
        again.attempt = Attempt(ticket: ticket, since: 5)
        let effects = fixture.receive(.ask(again), slot: 6)
        let answer = try #require(
            effects.messages.first { if case .answer = $0.message.body { true } else { false } }
        )
        let done = AskAnswer(id: again.id, outcome: .done(slot: 6), ticket: ticket)
        #expect(answer.message.body == .answer(done))
        #expect(!fixture.host.sent.contains(answer))
        #expect(fixture.host.store().messages.contains(answer))
    }
}
