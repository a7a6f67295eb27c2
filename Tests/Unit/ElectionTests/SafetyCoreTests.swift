// SPDX-License-Identifier: Apache-2.0

import Paxos
import Testing

@testable import Election

/// Three cores without a replica, in the orders of steps that `AnyOrderTests` is unlikely to find
/// by chance. Each test begins with a first decree that names host a as the leader.
@Suite struct SafetyCoreTests {
    private let a = 0
    private let b = 1
    private let c = 2
    private let lease = TimeSpan.seconds(1)
    private var hosts: [CoreHost] = []

    // Stories in which two hosts would lead.

    @Test("a ballot that is not on disk is not released, even after a higher promise (R18)")
    mutating func unwrittenBallot() throws {
        start(voters: [a, b, c])
        try stand(b)
        // Host a takes ballot 1.a and promises 1.b. Neither is on its disk when it releases.
        _ = hosts[a].core.stand(above: 0, founders: nil, at: .zero)
        let prepare = try #require(hosts[b].core.prepare)
        try hosts[a].receive(Packet(from: b, to: a, body: .prepare(prepare.message)))
        let released = hosts[a].core.release(at: .zero)

        // After a crash it takes 1.a again, and leads with the grant of c.
        restart(a)
        try stand(a)
        try fetchPromises(a, from: [a, c])
        try renew(a, with: [a, c])

        // A Release of 1.a that arrived only now would free c to elect b.
        if let released { hosts[c].core.free(BallotRelease(ballot: released, successor: nil)) }
        try fetchPromises(b, from: [b, c])
        propose(b, voters: [a, b, c], to: [b, c])
        #expect(leaders == [a])
    }

