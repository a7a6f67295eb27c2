// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import Session
import Wire

// A host gets another address, and no other host is told. Its next messages show the address:
//
//     n3 ── moves ──▶ n3.2      heartbeats for n3 are lost
//     n3.2 ── canvass ──▶ n1    decrypted: n3 is at n3.2, and n1 answers there
//     n1: a decree, `address`   all others use that address as well
//
// Two hosts that move at the same time cannot always find each other, so no property requires it.

extension Host {
    var place: Place { Place(index, move) }
}

extension World {
    func isWritten(_ place: Place, of host: Int, in decree: Decree?) -> Bool {
        decree?.state.member(named: hosts[host].node.name)?.allAddresses.contains(place.text)
            ?? false
    }

    /// Replies go to the source address of the newest packet.
    mutating func recordSource(of packet: Packet) {
        guard plan.has(.move), let process = hosts[packet.to].process,
            packet.sent >= process.links[packet.from].heardAt
        else { return }
        process.links[packet.from].heardAt = packet.sent
        process.links[packet.from].heardFrom = packet.source
    }

    /// Reports an address that the decree does not have, by the daemon's own rule.
    mutating func recordPlace(_ host: Int, of node: NodeID, _ place: Place) {
        guard plan.has(.move) || plan.isSealed, let process = hosts[host].process,
            process.isStarted, !process.isPaused
        else { return }
        let decree = hosts[host].page.decree
        let news = process.observedAddresses.observe(place, of: node) {
            decree?.state.member(node)?.addresses.map { [Place($0)].compactMap(\.self) }
        }
        switch news {
        case .elsewhere: step(host, .located(node, address: place.text))
        case .found: step(host, .located(node, address: nil))
        case nil: break
        }
    }

    /// If a new decree has other addresses, the host uses them, and may report earlier ones again.
    mutating func lookElsewhere(_ host: Int, than old: Decree?) {
        let new = hosts[host].page.decree
        guard new?.id != old?.id else { return }
        let now = new?.state.members ?? []
        let before = old?.state.members ?? []
        let isSame =
            now.map(\.id) == before.map(\.id)
            && now.map(\.allAddresses) == before.map(\.allAddresses)
        if isSame { return }
        hosts[host].process?.observedAddresses.reset()
        for member in now where member.allAddresses != old?.state.member(member.id)?.allAddresses {
            for other in hosts.indices where hosts[other].node == member.id {
                beginAnew(host, other)
            }
        }
    }

    /// Whether the host has the present address of the other one on its disk.
    func knows(_ host: Int, _ other: Int) -> Bool {
        isWritten(hosts[other].place, of: other, in: hosts[host].record?.decided)
    }
}
