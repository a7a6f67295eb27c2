// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Paxos
import Testing

/// The handling of Heartbeat, Release, Canvass and Decided, for every combination of role, ballot,
/// slot and accepted proposal.
@Suite("heartbeat, release, canvass and decided, case by case")
struct LeaseTests {
    private func heartbeat(_ ballot: Ballot, slot: Slot) -> Message.Body {
        .heartbeat(
            Heartbeat(
                ballot: ballot,
                slot: slot,
                sentAt: Instant(nanoseconds: 55),
                lease: VoterFixture.lease,
                leaseLeft: .milliseconds(400)
            )
        )
    }

    @Test(
        "a heartbeat gets a grant only for the newest slot and an allowed ballot (R15)",
        arguments: Case.all
    )
    func heartbeats(_ it: Case) {
        var fixture = VoterFixture(it.role, held: it.held)
        let ballot = VoterFixture.ballot(it.ballot)
        // A heartbeat is for a decided slot: 4, 5 or 6, while the host has decree 5.
        let slot = it.askedSlot - 1
        let effects = fixture.receive(heartbeat(ballot, slot: slot), slot: slot)
        let answers = fixture.answers(effects)
        let ack = effects.first(\.ack)

        // slot = decided.slot
        switch it.slot {
        case .lower:
            #expect(shown(answers)?.id == fixture.decree.id)
            #expect(ack == nil && effects.records.isEmpty)
            return
        case .higher:
            #expect(refusal(answers) == .behind)
            #expect(ack == nil && effects.records.isEmpty)
            return
        case .equal: break
        }
        // The host follows the leader, even if it may not grant it a lease.
        #expect(fixture.host.answer.standing == .follower)
        // An observer answers as well, but grants nothing.
        guard it.role.votes else {
            #expect(ack?.said.lease == .zero)
            #expect(fixture.host.sent.last?.message.body.ack != nil && effects.records.isEmpty)
            return
        }
        // b >= promised
        guard it.ballot != .lower else {
            #expect(refusal(answers) == .promised)
            #expect(ack == nil && effects.records.isEmpty)
            return
        }
        // lease > max_lease: raise it, sync; b > promised: promised := b, sync, first.
        #expect(effects.records.map(\.promised) == [ballot])
        #expect(effects.records.map(\.maxLease) == [VoterFixture.lease])
        #expect(
            effects.records.map(\.accepted) == [fixture.accepted],
            "a heartbeat accepts nothing"
        )
        #expect(fixture.host.sent.last?.message.body.ack == nil, "it waits for that record")
        #expect(fixture.host.store().first(\.ack)?.said == ack?.said)
        #expect(ack?.said.lease == VoterFixture.lease)
        #expect(ack?.said.sentAt == Instant(nanoseconds: 55))
        #expect(ack?.said.durableSlot == 5)
        // Another node learns how long this voter is bound.
        let asked = fixture.receive(.canvass(Canvass()), slot: 5, from: VoterFixture.other)
        let reply = asked.first(\.canvassReply)?.said
        #expect(reply?.serves == false)
        #expect(reply?.freeIn == VoterFixture.lease - .milliseconds(1))
    }

    @Test("in the steady state a heartbeat writes nothing (R15)")
    func steady() {
        var fixture = VoterFixture(.voter)
        _ = fixture.receive(heartbeat(VoterFixture.promised, slot: 5), slot: 5)
        fixture.host.step(.stored(RecordID(8)))
        let effects = fixture.receive(heartbeat(VoterFixture.promised, slot: 5), slot: 5)
        #expect(effects.records.isEmpty)
        #expect(effects.messages.count == 1)
        #expect(fixture.host.sent.last == effects.messages.last, "it waits for nothing")
    }

    @Test(
        "a Release of the promised ballot or a higher one frees the voter (R18)",
        arguments: Case.all
    )
    func release(_ it: Case) {
        var fixture = VoterFixture(it.role, held: it.held)
        _ = fixture.receive(heartbeat(VoterFixture.promised, slot: 5), slot: 5)
        let release = BallotRelease(ballot: VoterFixture.ballot(it.ballot), successor: nil)
        let slot = it.askedSlot - 1
        let effects = fixture.receive(.release(release), slot: slot)
        let written = effects.records.map(\.promised)
        #expect(written.allSatisfy { $0 == VoterFixture.promised }, "it promises nothing")

        let asked = fixture.receive(.canvass(Canvass()), slot: 5, from: VoterFixture.other)
        let reply = asked.first(\.canvassReply)?.said
        // iff owner(promised) = owner(b) and promised <= b: clear grant and hold-off
        let isFree = it.ballot != .lower
        guard it.role.votes else {
            #expect(reply?.serves == false, "an observer serves no candidate")
            return
        }
        #expect(reply?.serves == isFree)
        #expect((reply?.freeIn == .zero) == isFree)
        // Later heartbeats <= released grant nothing.
        let late = fixture.receive(heartbeat(VoterFixture.promised, slot: 5), slot: 5)
        #expect((late.first(\.ack) != nil) == !isFree)
    }

    @Test(
        "an Accept that comes after the Release of its ballot is accepted and grants nothing (R18)"
    )
    func lateAccept() {
        var fixture = VoterFixture(.voter)
        _ = fixture.receive(heartbeat(VoterFixture.promised, slot: 5), slot: 5)
        let release = BallotRelease(ballot: VoterFixture.promised, successor: nil)
        _ = fixture.receive(.release(release), slot: 5)
        let accept = Accept(ballot: VoterFixture.promised, slot: 6, value: fixture.proposal)
        let request = AcceptRequest(accept: accept, sentAt: .zero, lease: VoterFixture.lease)
        let reply = fixture.receive(.accept(request), slot: 5).first(\.accepted)?.said
        #expect(reply?.lease == .zero)
        let asked = fixture.receive(.canvass(Canvass()), slot: 5, from: VoterFixture.other)
        #expect(asked.first(\.canvassReply)?.said.serves == true)
    }

    @Test("after a start, a Release of another host does not end the hold-off (R7, R18)")
    func silenceGoesOn() {
        var fixture = VoterFixture(.voter, maxLease: .milliseconds(9000))
        for sender in [VoterFixture.other, VoterFixture.asker] {
            let release = BallotRelease(ballot: Ballot(round: 11, owner: sender), successor: nil)
            _ = fixture.receive(.release(release), slot: 5, from: sender)
            let asked = fixture.receive(.canvass(Canvass()), slot: 5, from: VoterFixture.other)
            let serves = asked.first(\.canvassReply)?.said.serves
            #expect(serves == (sender == VoterFixture.asker), "the promised ballot is the asker's")
        }
    }

    @Test("a Release of another node's ballot frees no voter (R18)")
    func foreignRelease() {
        var fixture = VoterFixture(.voter)
        _ = fixture.receive(heartbeat(VoterFixture.promised, slot: 5), slot: 5)
        let foreign = Ballot(round: 11, owner: VoterFixture.other)
        let release = BallotRelease(ballot: foreign, successor: nil)
        _ = fixture.receive(.release(release), slot: 5, from: VoterFixture.other)
        let asked = fixture.receive(.canvass(Canvass()), slot: 5, from: VoterFixture.other)
        #expect(asked.first(\.canvassReply)?.said?.serves == false)
    }

    @Test("the node with the grant is served, and others learn how long to wait (R8, R19)")
    func granted() {
        var fixture = VoterFixture(.voter)
        _ = fixture.receive(heartbeat(VoterFixture.promised, slot: 5), slot: 5)
        fixture.host.step(.stored(RecordID(8)))
        let holder = fixture.receive(.canvass(Canvass()), slot: 5).first(\.canvassReply)?.said
        #expect(holder?.serves == true && holder?.freeIn == .zero)
        let asked = fixture.receive(.canvass(Canvass()), slot: 5, from: VoterFixture.other)
        let rival = asked.first(\.canvassReply)?.said
        #expect(rival?.serves == false)
        #expect(rival?.freeIn == VoterFixture.lease - .milliseconds(2))
    }

    @Test("a canvass writes nothing and promises nothing (R19)", arguments: Case.all)
    func canvass(_ it: Case) {
        var fixture = VoterFixture(it.role, held: it.held)
        // The sender's newest decree is 4, 5 or 6. Ballots do not matter here.
        let slot = it.askedSlot - 1
        let effects = fixture.receive(.canvass(Canvass()), slot: slot)
        #expect(effects.records.isEmpty)
        let reply = effects.first(\.canvassReply)?.said
        #expect(reply?.promised == VoterFixture.promised)
        #expect(reply?.durableSlot == 5)
        #expect(reply?.blank == nil)
        #expect(reply?.serves == it.role.votes)
        let answers = fixture.answers(effects)
        #expect((shown(answers) != nil) == (it.slot == .lower))
        #expect((refusal(answers) == .behind) == (it.slot == .higher))
    }

    @Test(
        "only a newer decree is learned, and the accepted proposal is dropped (R6)",
        arguments: Case.all
    )
    func decided(_ it: Case) {
        var fixture = VoterFixture(it.role, held: it.held)
        let slot = it.askedSlot - 1
        var state = fixture.decree.state
        state.slot = slot
        state.previous = slot == 6 ? fixture.decree.id : .none
        let decree = slot == 5 ? fixture.decree : Decree(state, digest: ToyDigest.self)
        let effects = fixture.receive(.decided(decree), slot: slot)
        guard it.slot == .higher else {
            #expect(effects.records.isEmpty)
            return
        }
        #expect(effects.records.map(\.decided?.slot) == [6])
        #expect(effects.records.map(\.accepted) == [nil])
        #expect(effects.records.map(\.promised) == [VoterFixture.promised], "the promise stays")
        // Not published before it is on disk (R5b).
        #expect(fixture.host.answer.decree?.slot == 5)
        fixture.host.step(.stored(RecordID(8)))
        #expect(fixture.host.answer.decree?.slot == 6)
    }

    @Test("another decree for a decided slot is refused and reported")
    func contradiction() {
        var fixture = VoterFixture(.voter)
        var state = fixture.decree.state
        state.initiator = .member("somebody")
        let effects = fixture.receive(.decided(Decree(state, digest: ToyDigest.self)), slot: 5)
        #expect(effects.records.isEmpty)
        let events = effects.events.map(\.description)
        #expect(events.contains { $0.contains("another decree 5") }, "\(events)")
    }

    /// A decree of three voters that rests on another decree than the fixture's.
    private func foreign(_ fixture: VoterFixture, slot: Slot, epoch: UInt64, leader: NodeID)
        -> Decree
    {
        var state = fixture.decree.state
        state.slot = slot
        state.previous = ToyDigest.digest([9])
        state.epoch = epoch
        state.leader = leader
        return Decree(state, digest: ToyDigest.self)
    }

    @Test(
        "a next decree that does not follow ours shows that two were chosen in one slot",
        arguments: [Slot(6), 7]
    )
    func otherLine(slot: Slot) {
        var fixture = VoterFixture(.voter)
        let decree = foreign(fixture, slot: slot, epoch: 3, leader: VoterFixture.asker)
        let effects = fixture.receive(.decided(decree), slot: slot)
        // The decree is learned nevertheless, as a later one would be, which would not
        // show the problem (R6).
        #expect(effects.records.map(\.decided?.slot) == [slot])
        let isTold = effects.events.contains(.chosenTwice(VoterFixture.asker, slot: 5))
        #expect(isTold == (slot == 6))
    }

    @Test("an epoch with two leaders is refused in any slot, and reported once a minute (R13)")
    func twoLeaders() {
        for slot in [Slot(6), 7, 9] {
            var fixture = VoterFixture(.voter)
            var decree = foreign(fixture, slot: slot, epoch: 3, leader: VoterFixture.other)
            if slot == 6 {
                var state = decree.state
                state.previous = fixture.decree.id
                decree = Decree(state, digest: ToyDigest.self)
            }
            let effects = fixture.receive(.decided(decree), slot: slot)
            #expect(effects.records.isEmpty)
            let said = "epoch 3 is led by \(VoterFixture.other) and by \(VoterFixture.asker)"
            let event = Event.contradiction(VoterFixture.asker, said)
            #expect(effects.events.contains(event))
            for (pause, isTold) in [(59_000, false), (2000, true)] {
                fixture.host.stall(.milliseconds(pause))
                let again = fixture.receive(.decided(decree), slot: slot)
                #expect(again.events.contains(event) == isTold)
            }
            let next = foreign(fixture, slot: 10, epoch: 4, leader: VoterFixture.other)
            #expect(fixture.receive(.decided(next), slot: 10).records.map(\.decided?.slot) == [10])
        }
    }

    @Test("until another voter has greeted this run, it promises and grants nothing (R23)")
    func notGreeted() {
        var fixture = VoterFixture(.voter)
        let record = Record(
            id: RecordID(7),
            node: VoterFixture.me,
            origin: .join,
            decided: fixture.decree,
            promised: VoterFixture.promised
        )
        fixture = fixture.restarted(from: record, greetedBy: [])
        let effects = fixture.receive(heartbeat(VoterFixture.promised, slot: 5), slot: 5)
        #expect(effects.records.isEmpty)
        #expect(effects.first(\.ack) == nil)
    }
}
