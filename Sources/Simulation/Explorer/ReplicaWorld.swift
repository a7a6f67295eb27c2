// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// Three real replicas, and every sequence of events that can follow from a starting point.
struct ReplicaWorld: Sendable {
    enum Start: Sendable {
        /// Three blank hosts have greeted each other.
        case blank
        /// The first host leads, and all hosts have granted its lease.
        case calm
        /// As `calm`, but the third host has heard nothing for a lease. Its grant is over, and the
        /// grants of the others have just begun.
        case apart
        /// As `calm`, but no host has done anything for a lease, which is over.
        case asleep
        /// The first host has executed a command, and every message of that may still arrive.
        case obeyed
        /// All hosts have accepted a command of the first host, but no host knows that it is
        /// chosen, and the lease is over.
        case pending
    }

    var start: Start
    /// How many ticks of half a lease may pass.
    var ticks: Int
    /// How many times a host may die. It may start again at any time.
    var crashes: Int
    /// The command that the leader may receive once, or has received before the start.
    var order: LocalRequest?
    /// Whether each sync is a step of its own, not a part of the step that needs it.
    var syncsLater: Bool
    /// The clock error that the hosts assume. Their clocks always differ by the usual bound.
    var clocks: ClockBound

    init(
        _ start: Start,
        ticks: Int,
        crashes: Int = 0,
        order: LocalRequest? = nil,
        syncsLater: Bool = false,
        clocks: ClockBound = .slewed
    ) {
        self.start = start
        self.ticks = ticks
        self.crashes = crashes
        self.order = order
        self.syncsLater = syncsLater
        self.clocks = clocks
    }

    private var isOrdered: Bool { start == .obeyed || start == .pending }

    static func voters(_ voters: Int...) -> LocalRequest {
        .members(ReplicaNodes.members(voters: voters), id: orderID)
    }

    static func transfer(to name: String) -> LocalRequest {
        .command(Ask(id: orderID, command: .transfer(to: name)))
    }

    private static let orderID = RequestID(7)

    func explore<R: Replicating>(
        _ replica: R.Type = RealReplica.self,
        depth: Int? = nil,
        progress: (Int, Int, Int) -> Void = { _, _, _ in }
    ) -> Findings {
        var initialRun = InitialRun<R>(self)
        initialRun.play()
        if let violation = initialRun.violation {
            let outcome = Findings.Outcome.broken(violation, story: ["before the first state"])
            return Findings(
                states: 1,
                transitions: 0,
                depth: 0,
                collisionChance: 0,
                outcome: outcome
            )
        }
        let budget = Budget(
            ticks: UInt8(ticks),
            crashes: UInt8(crashes),
            orders: order == nil || isOrdered ? 0 : 1
        )
        let stage = ClusterWorld(
            initialRun.hosts,
            letters: initialRun.letters,
            tick: initialRun.tick,
            budget: budget
        ) { [start] in ReplicaRules(of: $0, beginsDecided: start != .blank).violation }
        return Search(from: stage).run(depth: depth, progress: progress)
    }
}

/// The run before the first state. Every message arrives in order and without delay.
struct InitialRun<R: Replicating> {
    private(set) var hosts: [ReplicaHost<R>]
    /// The marks, and the messages that are still under way.
    private(set) var letters: [ReplicaLetter] = []
    private(set) var tick = 0
    private(set) var violation: Violation?
    private let world: ReplicaWorld
    private var next = 0

    init(_ world: ReplicaWorld) {
        self.world = world
        let settings = ReplicaNodes.settings
        hosts = (0..<ReplicaNodes.count).map { number in
            ReplicaHost<R>(
                number: number,
                disk: InitialRun.record(of: number, world.start, settings),
                settings: settings,
                clocks: world.clocks,
                order: world.order
            )
        }
    }

    mutating func play() {
        for host in hosts.indices { handle(host, .cue(.restart)) }
        settle(among: [0, 1, 2])
        switch world.start {
        case .blank, .calm: break
        case .apart:
            for _ in 0..<2 {
                tick += 1
                next = letters.count
                settle(among: [0, 1])
            }
        case .asleep: tick += 2
        case .obeyed, .pending: break
        }
        letters = letters.filter { !isDone($0) }
        next = letters.count
        switch world.start {
        case .obeyed:
            handle(0, .cue(.order))
            settle(among: [0, 1, 2])
        case .pending:
            handle(0, .cue(.order))
            // The others receive the messages, but their replies are lost.
            for letter in letters[next...] {
                guard case .message(_, 0, let to, _) = letter else { continue }
                handle(to, .letter(letter))
            }
            tick += 2
        default: break
        }
        if world.syncsLater { for host in hosts.indices { hosts[host].syncLater() } }
    }

    /// Whether this run delivers the message. For `blank` it delivers only the greetings.
    private func isDone(_ letter: ReplicaLetter) -> Bool {
        guard case .message(let message, _, _, _) = letter else { return false }
        return world.start != .blank || message.isGreeting
    }

