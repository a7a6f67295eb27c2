// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The interface of `Replica`, so that a test can replace the real one with one that breaks a rule, and
/// show that the search finds the mistake.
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

/// A weak but fast digest, which is enough because no host forges decrees here.
struct MixDigest: DigestFunction {
    static func digest(_ bytes: [UInt8]) -> Digest {
        var high: UInt64 = 0
        var low: UInt64 = 1
        for byte in bytes {
            high = mix(high ^ UInt64(byte))
            low = mix(low &+ (UInt64(byte) << UInt8.bitWidth))
        }
        return Digest(high: high, low: low)
    }
}
