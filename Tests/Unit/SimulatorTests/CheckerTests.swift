// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat
import Testing

@testable import Simulator

/// Shows each checker a state that it must report.
@Suite struct CheckerTests {
    var world = World(Plan(seed: 1, founderCount: 3, profile: .calm))

    /// Lets all hosts accept a decree.
    mutating func choose(_ decree: Decree) {
        world.history.recordProposal(decree)
        let ballot = Ballot(round: 1, owner: world.hosts[0].node)
        for host in world.hosts {
            #expect(
                world.history.recordVote(
                    of: host.node,
                    for: decree.id,
                    slot: decree.slot,
                    ballot: ballot
                ) == nil
            )
        }
    }

    func decree(slot: Slot, epoch: UInt64, leader: Int, version: UInt8 = 1) -> Decree {
        var state = world.decree(slot: slot, epoch: epoch, leader: leader).state
        state.settings.protocolVersion = version
        return Decree(state, digest: MixDigest.self)
    }

    func page(_ standing: Standing, epoch: UInt64, leader: Int) -> Page {
        world.page(standing, epoch: epoch, leader: leader)
    }

    mutating func start(_ host: Int) -> DaemonProcess { world.start(host) }

    @Test("two hosts that read a valid lease at the same time are reported")
    mutating func twoReaders() {
        world.hosts[0].page = page(.leader, epoch: 1, leader: 0)
        world.readersNeverBothHold()
        #expect(world.violation == nil)
        world.hosts[2].page = page(.leader, epoch: 2, leader: 2)
        world.readersNeverBothHold()
        #expect(world.violation?.property == .readersNeverBothHold)
    }

    @Test("a job that starts while that of the last leader is still ending is reported")
    mutating func twoJobs() {
        world.hosts[0].jobRuntime.jobDecree = decree(slot: 2, epoch: 1, leader: 0)
        world.hosts[1].jobRuntime.jobDecree = decree(slot: 3, epoch: 2, leader: 1)
        world.jobsNeverOverlap(startingOn: 1)
        #expect(world.violation == nil)
        world.hosts[0].jobRuntime.program.isCommandRunning = true
        world.jobsNeverOverlap(startingOn: 1)
        #expect(world.violation?.property == .jobsNeverOverlap)
    }

    @Test("a host that shows an earlier epoch is reported, even after it has lost its disk")
    mutating func epochBack() {
        world.hosts[0].page = page(.follower, epoch: 5, leader: 1)
        world.epochsNeverGoBackOnAHost(0)
        world.createIdentity(on: 0)
        world.hosts[0].page = page(.follower, epoch: 4, leader: 2)
        world.epochsNeverGoBackOnAHost(0)
        #expect(world.violation?.property == .epochsNeverGoBackOnAHost)
    }

    @Test("a decree may mark a follower as down, but not its leader", arguments: [0, 1])
    mutating func leaderDown(host: Int) {
        let first = decree(slot: 1, epoch: 1, leader: 0)
        var state = first.state
        state.cluster = first.cluster
        state.slot = 2
        state.previous = first.id
        state.members[host].isUp = false
        choose(first)
        choose(Decree(state, digest: MixDigest.self))
        world.checkNewestDecree(in: 0)
        #expect(world.violation?.property == (host == 0 ? .leadersCountAsUp : nil))
    }

    @Test("a lease without grants from a majority of the voters is reported")
    mutating func grantsOfObservers() {
        let process = start(0)
        world.hosts[0].page = page(.leader, epoch: 1, leader: 0)
        process.grantEnds[world.hosts[1].node] = .never
        world.observersNeverCount(on: 0)
        #expect(world.violation == nil)
        process.grantEnds = NodeTable()
        process.grantEnds[NodeID(name: "observer", key: world.hosts[1].node.key)] = .never
        world.observersNeverCount(on: 0)
        #expect(world.violation?.property == .observersNeverCount)
    }

    @Test("a vote before the last slot is chosen is reported, and so is the vote of a non-voter")
    func slots() {
        var history = GlobalHistory()
        let first = decree(slot: 1, epoch: 1, leader: 0)
        let third = decree(slot: 3, epoch: 1, leader: 0)
        for decree in [first, third] { history.recordProposal(decree) }
        let ballot = Ballot(round: 1, owner: world.hosts[0].node)
        let finding = history.recordVote(
            of: world.hosts[0].node,
            for: third.id,
            slot: 3,
            ballot: ballot
        )
        #expect(finding?.property == .slotsInOrder)
        let stranger = NodeID(name: "n9", key: world.hosts[0].node.key)
        let vote = history.recordVote(of: stranger, for: first.id, slot: 1, ballot: ballot)
        #expect(vote?.property == .observersNeverCount)
    }

    @Test("a stale write that a register accepts is reported")
    mutating func fencing() {
        let late = FencedWrite(host: 0, incarnation: 0, epoch: 3)
        let next = FencedWrite(host: 1, incarnation: 0, epoch: 4)
        // The leader of epoch 3 was frozen while its successor wrote.
        for request in [next, late] { world.perform(request) }
        #expect(world.violation == nil, "the register refuses it")
        world.registers[0].rejectsOlderEpochs = false
        world.perform(late)
        #expect(world.violation?.property == .fencedResourceTakesNoStaleWrite)
    }

    @Test("two writers in one epoch are reported")
    mutating func twoWriters() {
        world.perform(FencedWrite(host: 0, incarnation: 0, epoch: 3))
        world.perform(FencedWrite(host: 1, incarnation: 0, epoch: 3))
        #expect(world.violation?.property == .fencedResourceTakesNoStaleWrite)
    }

    @Test("a leader whose write is rejected is reported")
    mutating func refusedLeader() {
        world.hosts[0].page = page(.leader, epoch: 3, leader: 0)
        world.perform(FencedWrite(host: 1, incarnation: 0, epoch: 4))
        world.perform(FencedWrite(host: 0, incarnation: 0, epoch: 3))
        #expect(world.violation?.property == .leadersAreNotRefused)
    }

    @Test("a page that changes without an event for watchers is reported")
    mutating func watching() {
        _ = start(0)
        world.watchHasNoGap(on: 0)
        #expect(world.violation == nil)
        world.hosts[0].page = page(.follower, epoch: 1, leader: 1)
        world.watchHasNoGap(on: 0)
        #expect(world.violation?.property == .watchHasNoGap)
    }

    @Test(
        "an idle cluster that sends too much is reported",
        arguments: [
            Traffic(messageCount: 10_000, byteCount: 1),
            Traffic(messageCount: 1, byteCount: 1 << 20),
        ]
    )
    mutating func idle(traffic: Traffic) {
        world.history.recordProposal(decree(slot: 1, epoch: 1, leader: 0))
        let ballot = Ballot(round: 1, owner: world.hosts[0].node)
        for host in world.hosts {
            let id = decree(slot: 1, epoch: 1, leader: 0).id
            #expect(
                world.history.recordVote(of: host.node, for: id, slot: 1, ballot: ballot) == nil
            )
        }
        world.idleIsCheap(for: world.plan.lease * 4)
        #expect(world.violation == nil)
        world.hosts[2].idleTraffic = traffic
        world.idleIsCheap(for: world.plan.lease * 4)
        #expect(world.violation?.property == .idleIsCheap)
    }

    @Test("a moved member whose new address is not in the decree is reported")
    mutating func lost() {
        world = World(Plan(seed: 1, founderCount: 3, profile: .storm))
        choose(decree(slot: 1, epoch: 1, leader: 0))
        for host in 0..<3 { _ = start(host) }
        var other = world.detached()
        world.hosts[0].addressNumber = 1
        world.checkNewAddressesAreInDecree()
        #expect(world.violation?.property == .movedHostsAreWrittenDown, "the leader, too")
        other.hosts[1].addressNumber = 2
        other.checkNewAddressesAreInDecree()
        #expect(other.violation?.property == .movedHostsAreWrittenDown)
        var alone = World(Plan(seed: 1, founderCount: 1, profile: .storm))
        alone.choose(alone.decree(slot: 1, epoch: 1, leader: 0))
        _ = alone.start(0)
        alone.hosts[0].addressNumber = 1
        alone.checkNewAddressesAreInDecree()
        #expect(alone.violation == nil, "a host that is alone cannot learn its address")
    }

    @Test("a voter that does not support the decree's protocol version is reported")
    mutating func versions() {
        // A release that is too old, and one that is too new.
        for odd: ClosedRange<UInt8> in [1...1, 3...3] {
            world = World(Plan(seed: 1, founderCount: 3, profile: .storm))
            choose(decree(slot: 1, epoch: 1, leader: 0, version: 2))
            for host in world.hosts.indices { world.hosts[host].protocolVersions = 2...3 }
            world.votersSpeakTheVersion(in: 0)
            #expect(world.violation == nil)
            world.hosts[1].protocolVersions = odd
            world.votersSpeakTheVersion(in: 0)
            #expect(world.violation?.property == .votersSpeakTheVersion)
        }
    }
}

