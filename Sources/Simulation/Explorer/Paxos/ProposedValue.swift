// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The value that a proposer wants for a slot.
struct ProposedValue: Chained, CustomStringConvertible {
    let slot: Slot
    /// The index of the proposer in `PaxosNodes`.
    let proposer: Int

    var description: String { "\(PaxosNodes.name(proposer))'s value for slot \(slot)" }
}
