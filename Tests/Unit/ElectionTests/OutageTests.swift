// SPDX-License-Identifier: Apache-2.0

import GoldenFile
import LongTests
import Paxos
import Testing

@testable import Election
@testable import Scenarios

/// A canvass that outlasts an outage is answered very late.
@Suite struct OutageTests {
    private let free = CandidateFixture.canvassReply(promised: CandidateFixture.promised)
    private let outage = TimeSpan.milliseconds(30_000)

    @Test("the time in which a voter was down is not a round trip")
    func restart() {
        var host = CandidateFixture(.voter).host
        host.pass(outage)
        host.hear(.greeting(run: 2), slot: 5, from: CandidateFixture.third, session: host.now)
        host.hear(free, slot: 5, from: CandidateFixture.third)
        #expect(host.replica.peer(CandidateFixture.third)?.roundTrip.smoothed == TimeSpan.zero)
    }

    /// Unready candidates wait longest for their turn, which is counted in round trips.
    @Test("a voter that starts late does not delay the election", arguments: [0, 2, 4])
    func lateStart(seconds: Int) {
        let stage = Stage()
        stage.run("cluster n1 n2 n3 n4:witness n5:witness lease=2s", "crash")
        stage.run("start n2 n4", "unready n2", "advance \(seconds)s", "start n5", "advance 4s")
        #expect(stage.hosts.contains { $0.leads(stage.now) })
    }

    @Test("after a long cut, a candidate that goes deaf soon gives up its ballot")
    func deafCandidate() {
        var host = CandidateFixture(.voter).host
        host.pass(outage)
        host.hear(free, slot: 5, from: CandidateFixture.peer)
        #expect(host.replica.peer(CandidateFixture.peer)?.roundTrip.smoothed == nil)
        host.pass(Settings().lease * 6)
        #expect(host.ballots.count == 1 && host.replica.phase != .holdingBallot)
    }

    @Test("after a cut of nearly five seconds, a deaf candidate holds its ballot for three")
    func deafAfterShortCut() {
        var host = CandidateFixture(.voter).host
        host.pass(.milliseconds(4800))
        host.hear(free, slot: 5, from: CandidateFixture.peer)
        host.pass(.milliseconds(4000))
        #expect(host.ballots.count == 1 && host.replica.phase != .holdingBallot)
    }

    /// An outage below five seconds counts as a round trip of half a second, and a ballot gets six.
    @Test(
        "a majority elects a leader, whenever a host goes deaf after an outage",
        .long,
        arguments: [(2, 5), (4, 5), (5, 5), (20, 4), (90, 4)]
    )
    func deafAfter(outage: Int, limit: Int) {
        for moment in stride(from: 0, through: 700, by: 50) {
            let stage = Stage()
            stage.run("cluster n1 n2 n3 n4 n5 lease=400ms", "crash n5", "cut *>*")
            stage.run("advance \(outage)s", "heal", "advance \(moment)ms", "cut *>n1")
            let isElected = (0..<limit * 2).contains { _ in
                stage.run("advance 500ms")
                return stage.hosts.dropFirst().contains { $0.leads(stage.now) }
            }
            #expect(isElected, "deaf after \(moment) ms")
        }
    }

    @Test("an old outage does not delay a candidate that must wait for its turn")
    func turn() {
        var host = CandidateFixture(.voter).host
        host.replica.withPeer(CandidateFixture.third) { $0.requests.roundTrip.sample(outage) }
        host.hear(free, slot: 5, from: CandidateFixture.peer)
        host.pass(.milliseconds(50))
        #expect(host.ballots.count == 1)
    }

    @Test("an old outage does not let a deaf leader bind the voters")
    func deafLeader() {
        var isDeaf = false
        var host = ThreeVoters.candidate { isDeaf ? nil : ThreeVoters.willing($0, $1) }
        host.replica.withPeer(ThreeVoters.n3) { $0.requests.roundTrip.sample(outage) }
        host.pass(.milliseconds(1000))
        #expect(host.events.contains(.leads(epoch: 4)))
        isDeaf = true
        host.pass(Settings().lease * 4)
        #expect(!host.replica.sendsHeartbeats)
    }

    @Test("an old outage does not let a leader bind the voters if it goes deaf before its write")
    func deafAtOnce() {
        var isDeaf = false
        var host = ThreeVoters.candidate(disk: .held) { isDeaf ? nil : ThreeVoters.willing($0, $1) }
        host.replica.withPeer(ThreeVoters.n3) { $0.requests.roundTrip.sample(outage) }
        var stored = 0
        for _ in 0..<1000 where !isDeaf {
            host.pass(.milliseconds(1))
            isDeaf = host.replica.sendsHeartbeats
            while stored < host.records.count {
                stored += 1
                host.store()
            }
        }
        #expect(isDeaf && host.events.contains(.leads(epoch: 4)))
        host.pass(Settings().lease * 4)
        #expect(!host.replica.sendsHeartbeats)
    }
}