extension CheckerTests {
    @Test("a start that finds an old record is reported, and so is a record lost without a fault")
    mutating func memory() {
        world.hosts[0].syncedRecordID = RecordID(9)
        var record = Record(node: world.hosts[0].node, origin: .join)
        record.id = RecordID(8)
        world.memoryIsKept(on: 0, finding: record)
        #expect(world.violation?.property == .memoryIsKept)
        let other = World(Plan(seed: 1, founderCount: 3, profile: .calm))
        other.lostMemoryHasACause(on: 0, .noWholeCopy)
        #expect(other.violation?.property == .lostMemoryHasACause)
    }

    @Test("a host that votes after its disk has failed is reported")
    mutating func failedDisk() {
        start(0).knowsOfFailedSync = true
        world.checkSent(heartbeat(from: 0, to: 1), by: 0)
        #expect(world.violation?.property == .failedHostsVoteNoMore)
    }

    @Test("a host that votes after it has learned of a copy is reported")
    mutating func toldHost() {
        start(0).mustNotVote = true
        world.checkSent(heartbeat(from: 0, to: 1), by: 0)
        #expect(world.violation?.property == .toldHostsVoteNoMore)
    }

    @Test("a host that hears two copies and does not say so is reported")
    mutating func unnoticed() {
        _ = start(0)
        world.copyToReport = world.hosts[1].node
        world.copiesAreNoticed(by: 0, Effects())
        #expect(world.violation?.property == .copiesAreNoticed)
    }

