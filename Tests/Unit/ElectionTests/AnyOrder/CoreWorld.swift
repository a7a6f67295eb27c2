// SPDX-License-Identifier: Apache-2.0

import Paxos

@testable import Election

/// Three to five hosts with empty disks, which do whatever the scheduler draws. Unlike a `Replica`,
/// a host may stand while it leads, propose any leader and any voters, and ask for any lease.
struct CoreWorld {
    private(set) var theorems = Theorems()
    /// Set this to an empty array to get a description of each step.
    var trace: [String]?

    private var dice: Dice
    private var scheduler: Scheduler
    private var network = LossyNetwork()
    private var hosts: [CoreHost]
    /// The first hosts create the cluster, and the others can only learn its decrees.
    private let founders: [MemberEntry]
    /// The lengths of lease that are asked for in this world, in milliseconds.
    private let leases: [Int]
    private var highestRound: UInt64 = 0
    private let losesPages: Bool

    /// - Parameter losesPages: Whether lease pages are deleted while their daemons are down.
    init(seed: Int, losesPages: Bool) {
        self.losesPages = losesPages
        dice = Dice(seed: seed)
        let count = dice.pick([3, 3, 4, 5])
        founders = CoreHost.nodes.prefix(1 + dice.below(count)).map { MemberEntry(id: $0) }
        let list = InitialList(founders.map { .init(name: $0.id.name, addresses: []) })
        hosts = (0..<count).map {
            CoreHost($0, origin: $0 < list.entries.count ? .bootstrap(list) : .join)
        }
        // Without leases, decrees follow each other quickly. With mixed ones, grants overlap.
        leases = dice.pick([[0, 0, 0, 500], [500], [500], [0, 20, 500, 3000]])
        scheduler = Scheduler(hosts: count, &dice)
    }

    mutating func run(steps: Int) throws(Theorems.Violation) {
        var taken = 0
        while taken < steps {
            let (action, host) = draw()
            guard try perform(action, on: host) else { continue }
            taken += 1
            if action != .deliver, action != .duplicate {
                trace?.append("\(action) \(hosts[host])")
            }
            try check()
        }
    }

    /// Checks the hosts, and puts the messages that they have sent into the network.
    private mutating func check() throws(Theorems.Violation) {
        for host in hosts.indices {
            try theorems.checkDecree(of: hosts[host])
            for packet in hosts[host].takeSent() {
                try theorems.checkDeparture(of: packet, from: hosts[host].disk)
                network.add(packet, &dice)
            }
        }
        let before = theorems.leader
        try theorems.checkLeases(of: hosts)
        // Put a new lease at risk while it lasts.
        if let leader = theorems.leader, leader != before, dice.oneIn(2) {
            scheduler.changeConditions(of: leader, leads: true, &dice)
        }
    }

    // What is done next.

    private mutating func draw() -> (action: Scheduler.Action, host: Int) {
        var dice = self.dice
        defer { self.dice = dice }
        return scheduler.next(&dice, isUseful: isUseful)
    }

    /// Whether the action is likely to make progress, or to put a lease or a vote at risk.
    private func isUseful(_ action: Scheduler.Action, on host: Int) -> Bool {
        var core: SafetyCore { hosts[host].core }
        var isOutbid: Bool { core.ballots.last?.ballot != core.voter.promised }
        var isPrepared: Bool { core.isPrepared(by: core.phaseOneQuorum) }
        var isWriting: Bool { hosts[host].writing != nil }
        switch action {
        case .stand:
            let mayLead = hosts[host].decided?.mayLead(hosts[host].id) ?? core.founding.isFounder
            return mayLead && core.ballots.last?.ballot.round != highestRound
        case .prepare: return !isOutbid && !isPrepared && hosts[host].held.isEmpty
        case .propose: return !isOutbid && isPrepared
        case .heartbeat: return !isOutbid
        case .sendDecree:
            return hosts.contains { $0.isUp && $0.core.learner.slot < core.learner.slot }
        case .crash: return core.isHalted || isWriting || theorems.leader != nil
        case .release: return isWriting || theorems.leader == host
        case .abandonOldBallots, .abandonBallots, .abandonLeadership, .halt: return false
        default: return true
        }
    }

    /// Returns whether anything has happened.
    private mutating func perform(
        _ action: Scheduler.Action,
        on host: Int
    ) throws(Theorems.Violation) -> Bool {
        switch action {
        case .deliver: return try deliver(network.next(&dice))
        case .duplicate: return try deliver(network.duplicate(&dice))
        case .tick: pass(microseconds: Int64(dice.below(scheduler.pace)))
        case .changeConditions:
            scheduler.changeConditions(of: host, leads: theorems.leader == host, &dice)
        case .restart where hosts[host].isUp: return false
        case .restart:
            if losesPages, !dice.oneIn(4) { hosts[host].losePage() }
            hosts[host].start(mayInherit: !dice.oneIn(4))
        case _ where !hosts[host].isUp: return false
        case .awaitGrants: return awaitGrants(of: host)
        case .beginWrite: return hosts[host].beginWrite()
        case .finishWrite: return hosts[host].finishWrite()
        case .reportWrite: return hosts[host].reportWrite()
        case .crash: crash(host)
        case .stand: return stand(host)
        case .prepare: return prepare(host)
        case .propose: return propose(host)
        case .choose:
            let now = hosts[host].now
            return hosts[host].core.choose(at: now) != nil
        case .sendDecree: return broadcast(hosts[host].decided.map { .decided($0) }, from: host)
        case .heartbeat: return heartbeat(host)
        case .publish:
            let limit = dice.oneIn(8) ? hosts[host].now + anyLease() : nil
            return hosts[host].publish(limit: limit)
        case .release: release(host)
        case .abandonOldBallots: hosts[host].core.abandonOldBallots(at: hosts[host].now)
        case .abandonBallots: hosts[host].core.abandonBallots()
        case .abandonLeadership: hosts[host].core.abandonLeadership()
        case .halt: hosts[host].core.halt()
        }
        return true
    }

