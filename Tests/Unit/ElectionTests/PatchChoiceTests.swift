// SPDX-License-Identifier: Apache-2.0

import GoldenFile
import Paxos
import Testing

@testable import Election

/// The host has learned decrees 5 to 7, and n3 lags.
@Suite struct PatchChoiceTests {
    private var host = ThreeVoters.candidate { _, _ in nil }

    init() {
        var decree = ThreeVoters.decree()
        for slot in Slot(6)...7 {
            decree = ThreeVoters.decree(slot, after: decree)
            host.hear(.decided(decree), slot: slot, from: ThreeVoters.n1)
        }
    }

    /// Returns the base of each decree that n3 gets in reply; nil for a whole decree.
    private mutating func bases(
        at slot: Slot,
        _ reason: Refusal.Reason = .behind
    ) -> [Slot?] {
        let refusal = Refusal(ballot: .zero, promised: .zero, freeIn: .zero, reason: reason)
        let message = Message(cluster: host.cluster, slot: slot, body: .refuse(refusal))
        let effects = host.step(.received(message, from: ThreeVoters.n3, session: .zero))
        return effects.messages.filter { $0.message.body.decree != nil }.map { $0.patch?.base }
    }

    @Test("the base is the decree that the receiver shows, if this host still has it")
    mutating func shown() {
        let replies = [bases(at: 4), bases(at: 5), bases(at: 5), bases(at: 6)]
        #expect(replies == [[nil], [5], [], [6]])
    }

    @Test("a host with another decree in that slot gets the whole decree, and no further patch")
    mutating func different() {
        let replies = [bases(at: 6), bases(at: 6, .patch), bases(at: 6)]
        #expect(replies == [[6], [nil], []])
    }

    @Test("a member that is down gets all that it has not confirmed, as far as the bases reach")
    mutating func unconfirmed() throws {
        _ = bases(at: 7)
        var decree = try #require(host.replica.learner.decided)
        var chosen: [Slot?] = []
        for slot in Slot(8)...16 {
            var members = decree.state.members
            members[2].isUp = slot < 10
            decree = LoneHost.decree(
                slot,
                after: decree.id,
                leader: ThreeVoters.n1,
                epoch: 3,
                members: members
            )
            host.hear(.decided(decree), slot: slot, from: ThreeVoters.n1)
            chosen.append(host.replica.patch(of: .decided(decree), for: ThreeVoters.n3)?.base)
        }
        #expect(chosen == [7, 8, 7, 7, 7, 7, 7, 8, 9])
    }

    @Test("an unusable patch is refused, unless it is of another cluster")
    mutating func unusable() {
        let patches = [
            UnusablePatch(cluster: host.cluster, base: 8),
            UnusablePatch(cluster: host.cluster, base: 7),
            UnusablePatch(cluster: ToyDigest.digest([2]), base: 7),
        ]
        let reasons = patches.map {
            refusal(
                host.step(.unusablePatch($0, from: ThreeVoters.n1)).messages.map(\.message.body)
            )
        }
        #expect(reasons == [.behind, .patch, nil])
    }
}
