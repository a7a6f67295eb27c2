// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import Session
import Wire

extension Contact {
    fileprivate var endpoints: [SocketAddress] { addresses.compactMap { Place($0)?.endpoint } }
}

extension World {
    mutating func reach(_ host: Int) {
        guard let process = hosts[host].process, let before = process.sessionLayer?.contacts,
            let origin = process.record?.origin
        else { return }
        let answer = process.answer(at: local(host))
        process.sessionLayer?.sessions.lease = answer.decree?.state.settings.lease ?? .zero
        let wanted = Contact.all(
            decree: answer.decree,
            isLed: answer.standing != .unsure,
            origin: origin,
            join: join(of: host),
            me: hosts[host].node
        )
        guard wanted != before else { return }
        process.sessionLayer?.contacts = wanted
        for former in before where !wanted.contains(former) {
            if let node = former.node {
                process.sessionLayer?.sessions.setEndpoints([], of: node.key)
            } else {
                process.sessionLayer?.sessions.abandon(former.endpoints)
            }
        }
        for contact in wanted { begin(host, with: contact) }
        setSessionTimer(host)
    }

    /// The value of `Join=`. A founder lists the other founders, any other host lists all hosts.
    private func join(of host: Int) -> [String] {
        let owner = hosts[host].stateOwner
        let listed = 0..<(owner < plan.founders ? plan.founders : plan.hosts)
        return listed.filter { $0 != owner }.map { Place($0).text }
    }

    private mutating func begin(_ host: Int, with contact: Contact) {
        guard let process = hosts[host].process else { return }
        let at = local(host)
        var endpoints = contact.endpoints
        let key = contact.node?.key
        if let key {
            process.sessionLayer?.sessions.setEndpoints(endpoints, of: key)
            guard !contact.isOnDemand, process.sessionLayer?.sessions.session(with: key) == nil
            else { return }
            endpoints = []
        }
        let effects = process.sessionLayer?.sessions.begin(
            at: endpoints,
            expecting: key,
            at: at,
            using: &keyDice
        )
        if let effects { attend(host, effects, nil) }
    }
}
