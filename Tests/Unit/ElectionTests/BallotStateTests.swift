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

    @Test("the next ballot is above every one that was promised or seen (R3)")
    func nextBallot() {
        var candidate = Candidate()
        #expect(candidate.nextBallot(of: n1, after: Ballot(round: 4, owner: n2))?.round == 5)
        candidate.raiseHighestRound(Ballot(round: 9, owner: n3))
        #expect(candidate.nextBallot(of: n1, after: Ballot(round: 4, owner: n2))?.round == 10)
        candidate.raiseHighestRound(Ballot(round: Ballot.receivedNumberLimit - 1, owner: n3))
        #expect(candidate.nextBallot(of: n1, after: .zero) == nil)
    }

    @Test("a host whose ballots fail waits longer each time, up to a limit")
    func backOff() {
        var candidate = Candidate()
        var random = SplitMix64(seed: 1)
        var longest = Span.zero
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
        candidate.decreeLearned(decree)
        #expect(candidate.departedLeader == n1 && candidate.successor == nil)
        candidate.decreeLearned(ThreeVoters.decree(6, after: decree, leader: n3))
        #expect(candidate.departedLeader == nil)
    }

    // Leader.

    private func granted(
        _ round: UInt64,
        until end: Instant,
        _ leader: inout Leader,
        _ decree: Decree
    ) {
        let ballot = Ballot(round: round, owner: n1)
        leader.begin(ballot, after: decree, at: .zero)
        for voter in [n1, n2] {
            leader.receive(
                Promise(ballot: ballot, slot: decree.slot + 1, accepted: nil),
                from: voter
            )
            leader.count(voter, under: ballot, until: end)
        }
    }

    @Test("an older ballot is kept beside the new one for as long as its lease lasts (R14)")
    func olderBallot() {
        var leader = Leader()
        let decree = ThreeVoters.decree()
        granted(7, until: at(30), &leader, decree)
        leader.begin(Ballot(round: 8, owner: n1), after: decree, at: at(10))
        #expect(leader.leaseEnd(by: decree, at: at(29)) == at(30))
        leader.dropOldBallots(by: decree, at: at(29))
        #expect(leader.ballots.map(\.ballot.round) == [7, 8])
        leader.dropOldBallots(by: decree, at: at(30))
        #expect(leader.ballots.map(\.ballot.round) == [8])
        #expect(leader.leaseEnd(by: decree, at: at(30)) == nil)
    }

    @Test("a lease of the last run stands until its end, for the decree that it was for alone")
    func inherited() {
        var leader = Leader()
        let decree = ThreeVoters.decree()
        leader.inherit(until: at(30), by: decree)
        #expect(leader.leaseEnd(by: decree, at: at(29)) == at(30))
        #expect(leader.leaseEnd(by: decree, at: at(30)) == nil)
        #expect(leader.leaseEnd(by: ThreeVoters.decree(6, after: decree), at: at(1)) == nil)
        #expect(leader.renewedUntil(by: decree) == .zero, "it is none of this run")
    }

    @Test("a Release names no ballot that is not on disk")
    func highestUsed() {
        var leader = Leader()
        let decree = ThreeVoters.decree()
        granted(7, until: at(30), &leader, decree)
        let newest = Ballot(round: 8, owner: n1)
        leader.begin(newest, after: decree, at: .zero)
        #expect(leader.highestUsed(by: n1, promised: newest, isPending: true).round == 7)
        #expect(leader.highestUsed(by: n1, promised: newest, isPending: false) == newest)
        let foreign = Ballot(round: 9, owner: n2)
        #expect(Leader().highestUsed(by: n1, promised: foreign, isPending: false) == .zero)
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
