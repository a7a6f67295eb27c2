// SPDX-License-Identifier: Apache-2.0

package import Paxos

/// A host that this host should connect to. The daemon and the simulator both use `all`, which
/// selects the contacts by this host's situation:
///
///      no decree, prepared by init    all founders, by address: their keys are unknown. Also the
///                                     addresses in Join=, where the cluster may exist already
///      no decree, told to join        the addresses in Join=
///      a decree                       its members, by key
///      a decree, but no leader, or    also the addresses in Join=: hosts that all changed address
///      this host is not in it         at once find each other there
///      the same, and displaced        also its own addresses: two hosts may have swapped theirs
///
/// Two hosts without a vote normally have nothing to tell each other, and sessions between all of
/// them would grow with the square of their number. So they connect only on demand.
package struct Contact: Hashable, Sendable {
    /// The node to connect to; nil while its key is unknown.
    package let node: NodeID?
    package let addresses: [String]
    /// The entry of `addresses` that other members have observed, and that the member has not
    /// announced itself.
    package var learned: String?
    /// Whether the handshake waits until there is something to send.
    package var isOnDemand = false

    /// - Parameters:
    ///   - isLed: whether this host knows a leader or leads.
    ///   - hasReachedItself: whether this host has reached itself at the address of a contact.
    ///   - needsAll: whether this host needs a handshake with every member, as it does to find out
    ///     which of them have a new cluster key.
    package static func all(
        decree: Decree?,
        isLed: Bool,
        hasReachedItself: Bool = false,
        needsAll: Bool = false,
        origin: Origin,
        join: [String],
        me: NodeID
    ) -> [Contact] {
        if let decree {
            let others = decree.state.members.filter { $0.id != me }
            let own = decree.state.member(me)
            let isSettled = isLed && own != nil
            let connectsToAll = needsAll || decree.quorum.contains(me)
            let known = others.map { member in
                var contact = Contact(
                    node: member.id,
                    addresses: member.allAddresses,
                    learned: member.learnedAddress
                )
                let isSought = !isSettled && contact.addresses.contains(where: join.contains)
                contact.isOnDemand = !connectsToAll && !member.role.votes && !isSought
                return contact
            }
            if isSettled { return known }
            // The decree may be old. Skip addresses of Join= that it already has.
            let listed = decree.state.members.flatMap(\.allAddresses)
            var elsewhere = join.filter { !listed.contains($0) }
            if hasReachedItself, let own { elsewhere += own.allAddresses }
            return known + elsewhere.map { Contact(node: nil, addresses: [$0]) }
        }
        switch origin {
        case .bootstrap(let list):
            let others = list.entries.filter { $0.name != me.name }
            let listed = list.entries.flatMap(\.addresses)
            return others.map { Contact(node: nil, addresses: $0.addresses) }
                + join.filter { !listed.contains($0) }.map { Contact(node: nil, addresses: [$0]) }
        case .join:
            return join.map { Contact(node: nil, addresses: [$0]) }
        }
    }
}
