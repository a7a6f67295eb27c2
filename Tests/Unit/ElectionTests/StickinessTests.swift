// SPDX-License-Identifier: Apache-2.0

import Paxos
import Testing

@testable import Election

/// Which nodes a voter serves, and how long the others wait (R7, R8, R18).
@Suite struct StickinessTests {
    private let n1 = ThreeVoters.n1
    private let n2 = ThreeVoters.n2
    private func at(_ milliseconds: Int) -> Instant { .zero + .milliseconds(milliseconds) }
    private func ballot(_ round: UInt64, _ owner: NodeID) -> Ballot {
        Ballot(round: round, owner: owner)
    }

    @Test("after a start only the owner of the promise is served until the longest lease is over")
    func holdOff() {
        var stickiness = Stickiness()
        stickiness.start(at: at(100), maxLease: .milliseconds(500))
        let promised = ballot(1, n1)
        #expect(stickiness.wait(of: n1, promised: promised, at: at(100)) == .zero)
        #expect(stickiness.wait(of: n2, promised: promised, at: at(100)) == .milliseconds(500))
        #expect(stickiness.wait(of: n2, promised: promised, at: at(599)) == .milliseconds(1))
        #expect(stickiness.wait(of: n2, promised: promised, at: at(600)) == .zero)
    }

    @Test("a voter that never granted a lease has no hold-off")
    func noHoldOff() {
        var stickiness = Stickiness()
        stickiness.start(at: at(100), maxLease: .zero)
        #expect(stickiness.wait(of: n2, promised: ballot(1, n1), at: at(100)) == .zero)
    }

    @Test("a grant binds the voter to its owner until it expires")
    func grant() {
        var stickiness = Stickiness()
        stickiness.start(at: at(0), maxLease: .milliseconds(300))
        stickiness.grant(to: n1, until: at(500))
        #expect(stickiness.wait(of: n1, promised: ballot(1, n1), at: at(10)) == .zero)
        #expect(stickiness.wait(of: n2, promised: ballot(1, n1), at: at(499)) == .milliseconds(1))
        #expect(stickiness.wait(of: n2, promised: ballot(1, n1), at: at(500)) == .zero)
    }

    @Test("a grant does not end the hold-off, because a forgotten one may be longer")
    func shorterThanForgotten() {
        var stickiness = Stickiness()
        stickiness.start(at: at(0), maxLease: .milliseconds(9000))
        let promised = ballot(1, n1)
        stickiness.grant(to: n1, until: at(500))
        #expect(stickiness.wait(of: n1, promised: promised, at: at(10)) == .zero)
        #expect(stickiness.wait(of: n2, promised: promised, at: at(500)) == .milliseconds(8500))
        #expect(stickiness.waitOfProposer(n2, promised: promised, at: at(8999)) == .milliseconds(1))
        #expect(!stickiness.haveGrantsExpired(at: at(8999)))
        #expect(stickiness.wait(of: n2, promised: promised, at: at(9000)) == .zero)
        #expect(stickiness.haveGrantsExpired(at: at(9000)))
    }

    @Test("a Release ends the hold-off, because it covers forgotten grants")
    func releaseAfterStart() {
        var stickiness = Stickiness()
        stickiness.start(at: at(0), maxLease: .milliseconds(9000))
        stickiness.grant(to: n1, until: at(500))
        stickiness.release(ballot(1, n1), promised: ballot(1, n1))
        #expect(stickiness.wait(of: n2, promised: ballot(1, n1), at: at(10)) == .zero)
    }

    @Test("an older grant does not shorten a newer one")
    func longest() {
        var stickiness = Stickiness()
        stickiness.grant(to: n1, until: at(500))
        stickiness.grant(to: n1, until: at(400))
        #expect(stickiness.grantUntil == at(500))
    }

    @Test("a Release by the promised owner frees the voter, and its ballot gets no more grants")
    func release() {
        var stickiness = Stickiness()
        stickiness.grant(to: n1, until: at(500))
        stickiness.release(ballot(3, n1), promised: ballot(3, n1))
        #expect(stickiness.wait(of: n2, promised: ballot(3, n1), at: at(1)) == .zero)
        #expect(stickiness.isReleased(ballot(3, n1)))
        #expect(stickiness.isReleased(ballot(2, n1)))
        #expect(!stickiness.isReleased(ballot(4, n1)))
        #expect(!stickiness.isReleased(ballot(2, n2)))
        // A Release that was sent before may arrive after it.
        stickiness.release(ballot(2, n1), promised: ballot(1, n1))
        #expect(stickiness.isReleased(ballot(3, n1)))
    }

    @Test("a Release of an older ballot, or of another node, frees no voter")
    func staleRelease() {
        var stickiness = Stickiness()
        stickiness.grant(to: n1, until: at(500))
        stickiness.release(ballot(2, n1), promised: ballot(3, n1))
        stickiness.release(ballot(9, n2), promised: ballot(3, n1))
        #expect(stickiness.wait(of: n2, promised: ballot(3, n1), at: at(1)) == .milliseconds(499))
    }

    @Test("a preference refuses other proposers, but no heartbeats")
    func preference() {
        var stickiness = Stickiness()
        stickiness.prefer(n1, until: at(20))
        let promised = ballot(1, n1)
        #expect(stickiness.waitOfProposer(n1, promised: promised, at: at(0)) == .zero)
        #expect(stickiness.waitOfProposer(n2, promised: promised, at: at(0)) == .milliseconds(20))
        #expect(stickiness.wait(of: n2, promised: promised, at: at(0)) == .zero)
    }
}
