// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Session
import LongTests
import Testing
import Wire

@testable import Simulator
@testable import RecordFormat

/// Properties that hold only under a condition.
@Suite struct CheckerConditionTests {
    private var world = World(Plan(seed: 1, founderCount: 3, profile: .calm))

    @Test("a change of the leader without a fault is reported, unless preempt-after allows it")
    mutating func unstable() {
        let first = world.decree(slot: 1, epoch: 1, leader: 0)
        world.choose(first)
        world.timeline.beginObservation(at: .zero, slots: [1], isIdle: false)
        world.leadershipIsStable()
        #expect(world.violation == nil)
        var state = world.decree(slot: 2, epoch: 2, leader: 1, after: first).state
        state.settings.preemptAfterMilliseconds = 1000
        var other = world.detached()
        state.members[1].priority = 200
        other.choose(Decree(state, digest: MixDigest.self))
        other.leadershipIsStable()
        #expect(other.violation == nil, "a host with a higher priority may take over")
        state.members[1].priority = 100
        world.choose(Decree(state, digest: MixDigest.self))
        world.leadershipIsStable()
        #expect(world.violation?.property == .leadershipIsStable)
    }

    @Test("over narrow links, a decree that is not decided or that ends the job is reported", .slow)
    mutating func narrowLinks_slow() throws {
        world.run()
        let newest = try #require(world.history.newest)
        var state = newest.state
        state.slot = newest.slot + 1
        state.cluster = newest.cluster
        let other = Decree(state, digest: MixDigest.self)
        for (decree, ended, isWrong) in [(other, 0, false), (newest, 0, true), (other, -1, true)] {
            var world = world.detached()
            world.decreeTrial = DecreeTrial(
                decree: decree,
                jobRestartCount: world.jobRestartCount + ended
            )
            world.decreesPassNarrowLinks()
            #expect((world.violation?.property == .decreesPassNarrowLinks) == isWrong)
        }
    }

    @Test("a leader that stays although only other hosts are ready is reported", .long)
    mutating func unreadyLeader() {
        world.run()
        world.timeline.beginSettling(at: world.now, readyHosts: world.hosts.map(\.node))
        world.readyHostLeads()
        #expect(world.violation == nil)
        for host in world.hosts.indices where world.leads(host) {
            world.hosts[host].isReady = false
        }
        world.readyHostLeads()
        #expect(world.violation?.property == .readyHostLeads)
    }

    @Test("hosts do not agree while a member's process is dead, whatever its page says")
    mutating func deadMember() {
        let decree = world.decree(slot: 1, epoch: 1, leader: 0)
        world.choose(decree)
        for host in 0..<3 {
            _ = world.start(host)
            let standing: Standing = host == 0 ? .leader : .follower
            world.hosts[host].page = Page(standing: standing, decree: decree, validUntil: .never)
        }
        #expect(world.hostsAgree)
        world.hosts[0].process = nil
        #expect(!world.hostsAgree)
    }

    @Test("a removed host that stays is reported as soon as it could have left")
    mutating func removed() {
        let first = world.decree(slot: 1, epoch: 1, leader: 0)
        world.choose(first)
        world.choose(world.decree(slot: 2, epoch: 1, leader: 0, after: first, without: 2))
        var record = world.hosts[2].record
        record?.promised = Ballot(round: 1, owner: world.hosts[0].node)
        world.hosts[2].record = record
        for host in [0, 2] { _ = world.start(host) }
        world.removedHostsLeave()
        #expect(world.violation == nil, "one of two new voters is not a majority (R22)")
        _ = world.start(1)
        var other = world.detached()
        world.removedHostsLeave()
        #expect(world.violation?.property == .removedHostsLeave)
        record?.promised = .zero
        other.hosts[2].record = record
        other.removedHostsLeave()
        #expect(other.violation == nil, "a host that never knew that it was a member asks to join")
        record?.decided = first
        other.hosts[2].record = record
        other.removedHostsLeave()
        #expect(other.violation?.property == .removedHostsLeave, "an observer, too")
    }