    @Test("a promise to a known copy is reported")
    mutating func counted() {
        let process = start(0)
        var known = KnownRuns(node: world.hosts[1].node, run: 7, at: .zero)
        known.copiedUntil = .never
        process.knownRuns = [known]
        let promise = PromiseReply(
            promise: Promise(
                ballot: Ballot(round: 1, owner: world.hosts[1].node),
                slot: 1,
                accepted: nil
            ),
            writeNumber: 1
        )
        var transcript = Effects()
        transcript.messages = [
            Envelope(
                to: world.hosts[1].node,
                number: 1,
                message: Message(cluster: nil, slot: 0, body: .promise(promise))
            )
        ]
        world.copiesAreNotCounted(by: 0, transcript)
        #expect(world.violation?.property == .copiesAreNotCounted)
    }

    private func heartbeat(from host: Int, to other: Int) -> Envelope {
        let body = Heartbeat(
            ballot: Ballot(round: 1, owner: world.hosts[host].node),
            slot: 0,
            sentAt: .zero,
            lease: .milliseconds(500),
            leaseLeft: .zero
        )
        return Envelope(
            to: world.hosts[other].node,
            number: 1,
            message: Message(cluster: nil, slot: 0, body: .heartbeat(body))
        )
    }
}

extension CheckerTests {
    /// Recovers the first host.
    private mutating func recover(epoch: UInt64) -> Decree {
        var state = decree(slot: 2, epoch: epoch, leader: 0).state
        state.cluster = nil
        let root = Decree(state, digest: MixDigest.self)
        world.histories.append(GlobalHistory(root: root, parent: 0))
        world.registers.append(FencedRegister())
        return root
    }

