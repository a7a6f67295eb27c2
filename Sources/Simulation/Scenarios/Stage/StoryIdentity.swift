// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

extension NodeID {
    /// A node with the same name and another key.
    func rekeyed(by step: UInt64) -> NodeID {
        NodeID(name: name, key: PublicKey(words: (key.words.0, key.words.1 + step, 0, 1)))
    }
}
