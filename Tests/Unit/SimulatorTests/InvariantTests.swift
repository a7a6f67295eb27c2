// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Testing
import Wire

@testable import Simulator

/// Slot 1 is chosen, and n2 and n3 have accepted `second` under ballot 2.n2.
@Suite("the clauses of the proof in the simulator") struct InvariantTests {
    var world = World(Plan(seed: 1, founderCount: 3, profile: .calm))
    let first: Decree
    let second: Decree

    init() {
        first = world.decree(slot: 1, epoch: 1, leader: 0)
        second = world.decree(slot: 2, epoch: 2, leader: 1, after: first)
        world.choose(first)
        world.history.recordProposal(second)
        for host in [1, 2] {
            _ = world.history.recordVote(
                of: node(host),
                for: second.id,
                slot: 2,
                ballot: ballot(2, 1)
            )
        }
    }

    func node(_ host: Int) -> NodeID { world.hosts[host].node }

    func ballot(_ round: UInt64, _ host: Int) -> Ballot { Ballot(round: round, owner: node(host)) }

    func broken(_ check: (inout World) -> Void) -> Property? {
        var world = world.detached()
        check(&world)
        return world.violation?.property
    }

    @Test("a promise that hides a vote is reported at both ends", arguments: [false, true])
    func promises(isHidden: Bool) {
        let accepted = isHidden ? nil : Proposal(ballot: ballot(2, 1), value: second)
        let promise = Promise(ballot: ballot(3, 0), slot: 2, accepted: accepted)
        var proposer = Proposer<Decree>(ballot: promise.ballot)
        proposer.receive(promise, from: node(2))
        let sent = broken { $0.reportsAreHighest(promise, of: node(2), in: 0) }
        let counted = broken { $0.clearMeansNoVote(proposer, of: node(2), for: 2, in: 0) }
        #expect(sent == (isHidden ? .reportsAreHighest : nil))
        #expect(counted == (isHidden ? .clearMeansNoVote : nil))
    }

    @Test("a proposal needs the promises of a majority, and in slot 1 of all founders")
    mutating func prepared() {
        let accept = Accept(ballot: ballot(3, 0), slot: 2, value: second)
        #expect(broken { $0.proposalsArePrepared(accept, in: 0) } == .proposalsArePrepared)
        world.history.promisedBallots[node(2)] = accept.ballot
        #expect(broken { $0.proposalsArePrepared(accept, in: 0) } == nil)
        let founding = Accept(ballot: accept.ballot, slot: 1, value: first)
        #expect(broken { $0.proposalsArePrepared(founding, in: 0) } == .proposalsArePrepared)
    }

    @Test("a proposal against a chosen value is reported before any voter accepts it")
    func overruled() {
        let other = world.decree(slot: 2, epoch: 1, leader: 0, after: first)
        for value in [second, other] {
            let accept = Accept(ballot: ballot(3, 0), slot: 2, value: value)
            let found = broken { $0.overruledCannotWin(accept, in: 0) }
            #expect(found == (value == other ? .overruledCannotWin : nil))
        }
    }

    @Test("a ballot that is taken twice, or released before it is on disk, is reported")
    mutating func ballots() {
        let own = ballot(3, 0)
        let process = world.start(0)
        world.ballotsAreNew(own)
        #expect(broken { $0.ballotsAreNew(own) } == .ballotsAreNew)
        #expect(broken { $0.heldIsNotVoid(own, on: 0, process) } == .heldIsNotVoid)
        world.hosts[0].record?.promised = own
        #expect(broken { $0.heldIsNotVoid(own, on: 0, process) } == nil)
    }

    @Test(
        "a grant that is counted for 90 ms must bind its voter for 110 ms, in memory and on disk",
        arguments: [109, 110],
        [109, 110]
    )
    mutating func grants(memory: Int, disk: Int) {
        let own = ballot(3, 0)
        let end = world.localTime(on: 0) + .milliseconds(90)
        world.hostHistories[2].countedGrants = [
            CountedGrant(
                voter: node(2),
                ballot: own,
                cluster: 0,
                leaderHost: 0,
                end: end,
                leaderBootCount: 0
            )
        ]
        world.hosts[2].record?.promised = own
        world.hosts[2].record?.maxLease = .milliseconds(disk)
        var state = world.start(2).replica.voterState
        state.promised = own
        state.grantedTo = own.owner
        state.grantUntil = world.localTime(on: 2) + .milliseconds(memory)
        #expect(
            broken { $0.grantsBind(2, state) } == (min(memory, disk) < 110 ? .grantsBind : nil)
        )
        state.promised = ballot(4, 1)
        #expect(broken { $0.grantsBind(2, state) } == .grantsBind)
        world.history.releasedBallots[own.owner] = own
        #expect(broken { $0.grantsBind(2, state) } == nil)
    }

    @Test("a lease by a replaced decree is reported, although no other host leads")
    mutating func replaced() {
        let first = first
        let low = ballot(1, 0)
        let high = ballot(3, 0)
        #expect(broken { $0.pageIsBacked(by: first, ballots: [low]) } == nil)
        #expect(broken { $0.pageIsBacked(by: first, ballots: [high]) } == .pageIsBacked)
        world.hosts[0].page = world.page(.leader, epoch: 1, leader: 0)
        #expect(broken { $0.recordAnnouncement(of: 1, in: 0) } == nil)
        #expect(broken { $0.recordAnnouncement(of: 2, in: 0) } == .newestDecreeNamesTheLeader)
    }

    @Test(
        "a removed voter may exit once a majority has stored the decree, even on a disk lost since"
    )
    mutating func leaving() {
        let third = world.decree(slot: 3, epoch: 2, leader: 1, after: second, without: 2)
        world.choose(third, 3)
        for host in [2, 0, 1] {
            world.hosts[host].disk = SimulatedDisk(
                Record(node: node(host), origin: .join, decided: third)
            )
            world.diskDidChange(on: host)
            world.hosts[0].record = nil
            #expect(
                broken { $0.checkEvent(.removed, on: 2) } == (host == 1 ? nil : .removedVotersStay)
            )
        }
    }

    @Test("a message that is held up continues when one of another kind has passed")
    mutating func overtaking() {
        let bodies: [Message.Body] = [
            .decided(second), .decided(second),
            .release(BallotRelease(ballot: ballot(2, 1), successor: nil)),
        ]
        world.queue = EventQueue()
        world.hosts[0].reorderBuffers = [
            ReorderBuffer(kind: .decided, senders: [1], overtakesLeft: 1, deadline: .distantFuture)
        ]
        var waits: [Bool] = []
        for body in bodies {
            #expect(world.queue.isEmpty)
            let bytes = Message(cluster: first.cluster, slot: 2, body: body).encoded
            let message = FakeSessionMessage(
                bytes: bytes,
                number: 1,
                attempt: 0,
                completesHandshake: false
            )
            let packet = Packet(
                from: 1,
                to: 0,
                content: .unencrypted(message, session: 0),
                sentAt: .zero
            )
            waits.append(world.holdBack(packet))
        }
        #expect(waits == [true, true, false])
        var continued = 0
        while world.queue.next() != nil { continued += 1 }
        #expect(continued == 2)
    }
}