    @Test("an inherited lease ends with the next decree, whose voters are not bound by it (R14)")
    mutating func inheritedLeaseAndNewVoters() throws {
        start(voters: [a])
        try leadAlone()
        restart(a)
        #expect(hosts[a].hasLease)

        // The new run makes b and c voters. They have granted nothing, so they can elect b at once.
        try stand(a)
        try fetchPromises(a, from: [a])
        propose(a, voters: [a, b, c], to: [a])
        exchange(.decided(try #require(hosts[a].decided)), from: a, with: [b, c])
        try stand(b)
        try fetchPromises(b, from: [b, c])
        propose(b, voters: [a, b, c], to: [b, c])
        #expect(leaders == [b])
    }

    @Test("no ballot is released while a deleted page says leader (R18)")
    mutating func lostPageAndRelease() throws {
        let end = try loseLeadersPage()
        let early = hosts[a].core.release(at: end - TimeSpan(nanoseconds: 1))
        let late = hosts[a].core.release(at: end)
        #expect(early == nil && late != nil)
    }

    @Test("while a deleted page says leader, no decree brings in unbound voters (R18)")
    mutating func lostPageAndNewVoters() throws {
        try loseLeadersPage()
        try stand(a)
        try fetchPromises(a, from: [a])
        propose(a, voters: [a], to: [a])
        #expect(hosts[a].core.learner.slot == 2, "the same voters need not wait")

        propose(a, voters: [a, b, c], to: [a])
        #expect(hosts[a].core.chosen != nil && hosts[a].core.learner.slot == 2)

        // Once b has granted the same time as a future voter, b and c cannot elect another leader.
        exchange(.decided(try #require(hosts[a].decided)), from: a, with: [b])
        var prepare = try #require(hosts[a].core.prepare).message
        prepare.isForFutureVoter = true
        exchange(.prepare(prepare), from: a, with: [b])
        var heartbeat = try #require(hosts[a].core.heartbeat(lease: lease, at: .zero))
        heartbeat.isForFutureVoter = true
        exchange(.heartbeat(heartbeat), from: a, with: [a, b])
        let decree = hosts[a].core.choose(at: .zero)
        #expect(decree?.slot == 3)
    }

    @Test("while a deleted page says leader, no decree names another leader (R18)")
    mutating func lostPageAndSuccessor() throws {
        let end = try loseLeadersPage()
        try stand(a)
        try fetchPromises(a, from: [a])
        let next = hosts[a].nextDecree(leader: hosts[b].id, members: members(voters: [a, b]))
        let request = hosts[a].core.propose(next, lease: lease, at: .zero)
        exchange(.accept(try #require(request)), from: a, with: [a])
        let early = hosts[a].core.choose(at: .zero)
        let late = hosts[a].core.choose(at: end)
        #expect(early == nil && late == next)
    }

    // Ballots and leases.

    @Test("the next ballot is above every one that was promised or seen (R3)")
    mutating func nextBallot() {
        start(voters: [a])
        let rounds = [4, 0, 9, Ballot.receivedNumberLimit - 1].map {
            hosts[a].core.stand(above: $0, founders: nil, at: .zero)?.round
        }
        #expect(rounds == [5, 6, 10, nil])
    }

    @Test("a promise that reports a value of another slot is not counted (R13)")
    mutating func valueOfAnotherSlot() throws {
        start(voters: [a])
        let taken = hosts[a].core.stand(above: 0, founders: nil, at: .zero)
        let ballot = try #require(taken)
        let first = try #require(hosts[a].decided)
        let reported = Proposal(ballot: ballot, value: first)
        let promise = Promise(ballot: ballot, slot: first.slot + 1, accepted: reported)
        var core = hosts[a].core
        #expect(throws: SafetyCore.Objection.ignored) {
            try core.countPromise(promise, from: ballot.owner)
        }
        #expect(core == hosts[a].core)
    }

    @Test("an older ballot is kept beside the new one for as long as its lease lasts (R14)")
    mutating func olderBallot() throws {
        start(voters: [a])
        let end = try leadAlone()
        try stand(a)
        let justBefore = end - .microseconds(1)
        hosts[a].core.abandonOldBallots(at: justBefore)
        #expect(hosts[a].core.ballots.map(\.ballot.round) == [1, 2])
        #expect(hosts[a].core.leaseEnd(limit: nil, at: justBefore) == end)
        hosts[a].core.abandonOldBallots(at: end)
        #expect(hosts[a].core.ballots.map(\.ballot.round) == [2])
        #expect(hosts[a].core.leaseEnd(limit: nil, at: end) == nil)
    }

    @Test("a lease of the last run stands until its end, and is none of this run (R14)")
    mutating func inheritedLease() throws {
        start(voters: [a])
        let end = try leadAlone()
        restart(a)
        #expect(hosts[a].core.leaseEnd(limit: nil, at: end - .microseconds(1)) == end)
        #expect(hosts[a].core.leaseEnd(limit: nil, at: end) == nil)
        #expect(hosts[a].core.renewedUntil(by: try #require(hosts[a].decided)) == .zero)
    }

    @Test(
        "a Release names the highest ballot of this host that is on disk (R18)",
        arguments: [(false, UInt64(1)), (true, 2)]
    )
    mutating func highestOnDisk(isStored: Bool, round: UInt64) throws {
        start(voters: [a])
        try leadAlone()
        _ = hosts[a].core.stand(above: 0, founders: nil, at: .zero)
        if isStored { sync(a) }
        let released = hosts[a].core.release(at: .zero)
        #expect(released == Ballot(round: round, owner: hosts[a].id))
        #expect(!hosts[a].hasLease)
    }

    @Test("a host that has promised only another host has nothing to release (R18)")
    mutating func nothingToRelease() throws {
        start(voters: [a, b, c])
        try stand(a)
        try fetchPromises(a, from: [b])
        let released = hosts[b].core.release(at: .zero)
        #expect(released == nil)
    }

    // Steps that are taken at a wrong time.

    @Test("a proposer declines before phase 1 is complete, and before a majority has accepted")
    mutating func tooEarly() throws {
        start(voters: [a, b, c])
        try stand(a)
        try fetchPromises(a, from: [a])
        let unprepared = hosts[a].core
        propose(a, voters: [a, b, c], to: [a, b, c])
        #expect(hosts[a].core == unprepared)
        #expect(unprepared.heartbeat(lease: lease, at: .zero) == nil)

        try fetchPromises(a, from: [b])
        propose(a, voters: [a, b, c], to: [a])
        let proposing = hosts[a].core
        #expect(proposing.proposal != nil && proposing.learner.slot == 1)
        propose(a, voters: [a], to: [a, b, c])
        #expect(hosts[a].core == proposing, "a ballot has one value for a slot")
    }

    @Test("a late decree of an older epoch changes nothing (R6)")
    mutating func lateDecree() throws {
        start(voters: [a, b, c])
        let old = try #require(hosts[b].decided)
        try stand(b)
        try fetchPromises(b, from: [b, c])
        propose(b, voters: [a, b, c], to: [b, c])
        var core = hosts[b].core
        #expect(throws: SafetyCore.Objection.ignored) { try core.learn(old) }
        #expect(core == hosts[b].core && leaders == [b])
    }

    @Test("a halted core neither leads nor takes any step")
    mutating func halted() throws {
        start(voters: [a, b, c])
        try stand(a)
        try fetchPromises(a, from: [a, b])
        try renew(a, with: [a, b])
        let next = decree(by: a, voters: [a])
        var running = hosts[a].core
        let accept = running.propose(next, lease: lease, at: .zero)
        let messages: [Message.Body] = [
            .prepare(try #require(running.prepare).message),
            .accept(try #require(accept)),
            .heartbeat(try #require(running.heartbeat(lease: lease, at: .zero))),
            .release(BallotRelease(ballot: running.voter.promised, successor: nil)),
            .decided(next),
        ]

        hosts[a].core.halt()
        let halted = hosts[a].core
        for message in messages { try? hosts[a].receive(Packet(from: a, to: a, body: message)) }
        let ballot = hosts[a].core.stand(above: 0, founders: nil, at: .zero)
        let released = hosts[a].core.release(at: .zero)
        let sent = hosts[a].takeSent()
        #expect(ballot == nil && released == nil && sent.isEmpty)
        #expect(hosts[a].core == halted && leaders.isEmpty)
    }
}

// The moves of the stories. No time passes, and each write is on disk before the next move.

extension SafetyCoreTests {
    private var leaders: [Int] { hosts.filter(\.leads).map(\.number) }

    private func members(voters: [Int]) -> [MemberEntry] {
        [a, b, c].map {
            MemberEntry(id: CoreHost.nodes[$0], role: voters.contains($0) ? .voter : .observer)
        }
    }

    /// The next decree by which this host leads.
    private func decree(by host: Int, voters: [Int]) -> Decree {
        hosts[host].nextDecree(leader: hosts[host].id, members: members(voters: voters))
    }

    private mutating func start(voters: [Int]) {
        let blank = CoreHost(a)
        let first = blank.nextDecree(leader: blank.id, members: members(voters: voters))
        hosts = [a, b, c].map { CoreHost($0, decided: first) }
        for host in hosts.indices { hosts[host].start() }
    }

    private mutating func restart(_ host: Int) {
        hosts[host].crash()
        hosts[host].start()
    }

    private mutating func sync(_ host: Int) {
        _ = hosts[host].beginWrite() && hosts[host].finishWrite() && hosts[host].reportWrite()
    }

    /// Delivers a message to these hosts, and the replies of those that serve it to its sender.
    private mutating func exchange(_ body: Message.Body, from sender: Int, with receivers: [Int]) {
        for host in receivers {
            try? hosts[host].receive(Packet(from: sender, to: host, body: body))
            sync(host)
            for reply in hosts[host].takeSent() { try? hosts[sender].receive(reply) }
        }
    }

    /// Takes a ballot in the next round of this host.
    private mutating func stand(_ host: Int) throws {
        let ballot = hosts[host].core.stand(above: 0, founders: nil, at: .zero)
        try #require(ballot != nil)
        sync(host)
    }

    private mutating func fetchPromises(_ host: Int, from voters: [Int]) throws {
        let prepare = try #require(hosts[host].core.prepare)
        exchange(.prepare(prepare.message), from: host, with: voters)
    }

    private mutating func renew(_ host: Int, with voters: [Int]) throws {
        let heartbeat = try #require(hosts[host].core.heartbeat(lease: lease, at: .zero))
        exchange(.heartbeat(heartbeat), from: host, with: voters)
    }

    /// Tries to get a decree chosen that names this host and these voters.
    private mutating func propose(_ host: Int, voters: [Int], to acceptors: [Int]) {
        let own = decree(by: host, voters: voters)
        if let request = hosts[host].core.propose(own, lease: lease, at: .zero) {
            exchange(.accept(request), from: host, with: acceptors)
        }
        _ = hosts[host].core.choose(at: .zero)
        sync(host)
    }

    /// Lets a lead alone, and restarts it without its page. Returns the end of the lease on that page.
    @discardableResult
    private mutating func loseLeadersPage() throws -> Instant {
        start(voters: [a])
        let end = try leadAlone()
        hosts[a].crash()
        hosts[a].losePage()
        hosts[a].start()
        return end
    }

    /// Lets a, as the only voter, get a lease and publish it. Returns the end of that lease.
    @discardableResult
    private mutating func leadAlone() throws -> Instant {
        try stand(a)
        try fetchPromises(a, from: [a])
        try renew(a, with: [a])
        let isPublished = hosts[a].publish()
        try #require(isPublished)
        return hosts[a].page.validUntil
    }
}
