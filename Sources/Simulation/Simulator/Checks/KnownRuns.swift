// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The runs of another node that a daemon has met, where a *run* is the random number of one
/// process. If a run returns after another has replaced it, two copies of that node must be running
/// (R23b, copies and old images).
struct KnownRuns {
    /// The replica remembers this many replaced runs, so the checks must not expect more of it.
    private static let replacedCountMax = 8

    let node: NodeID
    private var current: UInt64
    private var currentSince: Instant
    /// The earlier runs, oldest first.
    private var replaced: [UInt64] = []
    /// The start of the session that carried the node's last message.
    private var session = Instant.zero
    /// Until this time, the daemon must count neither copy.
    var copiedUntil = Instant.zero

    init(node: NodeID, run: UInt64, at now: Instant) {
        self.node = node
        current = run
        currentSince = now
    }

    /// Records the session of a message. Copies are distrusted until one of them has fallen silent,
    /// so each change of session before that starts the wait again.
    mutating func hear(sessionStart: Instant, distrustTime: TimeSpan, at now: Instant) {
        if sessionStart != session, now < copiedUntil { copiedUntil = now + distrustTime }
        session = sessionStart
    }

    /// Records the run in a Hello, and returns whether it proves that the node has a copy. A Hello
    /// is ignored if its session began before the current run was met, because it may merely be
    /// late.
    mutating func meet(_ run: UInt64, sessionStart: Instant, at now: Instant) -> Bool {
        guard run != current, sessionStart > currentSince else { return false }
        let hasReturned = replaced.contains(run)
        replaced.removeAll { $0 == run }
        replaced.append(current)
        replaced = replaced.suffix(Self.replacedCountMax)
        current = run
        currentSince = now
        return hasReturned
    }
}
