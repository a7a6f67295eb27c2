// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Paxos
import Testing

/// Lamport, "Paxos Made Simple", 2001, section 2.5: the use of stable storage. The tests of the
/// other sections need no record and are in `PaxosMadeSimpleTests`.
@Suite("Paxos Made Simple, on disk")
struct StableStorageTests {
    private let ballot = Ballot(round: 20, owner: VoterFixture.asker)

    private func prepare(_ ballot: Ballot) -> Message.Body {
        .prepare(PrepareRequest(prepare: Prepare(ballot: ballot, slot: 6)))
    }

    @Test("2.5: an acceptor records its intended promise before it sends it")
    func promiseIsRecorded() throws {
        var fixture = VoterFixture(.voter, held: .other)
        let effects = fixture.receive(prepare(ballot), slot: 5)
        let record = try #require(effects.records.first)
        let promise = try #require(effects.first(\.promise))
        let said = promise.said.promise
        #expect(!fixture.host.said.contains { $0.promise != nil })
        let left = fixture.host.store().first(\.promise)
        #expect(left?.said == promise.said, "it leaves when this is on disk, not before")
        #expect(record.promised == said.ballot && record.accepted == said.accepted)

        // The host crashes between the two. The next run keeps the promise, although
        // it was never sent.
        var next = fixture.restarted(from: record)
        let lower = next.receive(prepare(Ballot(round: 19, owner: VoterFixture.asker)), slot: 5)
        #expect(refusal(next.answers(lower)) == .promised)
        let again = next.receive(prepare(ballot), slot: 5)
        #expect(again.first(\.promise)?.said.promise == said)
    }

    @Test("2.5: an acceptor records its intended acceptance before it sends it")
    func acceptanceIsRecorded() throws {
        var fixture = VoterFixture(.voter, held: .other)
        let request = AcceptRequest(
            accept: Accept(ballot: ballot, slot: 6, value: fixture.proposal),
            sentAt: .zero,
            lease: VoterFixture.lease
        )
        let effects = fixture.receive(.accept(request), slot: 5)
        let record = try #require(effects.records.first)
        let said = effects.all(\.accepted).map(\.said)
        #expect(said.count == 1 && !fixture.host.said.contains { $0.accepted != nil })
        let left = fixture.host.store().all(\.accepted).map(\.said)
        #expect(left == said, "it leaves when this is on disk, not before")
        let accepted = Proposal(ballot: ballot, value: fixture.proposal)
        #expect(record.accepted == accepted)

        // The host crashes between the two. The next proposer learns of the acceptance, as if it
        // had been sent.
        var next = fixture.restarted(from: record)
        let higher = Ballot(round: 21, owner: VoterFixture.asker)
        let answer = next.receive(prepare(higher), slot: 5)
        #expect(answer.first(\.promise)?.said.promise.accepted == accepted)
    }

    @Test("2.5: a proposer remembers the highest number it tried, and begins with a higher one")
    func numbersGrow() throws {
        var fixture = CandidateFixture(.voter)
        let first = fixture.stand()
        // The number is on disk before the first request under it leaves.
        let record = try #require(fixture.host.records.last)
        #expect(record.promised == first)
        for envelope in fixture.host.sent {
            if case .prepare(let request) = envelope.message.body {
                let stored = fixture.host.storedBefore[envelope.number]
                #expect(request.prepare.ballot == first && stored == record.id)
            }
        }
        // The next process has only this record, and no other host tells it of a ballot.
        var next = CandidateFixture(.voter, from: record)
        let second = next.stand(told: .zero)
        #expect(second > first && second.owner == first.owner)
    }
}
