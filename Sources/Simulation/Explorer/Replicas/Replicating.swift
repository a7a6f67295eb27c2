// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// A replica: the real one or, in a test, one that breaks a rule.
protocol Replicating: Hashable, Sendable {
    init(seed: UInt64)
    mutating func step(_ input: Input, at now: Instant) -> Effects
    var deadline: Instant? { get }
    func answer(at now: Instant) -> Answer
    /// Clears the fields that do not matter to safety, so that fewer states differ.
    mutating func settleDown(at now: Instant)
}

extension Replica<WordDigest, NoPolicy>: Replicating {
    mutating func settleDown(at now: Instant) { forgetIncidentals(at: now) }
}

typealias RealReplica = Replica<WordDigest, NoPolicy>

/// A weak digest is enough, because no host forges decrees here.
struct WordDigest: DigestFunction {
    init() {}

    static func digest(_ bytes: [UInt8]) -> Digest {
        var a: UInt64 = 0
        var b: UInt64 = 1
        for byte in bytes {
            a = stir(a ^ UInt64(byte))
            b = stir(b &+ UInt64(byte) << 8)
        }
        return Digest(PublicKey(words: (a, b, 0, 0)).bytes) ?? .none
    }
}
