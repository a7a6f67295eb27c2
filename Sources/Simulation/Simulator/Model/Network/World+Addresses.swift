// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Session

// How daemons find a host that has got another address. Nobody tells them, but the host's next
// packets show the new address:
//
//     n3 ── moves ──▶ n3.2      heartbeats for n3 are lost
//     n3.2 ── canvass ──▶ n1    n1 sees that n3 is at n3.2, and answers there
//     n1 proposes a decree      all other hosts use that address as well

extension World {
    /// Whether the packets of a host go to the present address of its peer.
    func sendsToPresentAddress(from host: Int, to peer: Int) -> Bool {
        hosts[peer].hasFirstAddress
            || hosts[host].process?.peers[peer].addressNumber == hosts[peer].addressNumber
            || isPresentAddress(of: peer, in: hosts[host].page.decree)
    }

    /// Whether the decree on a host's disk lists the present address of its peer, so that the host
    /// still knows the address after a restart.
    func hasStoredAddress(of peer: Int, on host: Int) -> Bool {
        isPresentAddress(of: peer, in: hosts[host].record?.decided)
    }

    /// Whether the decree lists the address that the host has now.
    func isPresentAddress(of host: Int, in decree: Decree?) -> Bool {
        let member = decree?.state.member(named: hosts[host].node.name)
        return member?.allAddresses.contains(hosts[host].address.text) ?? false
    }

    /// A fake session, like a real one, replies to the source address of the newest packet.
    func rememberSource(of packet: Packet) {
        guard plan.has(.move), let process = hosts[packet.to].process,
            packet.sentAt >= process.peers[packet.from].newestPacketSentAt
        else { return }
        process.peers[packet.from].newestPacketSentAt = packet.sentAt
        process.peers[packet.from].addressNumber = packet.sourceAddressNumber
    }

    /// Tells the replica when a node begins to send from an address that the decree lacks, and when
    /// the node is back at a listed address.
    mutating func observe(_ address: HostAddress, of node: NodeID, on host: Int) {
        guard plan.has(.move) || plan.usesRealSessions, let process = hosts[host].process,
            process.isResponsive
        else { return }
        let decree = hosts[host].page.decree
        let change = process.observedAddresses.observe(address, of: node) {
            decree?.state.member(node)?.addresses.map(Resolver.resolve)
        }
        switch change {
        case .elsewhere: step(host, .located(node, address: address.text))
        case .found: step(host, .located(node, address: nil))
        case nil: break
        }
    }

    /// If the decree on the host's page has changed any address, the host forgets which addresses it
    /// has reported, and restarts its open handshakes with the members that have moved.
    mutating func adoptNewAddresses(on host: Int, since previous: Decree?) {
        let current = hosts[host].page.decree
        guard current?.id != previous?.id else { return }
        let members = current?.state.members ?? []
        let previousMembers = previous?.state.members ?? []
        let isUnchanged = members.elementsEqual(previousMembers) { new, old in
            new.id == old.id && new.allAddresses == old.allAddresses
        }
        guard !isUnchanged else { return }
        hosts[host].process?.observedAddresses.reset()
        let movedMembers = members.filter { member in
            member.allAddresses != previous?.state.member(member.id)?.allAddresses
        }
        for member in movedMembers {
            for peer in hosts.indices where hosts[peer].node == member.id {
                restartOpenHandshake(from: host, to: peer)
            }
        }
    }
}