    @Test("a page that shows more than the disk holds is reported, even if the disk has failed")
    mutating func lostDisk() {
        let process = world.start(0)
        let decree = world.decree(slot: 1, epoch: 1, leader: 0)
        world.choose(decree)
        world.history.publications[world.hosts[0].node] = (slot: 1, epoch: 1)
        world.hosts[0].record = nil
        world.hosts[0].hasFailedSync = true
        process.knowsOfFailedSync = true
        world.hosts[0].page.decree = decree
        world.publishedNeverExceedsDecided(on: 0)
        #expect(world.violation == nil, "it only withdraws (R5)")
        let before = world.detached()
        world.hosts[0].page.standing = .follower
        world.publishedNeverExceedsDecided(on: 0)
        #expect(world.violation?.property == .publishedNeverExceedsDecided)
        var other = before.detached()
        let second = other.decree(slot: 2, epoch: 1, leader: 0, after: decree)
        other.choose(second)
        other.hosts[0].page.decree = second
        other.publishedNeverExceedsDecided(on: 0)
        #expect(other.violation?.property == .publishedNeverExceedsDecided, "never shown before")
        var frozen = before.detached()
        process.knowsOfFailedSync = false
        frozen.hosts[0].page.standing = .follower
        frozen.publishedNeverExceedsDecided(on: 0)
        #expect(frozen.violation == nil, "it cannot know of the failure yet")
        frozen.hosts[0].hasFailedSync = false
        frozen.publishedNeverExceedsDecided(on: 0)
        #expect(frozen.violation?.property == .publishedNeverExceedsDecided, "no sync has failed")
    }

    @Test("a host without a disk may release its lease, and send nothing else")
    mutating func lastWord() {
        world.start(0).knowsOfFailedSync = true
        world.hosts[0].record = nil
        let ballot = Ballot(round: 1, owner: world.hosts[0].node)
        world.checkSent(envelope(.release(BallotRelease(ballot: ballot, successor: nil))), by: 0)
        #expect(world.violation == nil)
        let id = RequestID(1)
        world.checkSent(envelope(.answer(AskAnswer(id: id, outcome: .noLeader))), by: 0)
        #expect(world.violation == nil)
        let other = world.detached()
        other.checkSent(envelope(.answer(AskAnswer(id: id, outcome: .done(slot: 1)))), by: 0)
        #expect(other.violation?.property == .durableThenSent)
        world.checkSent(envelope(.canvass(Canvass(list: nil))), by: 0)
        #expect(world.violation?.property == .durableThenSent)
    }

    @Test("giving way is a false alarm unless the other host has sent messages in a later cluster")
    mutating func givingWay() {
        let root = world.decree(slot: 2, epoch: 1 << 32, leader: 2)
        world.histories.append(GlobalHistory(root: root, parent: 0))
        let survivor = world.hosts[2].node
        let early = world.detached()
        early.checkGivingWay(of: 0, to: survivor)
        #expect(early.violation?.property == .noFalseAlarm)
        world.checkSent(envelope(.canvass(Canvass()), in: root.id), by: 2)
        world.checkGivingWay(of: 0, to: survivor)
        #expect(world.violation == nil)
        world.checkGivingWay(of: 0, to: world.hosts[1].node)
        #expect(world.violation?.property == .noFalseAlarm)
    }

    private func envelope(_ body: Message.Body, in cluster: ClusterID? = nil) -> Envelope {
        Envelope(
            to: world.hosts[1].node,
            number: 1,
            message: Message(cluster: cluster, slot: 0, body: body)
        )
    }

    @Test("after a disk was copied or restored, only the properties of R23 are checked")
    func beyond() {
        let world = World(Plan(seed: 1, founderCount: 3, profile: .clones))
        var clone = world.detached()
        var rollback = world.detached()
        let before = world.detached()
        for host in 0..<3 { _ = clone.start(host) }
        clone.cloneDisk(of: 0)
        rollback.saveOrRestoreImage(of: 0)
        #expect(!rollback.hasCopiedDisks, "an image is taken, and nothing has happened yet")
        rollback.saveOrRestoreImage(of: 0)
        for world in [clone, rollback] {
            #expect(world.hasCopiedDisks)
            world.violate(.leasesNeverOverlap, "")
            #expect(world.violation == nil)
            world.violate(.copiesAreNoticed, "")
            #expect(world.violation?.property == .copiesAreNoticed)
        }
        before.violate(.leasesNeverOverlap, "")
        #expect(before.violation?.property == .leasesNeverOverlap)
    }

    @Test("a lease that depends on grants of a copy is reported")
    func leaseOfCopies() {
        var world = World(Plan(seed: 1, founderCount: 3, profile: .clones))
        let process = world.start(0)
        world.hosts[0].page = world.page(.leader, epoch: 1, leader: 0)
        process.grantEnds[world.hosts[1].node] = .never
        process.grantEnds[world.hosts[2].node] = .never
        process.grantEnds[world.hosts[3].node] = .never
        world.hasCopiedDisks = true
        world.checkCopiesGiveNoLease(to: 0)
        #expect(world.violation == nil)
        process.grantEnds = NodeTable()
        world.checkCopiesGiveNoLease(to: 0)
        #expect(world.violation?.property == .copiesAreNotCounted)
    }