    @Test("a recovery that reuses an epoch or a cluster name is reported")
    mutating func recovered() {
        let first = decree(slot: 1, epoch: 5, leader: 0)
        choose(first)
        var state = decree(slot: 2, epoch: 6, leader: 0).state
        state.cluster = nil
        world.recoveriesAreApart(root: Decree(state, digest: MixDigest.self), parent: 0)
        #expect(world.violation == nil)
        state.epoch = 5
        world.recoveriesAreApart(root: Decree(state, digest: MixDigest.self), parent: 0)
        #expect(world.violation?.property == .recoveriesAreApart)
        let other = World(Plan(seed: 1, founderCount: 3, profile: .calm))
        state.cluster = first.cluster
        other.recoveriesAreApart(root: Decree(state, digest: MixDigest.self), parent: 0)
        #expect(other.violation?.property == .recoveriesAreApart)
    }

    @Test("an old cluster that reaches the epochs of a recovery is reported")
    mutating func sharedTokens() {
        _ = recover(epoch: 9)
        world.hosts[1].page = page(.leader, epoch: 8, leader: 1)
        world.tokensAreNeverShared(on: 1)
        #expect(world.violation == nil)
        world.hosts[1].page = page(.leader, epoch: 9, leader: 1)
        world.tokensAreNeverShared(on: 1)
        #expect(world.violation?.property == .tokensAreNeverShared)
    }

    @Test("two clusters may have one leader each, but no cluster may have two")
    mutating func twoLeaders() {
        let root = recover(epoch: 9)
        world.hosts[0].page = page(.leader, epoch: 9, leader: 0)
        world.hosts[0].page.decree = root
        world.hosts[1].page = page(.leader, epoch: 4, leader: 1)
        world.readersNeverBothHold()
        #expect(world.violation == nil)
        world.hosts[2].page = page(.leader, epoch: 5, leader: 2)
        world.readersNeverBothHold()
        #expect(world.violation?.property == .readersNeverBothHold)
    }

    @Test("a wrong end of a return after a recovery is reported", arguments: [false, true])
    mutating func wrongReturn(isMistaken: Bool) {
        let newest = decree(slot: 1, epoch: 1, leader: 0)
        world.recoveryTrial = RecoveryTrial(
            kind: isMistaken ? .mistaken : .lostMajority,
            others: [1],
            newest: newest,
            round: 1
        )
        world.hosts[1].staysDown = isMistaken
        world.playRecoveryTrialRound()
        let property: Property = isMistaken ? .mistakesStopNoMajority : .returningHostsGiveWay
        #expect(world.violation?.property == property)
    }

    /// Runs the world until host 0 has learned its first decree.
    private mutating func learnFirstDecree() throws {
        while world.hosts[0].process?.inspect({ $0.learnedCluster }) == nil {
            let soonest = world.queue.next()
            let next = try #require(soonest)
            world.handle(next.event, at: next.at)
        }
    }

    @Test("a blank host belongs to a cluster before its first decree is on disk")
    mutating func clusterBeforeSync() throws {
        let foreign = Message(cluster: Digest(high: 9, low: 9), slot: 2, body: .canvass(Canvass()))
        world = World(Plan(seed: 1, founderCount: 1, profile: .calm))
        try learnFirstDecree()
        world.hosts[0].record = Record(node: world.hosts[0].node, origin: .join)
        #expect(world.isForeign(foreign, to: 0))
    }

