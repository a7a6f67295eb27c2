// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The interface of `Replica`, so that a test can substitute a replica that breaks a rule, and show that
/// the search finds the mistake.
protocol ReplicaProtocol: Hashable, Sendable {
    init(seed: UInt64)
    mutating func step(_ input: Input, at now: Instant) -> Effects
    var deadline: Instant? { get }
    func answer(at now: Instant) -> Answer
    /// Clears the fields that cannot affect safety, so that fewer states differ.
    mutating func forgetIncidentals(at now: Instant)
}

/// The real replica, without the job.
typealias RealReplica = Replica<MixDigest, NoPolicy>

extension RealReplica: ReplicaProtocol {}
