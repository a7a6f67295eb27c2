// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The identities of the hosts of a story. Nothing is encrypted there, so keys only have to differ.

extension NodeID {
    /// No story loses so many disks that `nextIdentity` reaches the key of a namesake.
    private static let namesakeDistance: UInt64 = 128

    /// The first identity of a host. Its key holds the number at the end of its name, so that identities
    /// are ordered like those numbers.
    init(storyName name: String) {
        let number = UInt64(name.drop { !$0.isNumber }) ?? 0
        self.init(name: name, key: Self.storyKey(number: number, generation: 0))
    }

    /// The identity that this host gets when it loses its disk.
    var nextIdentity: NodeID { withKey(advancedBy: 1) }

    /// The identity of another host that has the same name by mistake.
    var namesake: NodeID { withKey(advancedBy: Self.namesakeDistance) }

    /// The last word is not zero, so that no host has the empty key.
    private static func storyKey(number: UInt64, generation: UInt64) -> PublicKey {
        PublicKey(words: (number, generation, 0, 1))
    }

    private func withKey(advancedBy distance: UInt64) -> NodeID {
        let (number, generation, _, _) = key.words
        return NodeID(
            name: name,
            key: Self.storyKey(number: number, generation: generation + distance)
        )
    }
}
