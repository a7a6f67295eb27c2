// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The identities of the hosts of a story. Nothing is encrypted there, so keys only have to differ.

extension NodeID {
    /// The first identity of a host. Its key holds the number at the end of its name, so that identities
    /// are ordered like those numbers.
    init(storyName name: String) {
        let number = UInt64(name.drop { !$0.isNumber }) ?? 0
        self.init(name: name, key: PublicKey(words: (number, 0, 0, 1)))
    }

    /// The identity that this host gets when it loses its disk.
    var nextIdentity: NodeID { withKey(advancedBy: 1) }

    /// The identity of another host that has the same name by mistake. No story loses so many disks that
    /// `nextIdentity` reaches this key.
    var namesake: NodeID { withKey(advancedBy: 128) }

    private func withKey(advancedBy distance: UInt64) -> NodeID {
        let (number, generation, _, _) = key.words
        return NodeID(name: name, key: PublicKey(words: (number, generation + distance, 0, 1)))
    }
}
