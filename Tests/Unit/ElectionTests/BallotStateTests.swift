// SPDX-License-Identifier: Apache-2.0

import GoldenFile
import Paxos
import Testing

@testable import Election

/// `Candidate`, `Leader` and `Founding`, each without a replica.
@Suite struct BallotStateTests {
    private let n1 = ThreeVoters.n1
    private let n2 = ThreeVoters.n2
    private let n3 = ThreeVoters.n3
    private func at(_ milliseconds: Int) -> Instant { .zero + .milliseconds(milliseconds) }

    // Candidate.

    @Test("a host whose ballots fail waits longer each time, up to a limit")
    func backOff() {
        var candidate = Candidate()
        var random = SplitMix64(seed: 1)
        var longest = TimeSpan.zero
        for _ in 0..<200 {
            candidate.nominated()
            candidate.backOff(
                step: .milliseconds(20),
                limit: .milliseconds(1000),
                &random,
                at: .zero
            )
            let wait = candidate.backoffUntil - Instant.zero
            #expect(wait < .milliseconds(1000))
            if candidate.failedBallots == 1 { #expect(wait < .milliseconds(40)) }
            longest = max(longest, wait)
        }
        #expect(longest > .milliseconds(500))
    }

    @Test("a departed leader is remembered until a decree names its successor or another leader")
    func departed() {
        var candidate = Candidate()
        let release = BallotRelease(ballot: Ballot(round: 1, owner: n1), successor: n2)
        candidate.leaderReleased(release, me: n3, until: .zero)
        let decree = ThreeVoters.decree()
        candidate.decided(decree, at: .zero)
        #expect(candidate.departedLeader == n1 && candidate.successor == nil)
        candidate.decided(ThreeVoters.decree(6, after: decree, leader: n3), at: .zero)
        #expect(candidate.departedLeader == nil)
    }

    // Leader.

    @Test("a voter that has promised no longer counts as bound to another node")
    func promised() {
        var leader = Leader()
        let quorum = Quorum(of: [n1, n2, n3])
        let mayStillWin = [n2, n3, n2].map { leader.refused(by: $0, of: quorum) }
        #expect(mayStillWin == [true, false, false] && leader.refusedBy == [n2, n3])
        leader.recordPromise(of: n2)
        #expect(leader.refusedBy == [n3])
    }

    // Founding.

    @Test("a cluster is founded once every host of the list has answered with the same list (R10)")
    func founders() {
        let nodes = [n1, n2, n3]
        let list = InitialList(nodes.map { InitialList.Entry(name: $0.name, addresses: []) })
        let record = Record(node: n1, origin: .bootstrap(list))
        var founding = Founding(record, ToyDigest.self)
        var canvass = Canvassing(slot: 1, since: .zero)
        func answer(_ node: NodeID, _ list: Digest?, at moment: Instant) {
            let blank = list.map { Blank(member: MemberEntry(id: node), list: $0) }
            let reply = CanvassReply(
                durableSlot: 0,
                promised: .zero,
                freeIn: .zero,
                serves: true,
                blank: blank
            )
            canvass.add(reply, of: node, at: moment)
        }
        answer(n2, founding.digest, at: at(3))
        answer(n3, ToyDigest.digest([1]), at: at(4))
        #expect(founding.answers(to: canvass, own: MemberEntry(id: n1)) == nil)
        answer(n3, founding.digest, at: at(5))
        let answers = founding.answers(to: canvass, own: MemberEntry(id: n1))
        #expect(answers?.members.map(\.id) == nodes && answers?.readyAt == at(5))
        let mustWrite = [founding.end(), founding.end()]
        #expect(mustWrite == [true, false] && founding.list == nil)
    }
}
