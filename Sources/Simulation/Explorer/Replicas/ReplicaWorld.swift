// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// Three real replicas, and every sequence of events that can follow from a starting point.
struct ReplicaWorld: Sendable {
    /// The situation in which the search begins. `SetupRun` brings it about.
    enum Start: Sendable {
        /// Three blank hosts have greeted each other.
        case blank
        /// The first host leads, and all hosts have granted its lease.
        case leading
        /// The first host leads, but the third one has received nothing for a lease. Its grant is over,
        /// and the grants of the others have just begun.
        case oneGrantExpired
        /// The first host has led, but no host has done anything for a lease, which is now over.
        case leaseExpired
        /// The first host has carried out the command, and every message that this took may arrive again.
        case commandDone
        /// All hosts have accepted the command's decree, but no host knows that it is chosen, and the
        /// lease is over.
        case commandAccepted
    }

    let start: Start
    /// How many ticks of half a lease may pass.
    let ticks: UInt8
    /// How many crashes all hosts together may have. A host may start again at any time.
    var crashes: UInt8 = 0
    /// The command that the leader may receive once. With `commandDone` and `commandAccepted`, it
    /// has received the command before the start.
    var command: LocalRequest?
    /// Whether each sync is a step of its own, rather than a part of the step that needs it.
    var syncsSeparately = false
    /// The error that the hosts assume for their clocks. The clocks really err by 10 % whatever
    /// this value is (see `ReplicaNodes`), so a smaller bound lets leases overlap.
    var clockBound = ClockBound.slewed

    /// Searches the world. Tests pass a broken replica in place of the real one.
    func explore<Implementation: ReplicaProtocol>(
        _ replica: Implementation.Type = RealReplica.self,
        depth: Int? = nil,
        progress: (SearchProgress) -> Void = { _ in }
    ) -> SearchResult {
        let setupRun = SetupRun<Implementation>(to: self)
        if let violation = setupRun.violation {
            // A property broke during the set-up, so there is nothing to search. The set-up keeps
            // no list of its steps, so the counterexample only says when the violation happened.
            let outcome = SearchResult.Outcome.broken(
                violation,
                counterexample: ["before the first state"]
            )
            return SearchResult(states: 1, transitions: 0, depth: 0, outcome: outcome)
        }
        let isCommandPending = command != nil && start != .commandDone && start != .commandAccepted
        let budget = Budget(ticks: ticks, crashes: crashes, commands: isCommandPending ? 1 : 0)
        let firstState = ClusterWorld(
            setupRun.hosts,
            facts: setupRun.facts,
            tick: setupRun.tick,
            budget: budget
        ) {
            ReplicaProperties($0, includesBootstrap: start == .blank).violation
        }
        return Search(from: firstState).run(depth: depth, progress: progress)
    }
}
