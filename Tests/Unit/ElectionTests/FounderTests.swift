// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Paxos
import Testing

/// Which hosts may found a cluster, and with which others (R10, R20).
@Suite("founders")
struct FounderTests {
    private static let all = [VoterFixture.asker, VoterFixture.other, VoterFixture.me]
    private let names = Self.list(all.map(\.name))

    private static func list(_ names: [String]) -> InitialList {
        InitialList(names.map { InitialList.Entry(name: $0, addresses: []) })
    }

    /// A host without a decree that the two others have greeted.
    private func blank(_ origin: Origin) -> LoneHost {
        var host = LoneHost(Record(id: RecordID(7), node: VoterFixture.me, origin: origin))
        host.meet([VoterFixture.asker, VoterFixture.other], slot: 0)
        return host
    }

    /// The answer of a founder with this list to a Prepare of slot 1 for these identities.
    private func prepare(_ ids: [NodeID], _ list: InitialList) -> [Message.Body] {
        var host = blank(.bootstrap(names))
        let request = PrepareRequest(
            prepare: Prepare(ballot: Ballot(round: 1, owner: VoterFixture.asker), slot: 1),
            genesis: PrepareRequest.Genesis(ids: ids, list: list.digest(ToyDigest.self))
        )
        host.hear(.prepare(request), slot: 0, from: VoterFixture.asker)
        return host.transcript.messages.map(\.message.body)
    }

    private var genesis: Decree {
        let state = ClusterState(
            cluster: nil,
            slot: 1,
            previous: .none,
            epoch: 1,
            leader: VoterFixture.asker,
            name: "test",
            settings: Settings(),
            members: Self.all.map { MemberEntry(id: $0) },
            cause: .elected
        )
        return Decree(state, digest: ToyDigest.self)
    }

    @Test("a host whose disk hung for a day founds its cluster and leads")
    func slowDisk() {
        let origin = Origin.bootstrap(Self.list(["me"]))
        var host = LoneHost(Record(id: RecordID(7), node: VoterFixture.me, origin: origin))
        var stored = 0
        for _ in 0..<20 where host.answer.standing != .leader {
            host.pass(.milliseconds(100))
            if host.records.count == 1 { host.stall(.milliseconds(86_400_000)) }
            guard host.records.count > stored else { continue }
            host.store()
            stored += 1
        }
        #expect(host.answer.standing == .leader)
    }

    @Test(
        "a founder that comes too late with another list reports that, once",
        arguments: [["asker", "me", "other"], ["asker", "other"]]
    )
    func late(founded: [String]) {
        var state = genesis.state
        state.members.removeAll { !founded.contains($0.id.name) }
        let decree = Decree(state, digest: ToyDigest.self)
        var host = blank(.bootstrap(names))
        func told(_ slot: Slot) -> [Event] {
            host.hear(.decided(decree), slot: slot, from: VoterFixture.asker).events
        }
        let event = Event.foundedBefore(VoterFixture.asker, theirs: founded, ours: names.names)
        #expect(told(1).contains(event) == !founded.contains("me"))
        #expect(!told(1).contains(event))
    }

    @Test(
        "a member reports a late founder, unless that is a member or has the same list"
    )
    func latecomer() {
        let late = node("late", 9)
        let ours = Self.all.map(\.name).sorted()
        for (sender, list, isTold) in [
            (late, ours + ["late"], true), (late, ours, false), (late, [], false),
            (VoterFixture.other, ours + ["late"], false),
        ] {
            var fixture = VoterFixture(.voter)
            fixture.host.cluster = nil
            func ask(_ slot: Slot) -> [Event] {
                let canvass = Canvass(list: list.isEmpty ? nil : ToyDigest.digest([2]), names: list)
                return fixture.receive(.canvass(canvass), slot: slot, from: sender).events
            }
            let event = Event.foundedBefore(late, theirs: list, ours: ours)
            #expect(ask(0).contains(event) == isTold, "\(sender) with \(list)")
            #expect(!ask(0).contains(event), "once")
        }
    }

    @Test("a founder promises slot 1 to a founder that names it and has the same list (R10)")
    func listed() {
        #expect(prepare(Self.all, names).contains { $0.promise != nil })
    }

    @Test("a founder refuses a Prepare that does not name its identity (R10)")
    func notListed() {
        // The Prepare has the identity that this host had before it lost its disk.
        let answers = prepare([VoterFixture.asker, VoterFixture.other, node("me", 9)], names)
        #expect(refusal(answers) == .list && answers.allSatisfy { $0.promise == nil })
    }

    @Test("a founder refuses a Prepare with another initial list (R10)")
    func otherList() {
        let answers = prepare(Self.all, Self.list(names.names + ["fourth"]))
        #expect(refusal(answers) == .list && answers.allSatisfy { $0.promise == nil })
    }

    @Test("a founder refuses a sender that its own Prepare does not name (R8)")
    func strangerStands() {
        // The asker lost its disk after the canvass, and sends the Prepare with its new identity.
        let answers = prepare([node("asker", 9), VoterFixture.other, VoterFixture.me], names)
        #expect(refusal(answers) == .ineligible && answers.allSatisfy { $0.promise == nil })
    }

    @Test("all hosts on a list of eighty founders are remembered")
    func eighty() {
        let others = (1...79).map { node("host\($0)", UInt8($0)) }
        let list = Self.list([VoterFixture.me.name] + others.map(\.name))
        var host = LoneHost(
            Record(id: RecordID(7), node: VoterFixture.me, origin: .bootstrap(list))
        )
        host.meet(others, slot: 0)
        #expect(host.replica.view(at: host.now).missing == [])
    }

    @Test("a founder that has greeted once, and then falls silent, is missing again")
    func silentAgain() {
        var host = blank(.bootstrap(names))
        #expect(host.replica.view(at: host.now).missing == [])
        host.pass(.seconds(2))
        #expect(host.replica.view(at: host.now).missing == ["asker", "other"])
    }

    @Test("only a founder accepts the first decree (R20)", arguments: [true, false])
    func accepts(_ isFounder: Bool) {
        var host = blank(isFounder ? .bootstrap(names) : .join)
        let ballot = Ballot(round: 1, owner: VoterFixture.asker)
        let request = AcceptRequest(
            accept: Accept(ballot: ballot, slot: 1, value: genesis),
            sentAt: .zero,
            lease: VoterFixture.lease
        )
        let effects = host.hear(.accept(request), slot: 0, from: VoterFixture.asker)
        let expected = isFounder ? [Proposal(ballot: ballot, value: genesis)] : []
        #expect(effects.records.compactMap(\.accepted) == expected)
        #expect((host.transcript.first(\.accepted) != nil) == isFounder)
    }

    @Test("a founder that learns a decree no longer founds a cluster, and records that (R10)")
    func shown() {
        var host = blank(.bootstrap(names))
        let effects = host.hear(.decided(genesis), slot: 1, from: VoterFixture.asker)
        #expect(effects.records.map(\.origin) == [.join])
    }
}
