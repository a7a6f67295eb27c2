// SPDX-License-Identifier: Apache-2.0

import Paxos
import Testing

@testable import Election

/// Which nodes the voter guard serves, and how long the others wait (R7, R8, R18).
@Suite struct VoterGuardTests {
    private let n1 = ThreeVoters.n1
    private let n2 = ThreeVoters.n2
    private func at(_ milliseconds: Int) -> Instant { .zero + .milliseconds(milliseconds) }
    private func ballot(_ round: UInt64, _ owner: NodeID) -> Ballot {
        Ballot(round: round, owner: owner)
    }

    @Test("after a start only the owner of the promise is served until the longest lease is over")
    func holdOff() {
        var voterGuard = VoterGuard()
        voterGuard.start(at: at(100), maxLease: .milliseconds(500))
        let promised = ballot(1, n1)
        #expect(voterGuard.wait(of: n1, promised: promised, at: at(100)) == .zero)
        #expect(voterGuard.wait(of: n2, promised: promised, at: at(100)) == .milliseconds(500))
        #expect(voterGuard.wait(of: n2, promised: promised, at: at(599)) == .milliseconds(1))
        #expect(voterGuard.wait(of: n2, promised: promised, at: at(600)) == .zero)
    }

    @Test("a voter that never granted a lease has no hold-off")
    func noHoldOff() {
        var voterGuard = VoterGuard()
        voterGuard.start(at: at(100), maxLease: .zero)
        #expect(voterGuard.wait(of: n2, promised: ballot(1, n1), at: at(100)) == .zero)
    }

    @Test("a grant binds the voter to its owner until it expires")
    func grant() {
        var voterGuard = VoterGuard()
        voterGuard.start(at: at(0), maxLease: .milliseconds(300))
        voterGuard.grant(to: n1, until: at(500))
        #expect(voterGuard.wait(of: n1, promised: ballot(1, n1), at: at(10)) == .zero)
        #expect(voterGuard.wait(of: n2, promised: ballot(1, n1), at: at(499)) == .milliseconds(1))
        #expect(voterGuard.wait(of: n2, promised: ballot(1, n1), at: at(500)) == .zero)
    }

    @Test("a grant does not end the hold-off, because a forgotten one may be longer")
    func shorterThanForgotten() {
        var voterGuard = VoterGuard()
        voterGuard.start(at: at(0), maxLease: .milliseconds(9000))
        let promised = ballot(1, n1)
        voterGuard.grant(to: n1, until: at(500))
        #expect(voterGuard.wait(of: n1, promised: promised, at: at(10)) == .zero)
        #expect(voterGuard.wait(of: n2, promised: promised, at: at(500)) == .milliseconds(8500))
        #expect(voterGuard.waitOfProposer(n2, promised: promised, at: at(8999)) == .milliseconds(1))
        #expect(!voterGuard.haveGrantsExpired(at: at(8999)))
        #expect(voterGuard.wait(of: n2, promised: promised, at: at(9000)) == .zero)
        #expect(voterGuard.haveGrantsExpired(at: at(9000)))
    }

    @Test("a Release ends the hold-off, because it covers forgotten grants")
    func releaseAfterStart() {
        var voterGuard = VoterGuard()
        voterGuard.start(at: at(0), maxLease: .milliseconds(9000))
        voterGuard.grant(to: n1, until: at(500))
        voterGuard.release(ballot(1, n1), promised: ballot(1, n1))
        #expect(voterGuard.wait(of: n2, promised: ballot(1, n1), at: at(10)) == .zero)
    }

    @Test("an older grant does not shorten a newer one")
    func longest() {
        var voterGuard = VoterGuard()
        voterGuard.grant(to: n1, until: at(500))
        voterGuard.grant(to: n1, until: at(400))
        #expect(voterGuard.grantUntil == at(500))
    }

    @Test("a Release by the promised owner frees the voter, and its ballot gets no more grants")
    func release() {
        var voterGuard = VoterGuard()
        voterGuard.grant(to: n1, until: at(500))
        voterGuard.release(ballot(3, n1), promised: ballot(3, n1))
        #expect(voterGuard.wait(of: n2, promised: ballot(3, n1), at: at(1)) == .zero)
        #expect(voterGuard.isReleased(ballot(3, n1)))
        #expect(voterGuard.isReleased(ballot(2, n1)))
        #expect(!voterGuard.isReleased(ballot(4, n1)))
        #expect(!voterGuard.isReleased(ballot(2, n2)))
        // A Release that was sent before may arrive after it.
        voterGuard.release(ballot(2, n1), promised: ballot(1, n1))
        #expect(voterGuard.isReleased(ballot(3, n1)))
    }

    @Test("a Release of an older ballot, or of another node, frees no voter")
    func staleRelease() {
        var voterGuard = VoterGuard()
        voterGuard.grant(to: n1, until: at(500))
        voterGuard.release(ballot(2, n1), promised: ballot(3, n1))
        voterGuard.release(ballot(9, n2), promised: ballot(3, n1))
        #expect(voterGuard.wait(of: n2, promised: ballot(3, n1), at: at(1)) == .milliseconds(499))
    }

    @Test("a preference refuses other proposers, but no heartbeats")
    func preference() {
        var voterGuard = VoterGuard()
        voterGuard.prefer(n1, until: at(20))
        let promised = ballot(1, n1)
        #expect(voterGuard.waitOfProposer(n1, promised: promised, at: at(0)) == .zero)
        #expect(voterGuard.waitOfProposer(n2, promised: promised, at: at(0)) == .milliseconds(20))
        #expect(voterGuard.wait(of: n2, promised: promised, at: at(0)) == .zero)
    }
}