    private mutating func settle(among some: [Int]) {
        var isBusy = true
        while isBusy {
            isBusy = false
            for host in some where world.start != .blank {
                guard hosts[host].cues(at: tick).contains(.wake) else { continue }
                handle(host, .cue(.wake))
                isBusy = true
            }
            while next < letters.count {
                let letter = letters[next]
                next += 1
                guard case .message(_, let from, let to, _) = letter, isDone(letter),
                    some.contains(from), some.contains(to)
                else { continue }
                handle(to, .letter(letter))
                isBusy = true
            }
            precondition(next < 1000, "no calm: \(letters.map(ReplicaHost<R>.text))")
        }
    }

    private mutating func handle(_ host: Int, _ input: HostInput<ReplicaHost<R>>) {
        let outcome = hosts[host].handle(input, at: tick)
        violation = violation ?? outcome.violation
        for letter in outcome.letters where !letters.contains(letter) { letters.append(letter) }
    }

    private static func record(
        of host: Int,
        _ start: ReplicaWorld.Start,
        _ settings: Settings
    ) -> Record {
        let node = ReplicaNodes.nodes[host]
        if start == .blank {
            let list = InitialList(
                ReplicaNodes.nodes.map { InitialList.Entry(name: $0.name, addresses: []) }
            )
            return Record(node: node, origin: .bootstrap(list))
        }
        return Record(
            node: node,
            origin: .join,
            decided: ReplicaNodes.first(settings),
            promised: Ballot(round: 1, owner: ReplicaNodes.nodes[0])
        )
    }
}

enum PageRules {
    static func violation(of page: Answer, after before: Answer, disk: Record) -> Violation? {
        guard let decree = page.decree else { return nil }
        // R5b, learned decrees.
        guard let held = disk.decided, held.slot >= decree.slot else {
            return Violation(
                "publishedNeverExceedsDecided",
                "\(disk.node) publishes slot \(decree.slot), on disk is \(disk.decided?.slot ?? 0)"
            )
        }
        if let old = before.decree, old.slot > decree.slot || old.epoch > decree.epoch {
            return Violation(
                "epochsNeverGoBack",
                "\(disk.node) published slot \(old.slot) epoch \(old.epoch), then slot "
                    + "\(decree.slot) epoch \(decree.epoch)"
            )
        }
        if page.standing == .leader, decree.leader != disk.node {
            return Violation(
                "oneLeaderPerEpoch",
                "\(disk.node) says that it leads epoch \(decree.epoch) of \(decree.leader)"
            )
        }
        return nil
    }
}

struct ReplicaRules {
    private var acceptances: [(ballot: Ballot, decree: DecreeID, by: NodeID)] = []
    private var decrees: [Decree] = []
    private var leaders: [(epoch: UInt64, by: Int)] = []

    /// Whether the first decree existed from the start.
    private let beginsDecided: Bool

    init<R>(of stage: ClusterWorld<ReplicaHost<R>>, beginsDecided: Bool) {
        self.beginsDecided = beginsDecided
        stage.forEachMark { letter in
            switch letter {
            case .hasAccepted(let ballot, let decree, let by):
                acceptances.append((ballot, decree, ReplicaNodes.nodes[by]))
            case .holds(let decree): decrees.append(decree)
            case .hasLed(let epoch, let by): leaders.append((epoch, by))
            case .message: break
            }
        }
    }

    var violation: Violation? {
        oneLeaderPerEpoch ?? chosenNeverChanges ?? decidedIsChosen ?? epochsRiseWithTheLeader
    }

    private var oneLeaderPerEpoch: Violation? {
        for a in leaders {
            for b in leaders where a.epoch == b.epoch && a.by < b.by {
                return Violation(
                    "oneLeaderPerEpoch",
                    "\(ReplicaNodes.name(a.by)) and \(ReplicaNodes.name(b.by)) have both led epoch "
                        + "\(a.epoch)"
                )
            }
        }
        return nil
    }

    private var chosenNeverChanges: Violation? {
        for a in decrees {
            for b in decrees where a.slot == b.slot && a != b {
                return Violation(
                    "chosenNeverChanges",
                    "slot \(a.slot) is decided twice: \(a.leader) leads epoch \(a.epoch), and "
                        + "\(b.leader) leads epoch \(b.epoch)"
                )
            }
        }
        return nil
    }

    /// R12, chosen.
    private var decidedIsChosen: Violation? {
        for decree in decrees where decree.slot > 1 || !beginsDecided {
            let before = decrees.first { $0.slot + 1 == decree.slot }
            guard let voters = decree.slot == 1 ? decree.quorum : before?.quorum else { continue }
            let isChosen = acceptances.contains { accepted in
                accepted.decree == decree.id
                    && voters.isMet { voter in
                        acceptances.contains {
                            $0.decree == decree.id && $0.ballot == accepted.ballot && $0.by == voter
                        }
                    }
            }
            if !isChosen {
                return Violation(
                    "decidedIsChosen",
                    "slot \(decree.slot) is decided without a majority"
                )
            }
        }
        return nil
    }

    /// R13, proposing.
    private var epochsRiseWithTheLeader: Violation? {
        for a in decrees {
            for b in decrees where a.slot + 1 == b.slot {
                let isRight = b.epoch == a.epoch + (a.leader == b.leader ? 0 : 1)
                if !isRight {
                    return Violation(
                        "epochsRiseWithTheLeader",
                        "epoch \(b.epoch) of \(b.leader) follows epoch \(a.epoch) of \(a.leader)"
                    )
                }
            }
        }
        return nil
    }
}
