// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Paxos
import Testing

/// The handling of Prepare and Accept, for every combination of role, ballot, slot and
/// accepted proposal, from the owner of the promised ballot and from its rival. The
/// expectation states the rule.
@Suite("prepare and accept, case by case")
struct PhaseTests {
    @Test(
        "a Prepare gets a promise only for the open slot and an allowed ballot (R9)",
        arguments: Case.all,
        Asker.allCases
    )
    func prepare(_ it: Case, by asker: Asker) {
        var fixture = VoterFixture(it.role, held: it.held)
        let ballot = VoterFixture.ballot(it.ballot, of: asker.node)
        let slot = it.askedSlot
        let request = PrepareRequest(prepare: Prepare(ballot: ballot, slot: slot))
        let effects = fixture.receive(.prepare(request), slot: slot - 1, from: asker.node)
        let answers = fixture.answers(effects, to: asker.node)
        let promise = effects.first(\.promise)

        // decided.slot = s-1 (higher: answer Decided; lower: pull first)
        switch it.slot {
        case .lower:
            #expect(shown(answers)?.id == fixture.decree.id)
            #expect(promise == nil && effects.records.isEmpty)
            return
        case .higher:
            #expect(refusal(answers) == .behind)
            #expect(promise == nil && effects.records.isEmpty)
            return
        case .equal: break
        }
        // it is a voter of decided; a witness is one
        guard it.role.votes else {
            #expect(promise == nil && effects.records.isEmpty)
            return
        }
        // promised <= b
        guard ballot >= VoterFixture.promised else {
            #expect(refusal(answers) == .promised)
            #expect(promise == nil && effects.records.isEmpty)
            return
        }
        // Effect: promised := b, sync, Promise(b, s, accepted).
        #expect(promise?.said.promise.ballot == ballot)
        #expect(promise?.said.promise.slot == 6)
        #expect(promise?.said.promise.accepted == fixture.accepted)
        // An answer that rests only on what is on disk leaves at once. Otherwise it waits
        // for the record (R4).
        let isNew = ballot > VoterFixture.promised
        #expect(effects.records.map(\.promised) == (isNew ? [ballot] : []))
        #expect((fixture.host.sent.last?.message.body.promise == nil) == isNew)
        if isNew { #expect(fixture.host.store().first(\.promise)?.said == promise?.said) }
        #expect(promise?.said.writeNumber == (isNew ? 8 : 7), "R23")
    }

    @Test(
        "an Accept is accepted only for the open slot and an allowed ballot (R11)",
        arguments: Case.all,
        Asker.allCases
    )
    func accept(_ it: Case, by asker: Asker) {
        var fixture = VoterFixture(it.role, held: it.held)
        let ballot = VoterFixture.ballot(it.ballot, of: asker.node)
        let slot = it.askedSlot
        // For another slot than the open one, the value must have that slot.
        var state = fixture.proposal.state
        state.slot = slot
        let value =
            it.slot == .equal ? fixture.proposal : Decree(state, digest: ToyDigest.self)
        let request = AcceptRequest(
            accept: Accept(ballot: ballot, slot: slot, value: value),
            sentAt: Instant(nanoseconds: 77),
            lease: VoterFixture.lease
        )
        let effects = fixture.receive(.accept(request), slot: slot - 1, from: asker.node)
        let answers = fixture.answers(effects, to: asker.node)
        let accepted = effects.first(\.accepted)

        // decided.slot = v.slot-1
        switch it.slot {
        case .lower:
            #expect(shown(answers)?.id == fixture.decree.id)
            #expect(accepted == nil && effects.records.isEmpty)
            return
        case .higher:
            #expect(refusal(answers) == .behind)
            #expect(accepted == nil && effects.records.isEmpty)
            return
        case .equal: break
        }
        // voter of decided
        guard it.role.votes else {
            #expect(accepted == nil && effects.records.isEmpty)
            return
        }
        // promised <= b
        guard ballot >= VoterFixture.promised else {
            #expect(refusal(answers) == .promised)
            #expect(accepted == nil && effects.records.isEmpty)
            return
        }
        // Effect: promised := b, accepted := (b, v), sync, Accepted to the owner of b only. It
        // counts as a heartbeat, and the longest lease must be on disk first (R7), so each Accept
        // causes a record.
        let expected = Proposal(ballot: ballot, value: fixture.proposal)
        #expect(effects.records.count == 1)
        #expect(effects.records.first?.promised == ballot)
        #expect(effects.records.first?.accepted == expected)
        #expect(effects.records.first?.maxLease == VoterFixture.lease)
        #expect(fixture.host.sent.last?.message.body.accepted == nil)
        #expect(fixture.host.store().first(\.accepted)?.said == accepted?.said)
        #expect(accepted?.said.accepted == Accepted(ballot: ballot, slot: 6))
        #expect(accepted?.said.decree == fixture.proposal.id)
        #expect(accepted?.said.sentAt == Instant(nanoseconds: 77))
        #expect(accepted?.said.lease == VoterFixture.lease)
        #expect(effects.all(\.accepted).map(\.to) == [asker.node])
        // "Counts as a heartbeat of slot v.slot-1": the voter now refuses another proposer.
        let late = PrepareRequest(
            prepare: Prepare(ballot: Ballot(round: 20, owner: asker.opponent), slot: 6)
        )
        let refused = fixture.receive(.prepare(late), slot: 5, from: asker.opponent)
        #expect(refusal(fixture.answers(refused, to: asker.opponent)) == .bound)
    }

    @Test("an Accept that follows another decree than ours is refused and reported (R11)")
    func otherChain() {
        var fixture = VoterFixture(.voter)
        var state = fixture.proposal.state
        state.previous = ToyDigest.digest([9])
        let value = Decree(state, digest: ToyDigest.self)
        let request = AcceptRequest(
            accept: Accept(ballot: VoterFixture.promised, slot: 6, value: value),
            sentAt: .zero,
            lease: VoterFixture.lease
        )
        let effects = fixture.receive(.accept(request), slot: 5)
        #expect(effects.records.isEmpty)
        let events = effects.events.map(\.description)
        #expect(events.contains { $0.contains("rests on another decree") }, "\(events)")
    }

    @Test("a request under another node's ballot is ignored (R2)")
    func stolenBallot() {
        var fixture = VoterFixture(.voter)
        let request = PrepareRequest(
            prepare: Prepare(ballot: Ballot(round: 50, owner: VoterFixture.other), slot: 6)
        )
        let effects = fixture.receive(.prepare(request), slot: 5, from: VoterFixture.asker)
        #expect(effects.records.isEmpty)
        #expect(fixture.answers(effects).isEmpty)
    }

    @Test("another cluster's messages are dropped")
    func otherCluster() {
        var fixture = VoterFixture(.voter)
        let request = PrepareRequest(
            prepare: Prepare(ballot: Ballot(round: 50, owner: VoterFixture.asker), slot: 6)
        )
        fixture.host.cluster = ToyDigest.digest([9])
        let effects = fixture.receive(.prepare(request), slot: 5)
        #expect(effects.records.isEmpty && effects.messages.isEmpty)
    }
}
