// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// How a daemon writes its lease page, and what applications conclude from the page.

extension World {
    /// Writes the replica's answer of this very moment to the lease page (R16, no cached answer).
    /// If the page changes, the daemon also updates the addresses and contacts of its peers.
    mutating func publishPage(on host: Int) {
        guard let answer = hosts[host].process?.answer(at: localTime(on: host)) else { return }
        let page = Page(
            standing: answer.standing,
            decree: answer.decree,
            validUntil: answer.validUntil,
            bootCount: hosts[host].bootCount
        )
        announceToJob(page, on: host)
        guard page != hosts[host].page else { return }
        let previousDecree = hosts[host].page.decree
        hosts[host].page = page
        notePageChange(on: host)
        if plan.has(.move) { adoptNewAddresses(on: host, since: previousDecree) }
        if plan.usesRealSessions { updateContacts(of: host) }
    }

    /// Shows a new page to the traces and the checks.
    private mutating func notePageChange(on host: Int) {
        let page = hosts[host].page
        logPage(of: host)
        tlaWriter?.recordPage(page, of: host, in: self)
        recordPublication(of: page.slot)
        checkPage(of: host)
        detectAgreement()
    }

    /// Whether an application that reads the host's page now concludes that the host leads.
    func leads(_ host: Int) -> Bool {
        let page = hosts[host].page
        return page.standing == .leader && page.bootCount == hosts[host].bootCount
            && localTime(on: host) < page.validUntil
    }

    /// The first host that leads according to its page.
    var leader: Int? { hosts.indices.first { leads($0) } }
}
