// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The runs of another node that a daemon has met. If a run returns after another one has replaced it,
/// two copies of that node must be running (R23b).
struct KnownRuns {
    /// As many as the replica remembers.
    private static let replacedCountMax = 8

    let node: NodeID
    private var current: UInt64
    private var currentSince: Instant
    /// The oldest first.
    private var replaced: [UInt64] = []
    /// Until this time, the daemon must count neither copy.
    var copiedUntil = Instant.zero

    init(node: NodeID, run: UInt64, at now: Instant) {
        self.node = node
        current = run
        currentSince = now
    }

    /// Records a Hello, and returns whether it proves a copy. One over an older session may just be late.
    mutating func meet(_ run: UInt64, sessionStart: Instant, at now: Instant) -> Bool {
        guard run != current, sessionStart > currentSince else { return false }
        let hasReturned = replaced.contains(run)
        replaced = (replaced.filter { $0 != run } + [current]).suffix(Self.replacedCountMax)
        current = run
        currentSince = now
        return hasReturned
    }
}
