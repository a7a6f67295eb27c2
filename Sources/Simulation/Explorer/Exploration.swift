// SPDX-License-Identifier: Apache-2.0

import Election

/// A small world that `electsim explore` knows by name.
package struct Exploration: Sendable {
    private enum World {
        case paxos(PaxosWorld)
        case replicas(ReplicaWorld)
    }

    package let name: String
    package let summary: String
    private let world: World
    /// How many steps from the start the search goes by default; nil if it can visit all states.
    private let defaultDepth: Int?

    private init(_ name: String, _ summary: String, _ world: PaxosWorld, depth: Int? = nil) {
        self.name = name
        self.summary = summary
        self.world = .paxos(world)
        defaultDepth = depth
    }

    private init(_ name: String, _ summary: String, _ world: ReplicaWorld, depth: Int) {
        self.name = name
        self.summary = summary
        self.world = .replicas(world)
        defaultDepth = depth
    }

    /// Searches the world, up to the given distance from the start or else up to its default depth.
    package func run(depth: Int? = nil, progress: (SearchProgress) -> Void = { _ in })
        -> SearchResult
    {
        switch world {
        case .paxos(let world): world.explore(depth: depth ?? defaultDepth, progress: progress)
        case .replicas(let world): world.explore(depth: depth ?? defaultDepth, progress: progress)
        }
    }

    /// The number of states grows steeply with each step, so most worlds have a default depth. It has no
    /// meaning for the protocol, and only limits the time and the memory that a search takes.
    package static let all = [
        Exploration(
            "paxos",
            "two proposers, three acceptors; every order, loss and duplication",
            PaxosWorld()
        ),
        Exploration(
            "paxos-retry",
            "the same, and the first proposer takes two ballots",
            PaxosWorld(ballotCounts: [2, 1]),
            depth: 18
        ),
        Exploration(
            "paxos-crash",
            "the same as paxos; an acceptor may die, even between write and sync",
            PaxosWorld(crashes: 1),
            depth: 22
        ),
        Exploration(
            "paxos-slots",
            "two slots, one after the other, Phase 1 once for both",
            PaxosWorld(slotCount: 2),
            depth: 18
        ),
        Exploration(
            "lease",
            "the leader may fall silent and others become candidates, with the worst clocks allowed",
            ReplicaWorld(start: .leading, ticks: 4),
            depth: 12
        ),
        Exploration(
            "duel",
            "the lease is over, and all three hosts may become candidates at once",
            ReplicaWorld(start: .leaseExpired, ticks: 1),
            depth: 12
        ),
        Exploration(
            "crash",
            "any host may die, even between write and sync; one grant is over, two have just begun",
            ReplicaWorld(start: .oneGrantExpired, ticks: 2, crashes: 1, syncsSeparately: true),
            depth: 12
        ),
        Exploration(
            "transfer",
            "the leader hands over, and earlier messages arrive late",
            ReplicaWorld(start: .leading, ticks: 2, command: .transfer(to: "n2")),
            depth: 11
        ),
        Exploration(
            "late",
            "another host leads, and every message of the hand-over may still arrive",
            ReplicaWorld(start: .commandDone, ticks: 2, command: .transfer(to: "n2")),
            depth: 9
        ),
        Exploration(
            "voters",
            "one of three voters stays, and it is not the leader",
            ReplicaWorld(start: .leading, ticks: 2, command: .keepOnlyVoter("n2")),
            depth: 12
        ),
        Exploration(
            "voters-pending",
            "all hosts have accepted a decree with one voter, no host knows it, the lease is over",
            ReplicaWorld(start: .commandAccepted, ticks: 1, command: .keepOnlyVoter("n2")),
            depth: 10
        ),
        Exploration(
            "voters-late",
            "the only voter leads and may die; every earlier message may still arrive",
            ReplicaWorld(start: .commandDone, ticks: 3, crashes: 1, command: .keepOnlyVoter("n2")),
            depth: 9
        ),
        Exploration(
            "genesis",
            "three blank hosts found a cluster",
            ReplicaWorld(start: .blank, ticks: 3),
            depth: 13
        ),
    ]
}
