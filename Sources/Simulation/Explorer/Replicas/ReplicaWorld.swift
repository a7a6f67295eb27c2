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
