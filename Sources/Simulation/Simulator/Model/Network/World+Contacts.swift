// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import Session

// With whom a daemon keeps real sessions. The product's `Contact.all` decides that from the decree.

extension World {
    /// Connects to the contacts that the host needs now, and gives up those that it no longer
    /// needs. It also tells the sessions the length of the lease.
    mutating func updateContacts(of host: Int) {
        guard let process = hosts[host].process, let previous = process.sessionLayer?.contacts,
            let origin = process.recordAtStart?.origin
        else { return }
        let answer = process.answer(at: localTime(on: host))
        process.sessionLayer?.sessions.lease = answer.decree?.state.settings.lease ?? .zero
        let contacts = Contact.all(
            decree: answer.decree,
            isLed: answer.standing != .unsure,
            origin: origin,
            join: joinAddresses(of: host),
            me: hosts[host].node
        )
        guard contacts != previous else { return }
        process.sessionLayer?.contacts = contacts
        for obsolete in previous where !contacts.contains(obsolete) {
            disconnect(host, from: obsolete)
        }
        for contact in contacts { connect(host, to: contact) }
        setSessionTimer(on: host)
    }

    /// The value of `Join=`. A founder lists the other founders, and any other host lists all hosts.
    private func joinAddresses(of host: Int) -> [String] {
        let owner = hosts[host].stateOwner
        let listedCount = owner < plan.founderCount ? plan.founderCount : plan.hostCount
        return (0..<listedCount).filter { $0 != owner }.map { HostAddress(host: $0).text }
    }

    private func disconnect(_ host: Int, from contact: Contact) {
        guard let process = hosts[host].process else { return }
        if let node = contact.node {
            process.sessionLayer?.sessions.setEndpoints([], of: node.key)
        } else {
            process.sessionLayer?.sessions.abandon(contact.endpoints)
        }
    }

    /// Begins a handshake, unless the contact is a known node that has a session or needs none yet.
    private mutating func connect(_ host: Int, to contact: Contact) {
        guard let process = hosts[host].process else { return }
        let key = contact.node?.key
        if let key {
            process.sessionLayer?.sessions.setEndpoints(contact.endpoints, of: key)
            let hasSession = process.sessionLayer?.sessions.session(with: key) != nil
            if contact.isOnDemand || hasSession { return }
        }
        // For a known key, the sessions use the endpoints that were just set.
        let effects = process.sessionLayer?.sessions.begin(
            at: key == nil ? contact.endpoints : [],
            expecting: key,
            at: localTime(on: host),
            using: &keyPRNG
        )
        if let effects { perform(effects, on: host) }
    }
}

extension Contact {
    fileprivate var endpoints: [SocketAddress] {
        addresses.flatMap(Resolver.resolve).map(\.endpoint)
    }
}