    @Test("a host that leads after it has learned of a copy is reported")
    mutating func toldLeader() {
        world.start(0).mustNotVote = true
        world.checkToldHostHasWithdrawn(0)
        #expect(world.violation == nil)
        world.hosts[0].page = world.page(.leader, epoch: 1, leader: 0)
        world.checkToldHostHasWithdrawn(0)
        #expect(world.violation?.property == .toldHostsVoteNoMore)
    }

    @Test("two unnoticed copies are reported if the voters that they ask are up")
    func unnoticed() {
        var world = World(Plan(seed: 1, founderCount: 3, profile: .clones))
        let copy = world.plan.memberCount
        let decree = world.decree(slot: 1, epoch: 1, leader: 0)
        for host in 0..<world.plan.memberCount {
            _ = world.start(host)
            var record = world.hosts[host].record
            record?.decided = decree
            world.hosts[host].record = record
        }
        world.cloneDisk(of: 0)
        #expect(world.hosts[copy].node == world.hosts[0].node)
        let other = world.start(copy)
        let before = world.detached()
        other.mustNotVote = true
        world.livingCopiesAreFound()
        #expect(world.violation == nil, "it was told")
        other.mustNotVote = false
        world.hosts[1].process = nil
        world.livingCopiesAreFound()
        #expect(world.violation == nil, "a voter that it asks is down")
        let whole = before.detached()
        whole.livingCopiesAreFound()
        #expect(whole.violation?.property == .livingCopiesAreFound)
    }
}

/// A decree with other voters needs confirmation from a majority of them.
@Suite struct NewVotersTests {
    private var world = World(Plan(seed: 1, founderCount: 3, profile: .calm))
    private let first: Decree

    init() {
        first = world.decree(slot: 1, epoch: 1, leader: 0)
        world.choose(first)
        _ = world.start(0)
        world.now += world.plan.lease * 10
    }

    private var heartbeat: TimeSpan { world.plan.settings.heartbeat }

    /// A host has reported a slot this long ago.
    private func report(_ host: Int, slot: Slot, ago: TimeSpan) {
        let at = Instant(nanoseconds: world.localTime(on: 0).nanoseconds - ago.nanoseconds)
        let report = SlotReport(slot: slot, receivedAt: at)
        world.hosts[0].process?.slotReports[world.hosts[host].node] = report
    }

    /// The first host proposes to remove the third one.
    private func proposal(_ value: Decree) -> Effects {
        let accept = Accept(
            ballot: Ballot(round: 1, owner: world.hosts[0].node),
            slot: value.slot,
            value: value
        )
        let request = AcceptRequest(accept: accept, sentAt: .zero, lease: .zero)
        let message = Message(cluster: first.cluster, slot: value.slot, body: .accept(request))
        var effects = Effects()
        effects.messages = [Envelope(to: world.hosts[1].node, number: 1, message: message)]
        return effects
    }

    private var smaller: Decree {
        world.decree(slot: 2, epoch: 1, leader: 0, after: first, without: 2)
    }

    @Test("new voters must have confirmed the newest decree within two heartbeats")
    mutating func answered() {
        report(1, slot: 1, ago: heartbeat * 2)
        world.checkNewProposal(of: 0, in: proposal(smaller))
        #expect(world.violation == nil)
        world.hosts[0].process?.lastProposal = nil
        report(1, slot: 1, ago: heartbeat * 3)
        world.checkNewProposal(of: 0, in: proposal(smaller))
        #expect(world.violation?.property == .newVotersAnswer, "that was long ago")
    }

    @Test("a voter with an older decree does not count, nor does one that was never heard")
    mutating func lagging() {
        let other = world.detached()
        other.checkNewProposal(of: 0, in: proposal(smaller))
        #expect(other.violation?.property == .newVotersAnswer)
        world.hosts[0].process?.lastProposal = nil
        report(1, slot: 0, ago: .zero)
        world.checkNewProposal(of: 0, in: proposal(smaller))
        #expect(world.violation?.property == .newVotersAnswer)
    }