    // The network, the clocks and crashes.

    private mutating func deliver(_ packet: Packet?) throws(Theorems.Violation) -> Bool {
        guard let packet, hosts[packet.to].isUp else { return false }
        let isCut =
            scheduler.conditions[packet.from].isCutOff != scheduler.conditions[packet.to].isCutOff
        guard !isCut || dice.oneIn(64) else { return false }
        trace?.append("h\(packet.to) hears h\(packet.from): \(packet.body)")
        let before = hosts[packet.to].core
        do {
            try hosts[packet.to].receive(packet, preference: .milliseconds(dice.pick([0, 0, 5])))
            return true
        } catch {
            try theorems.check(error, before: before, after: hosts[packet.to].core)
            return false
        }
    }

    /// Sends a message to all hosts, including its sender, or now and then to only some of them.
    @discardableResult
    private mutating func broadcast(
        _ body: Message.Body?,
        from host: Int,
        after: RecordID? = nil
    ) -> Bool {
        guard let body else { return false }
        let receivers = dice.oneIn(scheduler.calm / 2) ? someHosts() : Array(hosts.indices)
        hosts[host].send(body, to: receivers, after: after)
        return true
    }

    private mutating func pass(microseconds: Int64) {
        for host in hosts.indices {
            hosts[host].now.nanoseconds += microseconds * scheduler.conditions[host].clockRate
        }
    }

    /// Jumps to the moment at which this voter is free, where a lease that is too long would show.
    private mutating func awaitGrants(of host: Int) -> Bool {
        let left = hosts[host].core.voter.stickiness.grantsExpireAt - hosts[host].now
        guard left > .zero, !scheduler.isTimeSlow else { return false }
        pass(microseconds: left.nanoseconds / scheduler.conditions[host].clockRate + 1)
        return true
    }

    /// Crashes this host, and now and then others at the same moment.
    private mutating func crash(_ host: Int) {
        for victim in [host] + (dice.oneIn(3) ? someHosts() : []) {
            if dice.oneIn(8) { hosts[victim].reboot() } else { hosts[victim].crash() }
        }
    }

    // The steps that need arguments.

    private mutating func stand(_ host: Int) -> Bool {
        let seen = dice.pick([0, highestRound, highestRound, highestRound, highestRound + 3])
        let now = hosts[host].now
        guard let ballot = hosts[host].core.stand(above: seen, founders: founders, at: now)
        else { return false }
        highestRound = max(highestRound, ballot.round)
        return true
    }

    private mutating func prepare(_ host: Int) -> Bool {
        guard var prepare = hosts[host].core.prepare else { return false }
        prepare.message.isForFutureVoter = dice.oneIn(2)
        return broadcast(.prepare(prepare.message), from: host, after: prepare.after)
    }

    /// Proposes a new value. If the core declines, its last proposal is sent again.
    private mutating func propose(_ host: Int) -> Bool {
        let own = anyDecree(of: host)
        let lease = anyLease()
        let now = hosts[host].now
        let request = hosts[host].core.propose(own, lease: lease, at: now)
        return broadcast((request ?? hosts[host].core.proposal).map { .accept($0) }, from: host)
    }

    private mutating func heartbeat(_ host: Int) -> Bool {
        let lease = anyLease()
        guard var heartbeat = hosts[host].core.heartbeat(lease: lease, at: hosts[host].now)
        else { return false }
        heartbeat.isForFutureVoter = dice.oneIn(2)
        return broadcast(.heartbeat(heartbeat), from: host)
    }

    /// Releases the leadership. The host may free its own voter at once, and may tell nobody.
    private mutating func release(_ host: Int) {
        let now = hosts[host].now
        guard let ballot = hosts[host].core.release(at: now) else { return }
        let release = BallotRelease(ballot: ballot, successor: nil)
        if dice.oneIn(2) { hosts[host].core.free(release) }
        if !dice.oneIn(4) { broadcast(.release(release), from: host) }
    }

    // Random arguments.

    private mutating func someHosts() -> [Int] { hosts.indices.filter { _ in dice.oneIn(2) } }

    private mutating func anyLease() -> TimeSpan { .milliseconds(dice.pick(leases)) }

    /// A decree that usually names its proposer, and often has other voters than the last one. The
    /// members of a first decree are the founders (R10, founding).
    private mutating func anyDecree(of host: Int) -> Decree {
        let old = hosts[host].decided
        let nodes = old == nil ? founders.map(\.id) : hosts.map(\.id)
        let namesItself = host < nodes.count && !dice.oneIn(6)
        let leader = namesItself ? nodes[host] : dice.pick(nodes)
        var members = nodes.map { old?.state.member($0) ?? MemberEntry(id: $0) }
        if dice.oneIn(3) {
            let roles: [VotingRole] =
                dice.oneIn(2) ? [.voter] : [.voter, .observer, .observer, .witness]
            for index in members.indices { members[index].role = dice.pick(roles) }
        }
        members = members.map { $0.id == leader ? MemberEntry(id: leader) : $0 }
        // The request makes any two proposals differ, so that theorem 1 can tell them apart.
        let request = UInt64(1 + dice.below(1 << 60))
        return hosts[host].nextDecree(leader: leader, members: members, request: request)
    }
}
