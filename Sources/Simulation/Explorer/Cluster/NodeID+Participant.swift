// SPDX-License-Identifier: Apache-2.0

import Paxos

extension NodeID {
    /// The identity of a participant. Nothing is encrypted in these worlds, so its key only has to differ
    /// from the others, and from the empty key.
    init(name: String, index: Int) {
        self.init(name: name, key: PublicKey(words: (UInt64(index) + 1, 0, 0, 0)))
    }
}
