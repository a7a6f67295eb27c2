// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobHost
import JobRules
import Paxos
import Placement
import RecordFormat
import Session

struct Snapshot: Hashable, CustomStringConvertible {
    let standing: Standing
    let slot: Slot

    init(_ page: Page) {
        standing = page.standing
        slot = page.decree?.slot ?? 0
    }

    var description: String { "\(standing) in slot \(slot)" }
}

extension World {
    /// Whether a reader of the host's page concludes that the host leads.
    func leads(_ host: Int) -> Bool {
        let page = hosts[host].page
        return page.standing == .leader && page.boot == hosts[host].boot
            && local(host) < page.validUntil
    }
}

/// The lease page of a host. It stays as it is when the process is killed.
struct Page: Hashable {
    var standing = Standing.unsure
    var decree: Decree?
    var validUntil = Instant.zero
    var boot = 0
}

extension World {
    var leader: Int? { hosts.indices.first { leads($0) } }
}
