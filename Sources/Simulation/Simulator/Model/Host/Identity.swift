// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Session

// The names and keys of the simulated nodes.

/// The name by which traces call a host: `n1` for index 0. It is also the name of the host's
/// first identity.
func hostLabel(_ host: Int) -> String { "n\(host + 1)" }

/// The private key of one identity of a host. It is the same in every world.
struct SecretKey {
    static let length = 32

    private(set) var bytes: [UInt8] = []

    init(host: Int, incarnation: UInt64) {
        var state = UInt64(host) << UInt32.bitWidth | incarnation
        while bytes.count < Self.length {
            state = MixDigest.mix(state)
            bytes.appendBigEndian(state)
        }
    }
}

extension NodeID {
    /// Derives an identity from its private key. Fake sessions need no cryptography, so without
    /// real sessions the same bytes serve as the public key.
    init(name: String, secret: SecretKey, usesRealSessions: Bool) {
        let bytes =
            usesRealSessions ? StaticKey(bytes: secret.bytes)?.publicKey.bytes : secret.bytes
        guard let bytes, let key = PublicKey(bytes) else { broken("\(name) has no valid key") }
        self.init(name: name, key: key)
    }
}
