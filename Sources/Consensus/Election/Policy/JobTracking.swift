// SPDX-License-Identifier: Apache-2.0

/// What the replica keeps about this host for the job. Only the code in `Policy` looks inside.
/// What it keeps about another host is in a `PeerReport`.
struct JobTracking: Hashable, Sendable {
    var report = OwnReport()
    var misses = MissedRenewals()
    var indirectMoves = IndirectMoves()
}