    @Test(
        "a decree with the same voters needs no confirmation, nor does a recovered value"
    )
    mutating func silent() {
        world.checkNewProposal(
            of: 0,
            in: proposal(world.decree(slot: 2, epoch: 1, leader: 0, after: first))
        )
        #expect(world.violation == nil)
        world.history.recordProposal(smaller)
        world.checkNewProposal(of: 0, in: proposal(smaller))
        #expect(world.violation == nil, "another host has proposed it (R13)")
    }
}

/// Worlds in which a layer below the replica is broken.
@Suite struct BrokenWorldTests {
    private static func hello(_ number: UInt64) -> Message {
        let hello = Hello(run: 7, writeNumber: number, heard: [], versions: 1...1)
        return Message(cluster: nil, slot: 0, body: .hello(hello))
    }

    @Test("an undamaged message that cannot be decoded is reported")
    func unreadable() {
        let world = World(Plan(seed: 1, founderCount: 3, profile: .calm))
        let bytes = Self.hello(3).encoded
        #expect(world.decodeIntact(bytes, on: 1) == .message(Self.hello(3)))
        #expect(world.violation == nil)
        #expect(world.decodeIntact(Array(bytes.dropLast()), on: 1) == nil)
        #expect(world.violation?.property == .whatIsSentIsRead)
    }

    @Test("a truncated message that is decoded is reported")
    func cutShort() {
        let world = World(Plan(seed: 1, founderCount: 3, profile: .calm))
        let bytes = Self.hello(3).encoded
        for count in bytes.indices {
            world.dropDamaged(Array(bytes[..<count]), damage: .truncated, on: 1)
        }
        #expect(world.violation == nil)
        // As if the decoder had trusted the length of its buffer.
        world.dropDamaged(bytes, damage: .truncated, on: 1)
        #expect(world.violation?.property == .whatIsCutShortIsRefused)
    }

    /// A world in which a datagram has just delivered a message, and the receiver's sessions as
    /// they were before.
    private func oneHeard() throws -> (world: World, packet: Packet, sessions: Sessions) {
        var world = World(Plan(seed: 1, founderCount: 2, profile: .session))
        while let next = world.queue.next(), world.violation == nil {
            guard case .packet(let packet) = next.event,
                case .encrypted(let datagram) = packet.content, datagram.plaintext != nil,
                let sessions = world.hosts[packet.to].process?.sessionLayer?.sessions
            else {
                world.handle(next.event, at: next.at)
                continue
            }
            world.handle(next.event, at: next.at)
            let layer = world.hosts[packet.to].process?.sessionLayer
            if layer?.deliveredSerials.contains(datagram.serial) ?? false {
                return (world, packet, sessions)
            }
        }
        throw NothingHeard()
    }

    private struct NothingHeard: Error {}

    @Test("a datagram that is delivered twice is reported")
    func forgetful() throws {
        var (world, packet, sessions) = try oneHeard()
        world.arrive(packet)
        #expect(world.violation == nil, "the replay window knows it")
        world.hosts[packet.to].process?.sessionLayer?.sessions = sessions
        world.arrive(packet)
        #expect(world.violation?.property == .nothingIsHeardTwice)
    }

    @Test("a datagram that delivers other bytes than were sealed is reported")
    func invented() throws {
        var (world, packet, sessions) = try oneHeard()
        guard case .encrypted(let datagram) = packet.content else { throw NothingHeard() }
        world.hosts[packet.to].process?.sessionLayer?.sessions = sessions
        packet.content = .encrypted(
            Datagram(bytes: datagram.bytes, serial: .max, plaintext: Self.hello(9).encoded)
        )
        world.arrive(packet)
        #expect(world.violation?.property == .onlyWhatWasSentIsHeard)
    }

    @Test("an undamaged record that cannot be read is reported")
    func foreignRelease() throws {
        var world = World(Plan(seed: 1, founderCount: 3, profile: .calm))
        let whole = world.hosts[0].disk.visibleBytes(of: .a)
        // The lowest byte of the format number, with a correct checksum.
        var copy = Array(whole.dropLast(checksumLength))
        copy[11] += 1
        copy += MixDigest.checksum(copy)
        #expect(copy.count == whole.count)
        for side in RecordSide.allCases {
            world.hosts[0].disk.write(RecordWrite(side: side, id: RecordID(1), bytes: copy))
        }
        world.readRecord(on: 0)
        #expect(world.violation == nil, "no process runs")
        _ = world.start(0)
        world.readRecord(on: 0)
        #expect(world.violation?.property == .recordsAreReadable)
    }
}
