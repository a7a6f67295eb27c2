// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Paxos
import Testing

/// Removal of an observer. An observer never promises anything, so only one field of its record
/// shows that it was a member.
@Suite struct RemovedTests {
    /// n2 is an observer by decree 5, not a member by decree 6, and an observer again by decree 7.
    private let with: Decree
    private let without: Decree
    private let again: Decree

    init() {
        var state = ThreeVoters.decree().state
        state.members[1].role = .observer
        with = Decree(state, digest: ToyDigest.self)
        state = ThreeVoters.decree(6, after: with).state
        state.members.remove(at: 1)
        without = Decree(state, digest: ToyDigest.self)
        state = ThreeVoters.decree(7, after: without).state
        state.members = with.state.members
        again = Decree(state, digest: ToyDigest.self)
    }

    /// A run of n2 that starts with this decree in its record.
    private func start(_ decree: Decree, isRemoved: Bool = false) -> LoneHost {
        var record = Record(id: RecordID(9), node: ThreeVoters.n2, origin: .join, decided: decree)
        record.isRemoved = isRemoved
        return LoneHost(record, role: .observer)
    }

    @Test("a removed observer records its removal, and then reports it")
    func recorded() throws {
        var host = start(with)
        let effects = host.hear(.decided(without), slot: 6, from: ThreeVoters.n1)
        let record = try #require(effects.records.last)
        #expect(record.isRemoved)
        #expect(!host.events.contains(.removed))
        #expect(host.store().events.last == .removed)
    }

    @Test(
        "a removed host that restarts waits for a majority, and does not ask to join"
    )
    func restarted() {
        // A host that missed the decree which made it a voter has promised nothing either (R22).
        var host = start(without, isRemoved: true)
        #expect(!host.said.contains { $0.isJoin })
        #expect(host.sent.contains { $0.to == ThreeVoters.n1 && $0.message.body.isCanvass })
        let held = CanvassReply(durableSlot: 6, promised: .zero, freeIn: .zero, serves: false)
        for (before, voter) in without.quorum.voters.prefix(without.quorum.needed).enumerated() {
            #expect(!host.events.contains(.removed), "\(before) have said so")
            host.hear(.canvassReply(held), slot: 6, from: voter)
        }
        #expect(host.events.contains(.removed))
    }

    @Test("a departing host stays if a newer decree has it as a member")
    func memberAgain() {
        var host = start(without, isRemoved: true)
        host.hear(.decided(again), slot: 7, from: ThreeVoters.n1)
        host.store()
        let held = CanvassReply(durableSlot: 7, promised: .zero, freeIn: .zero, serves: false)
        for voter in without.quorum.voters { host.hear(.canvassReply(held), slot: 7, from: voter) }
        #expect(!host.events.contains(.removed) && !host.events.contains(.stopped))
        #expect(host.records.last?.decided?.slot == 7)
    }

    @Test("a removal that waits for the disk is void if a newer decree has the host as a member")
    func memberAgainBeforeTheWrite() {
        var host = start(with)
        host.hear(.decided(without), slot: 6, from: ThreeVoters.n1)
        host.hear(.decided(again), slot: 7, from: ThreeVoters.n1)
        host.store()
        #expect(host.records.last?.decided?.slot == 7)
        host.store()
        #expect(!host.events.contains(.removed))
        host.pass(.seconds(60))
        #expect(host.said.contains { $0.isCanvass }, "an observer without a leader keeps asking")
    }

    @Test("a host that is removed, made a voter and removed during one write waits for a majority")
    func removedTwiceBeforeTheWrite() {
        var host = start(with)
        var state = again.state
        state.members[1].role = .voter
        let voting = Decree(state, digest: ToyDigest.self)
        state = ThreeVoters.decree(8, after: voting).state
        state.members.remove(at: 1)
        let last = Decree(state, digest: ToyDigest.self)
        for decree in [without, voting, last] {
            host.hear(.decided(decree), slot: decree.slot, from: ThreeVoters.n1)
        }
        host.store()
        host.store()
        #expect(!host.events.contains(.removed))
        let held = CanvassReply(durableSlot: 8, promised: .zero, freeIn: .zero, serves: false)
        for voter in last.quorum.voters { host.hear(.canvassReply(held), slot: 8, from: voter) }
        #expect(host.events.contains(.removed))
    }

    /// A founder that has promised its vote, and has no decree.
    private func founder(_ node: NodeID) -> Record {
        let list = InitialList(
            [ThreeVoters.n1, ThreeVoters.n2, ThreeVoters.n3].map {
                InitialList.Entry(name: $0.name, addresses: [])
            }
        )
        let promised = Ballot(round: 1, owner: ThreeVoters.n1)
        return Record(
            id: RecordID(9),
            node: node,
            origin: .bootstrap(list),
            promised: promised
        )
    }

    @Test("a founder that has promised and is not in the first decree never was a member")
    func neverMember() throws {
        var state = ThreeVoters.decree(1).state
        state.members.remove(at: 1)
        let first = Decree(state, digest: ToyDigest.self)
        let record = founder(ThreeVoters.n2)
        var host = LoneHost(record, role: .observer)
        host.cluster = first.cluster
        host.hear(.decided(first), slot: 1, from: ThreeVoters.n1)
        #expect(!host.events.contains(.removed))
        #expect(host.said.contains { $0.isJoin })
        // A later run with that promise and that decree in its record does not take it
        // for a member either.
        let last = try #require(host.records.last)
        #expect(last.promised == record.promised && last.decided == first)
        let again = LoneHost(last, role: .observer)
        #expect(again.said.contains { $0.isJoin })
    }

    @Test("a founder that lost its disk while the cluster was founded asks for its place")
    func foundedWithOldKey() {
        let anew = NodeID(name: ThreeVoters.n2.name, key: PublicKey(words: (9, 9, 9, 9)))
        for (node, isRemoved) in [(anew, false), (NodeID(name: "n9", key: anew.key), true)] {
            var host = LoneHost(founder(node), role: .observer)
            host.cluster = with.cluster
            host.hear(.decided(with), slot: 5, from: ThreeVoters.n1)
            #expect(host.said.contains { $0.isJoin } != isRemoved, "\(node)")
        }
    }

    @Test("a host that never was a member asks to join")
    func joins() {
        let host = start(without)
        #expect(!host.events.contains(.removed))
        let asked = host.sent.filter(\.message.body.isJoin)
        #expect(asked.map(\.to) == [ThreeVoters.n1])
    }
}