    @Test("before its first decree is on disk, a host believes only voters with a decree")
    mutating func reportBeforeSync() throws {
        try learnFirstDecree()
        let process = try #require(world.hosts[0].process)
        let cluster = process.inspect { $0.learnedCluster }
        let voter = world.hosts[1].node
        let refusal = Refusal(ballot: .zero, promised: .zero, freeIn: .zero, reason: .copied)
        let withoutDecree = Message(cluster: nil, slot: 0, body: .refuse(refusal))
        let withDecree = Message(cluster: cluster, slot: 1, body: .refuse(refusal))
        world.hosts[0].record?.decided = nil
        world.hosts[0].page.decree = nil
        world.recordReceived(withoutDecree, by: 0, from: voter, sessionStart: .zero)
        #expect(!process.mustNotVote)
        world.recordReceived(withDecree, by: 0, from: voter, sessionStart: .zero)
        #expect(process.mustNotVote)
    }

    @Test("a grant to a node of another cluster is reported")
    mutating func foreignWord() {
        _ = start(0)
        let root = recover(epoch: 9)
        world.hosts[0].record?.decided = root
        let foreign = Message(
            cluster: Digest([UInt8](repeating: 9, count: 16)),
            slot: 2,
            body: .canvass(Canvass())
        )
        #expect(world.isForeign(foreign, to: 0))
        #expect(
            !world.isForeign(Message(cluster: root.id, slot: 2, body: .canvass(Canvass())), to: 0)
        )
        #expect(!world.isForeign(Message(cluster: nil, slot: 0, body: .canvass(Canvass())), to: 0))
        world.foreignSender = world.hosts[1].node
        let ack = Ack(
            ballot: Ballot(round: 1, owner: world.hosts[1].node),
            slot: 2,
            sentAt: .zero,
            lease: .milliseconds(500),
            durableSlot: 2,
            writeNumber: 1,
            alsoHears: []
        )
        var effects = Effects()
        effects.messages = [
            Envelope(
                to: world.hosts[1].node,
                number: 1,
                message: Message(cluster: root.id, slot: 2, body: .ack(ack))
            )
        ]
        world.checkOtherClustersGetNoReply(from: 0, effects)
        #expect(world.violation?.property == .otherClustersGetNoWord)
    }
}

extension World {
    /// A decree in which all hosts are ordinary voters, except `left`.
    func decree(
        slot: Slot,
        epoch: UInt64,
        leader: Int,
        after before: Decree? = nil,
        without left: Int? = nil
    ) -> Decree {
        let members = hosts.filter { $0.index < plan.memberCount && $0.index != left }.map { host in
            var member = host.member
            member.role = .voter
            member.priority = 100
            return member
        }
        return Decree(
            ClusterState(
                cluster: slot == 1
                    ? nil : before?.cluster ?? Digest([UInt8](repeating: 7, count: 16)),
                slot: slot,
                previous: before?.id ?? .none,
                epoch: epoch,
                leader: hosts[leader].node,
                name: "world",
                settings: plan.settings,
                members: members,
                cause: .elected
            ),
            digest: MixDigest.self
        )
    }

    /// A page that never expires.
    func page(_ standing: Standing, epoch: UInt64, leader: Int) -> Page {
        var page = Page()
        page.standing = standing
        page.decree = decree(slot: epoch + 1, epoch: epoch, leader: leader)
        page.validUntil = .never
        return page
    }

    mutating func start(_ host: Int) -> DaemonProcess {
        let process = DaemonProcess(run: UInt64(host + 1), seed: 1, hostCount: plan.hostCount)
        process.isStarted = true
        hosts[host].process = process
        return process
    }

    /// Lets all hosts accept a decree until it is chosen.
    mutating func choose(_ decree: Decree, _ ballot: UInt64 = 1) {
        history.recordProposal(decree)
        let ballot = Ballot(round: ballot, owner: hosts[0].node)
        for host in hosts where history.chosen(decree.slot) == nil {
            _ = history.recordVote(of: host.node, for: decree.id, slot: decree.slot, ballot: ballot)
        }
    }
}
