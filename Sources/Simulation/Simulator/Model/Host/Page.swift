// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The lease page of a host, from which applications learn who leads. It stays as it is when the
/// daemon is killed.
struct Page: Hashable {
    var standing = Standing.unsure
    var decree: Decree?
    var validUntil = Instant.zero
    /// The host's `bootCount` when the page was written.
    var bootCount = 0

    /// The epoch and the slot of the decree, or zero without one.
    var epoch: UInt64 { decree?.epoch ?? 0 }
    var slot: Slot { decree?.slot ?? 0 }

    var summary: Summary { Summary(standing: standing, slot: slot) }

    /// The part of a page whose changes a daemon reports to watchers. A renewal does not change it.
    struct Summary: Hashable, CustomStringConvertible {
        let standing: Standing
        let slot: Slot

        var description: String { "\(standing) in slot \(slot)" }
    }
}
