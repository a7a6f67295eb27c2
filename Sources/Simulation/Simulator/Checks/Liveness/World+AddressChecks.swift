// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A host that has moved to another address must stay reachable after restarts, so its new address
// must get into a decree.

extension World {
    /// The room that a further address needs in a decree.
    private static let addressBytes = 16

    /// The first cluster stands in for all of them, on the assumption that a cluster which was
    /// recovered from it has decrees of about the same size.
    private var firstClusterHasRoomForAddress: Bool {
        history.hasRoom(for: Self.addressBytes, within: plan.limits)
    }

    /// By the end of a world, the new address of each member that has moved is in the newest
    /// decree. That is what "written down" means in the name of this property, and "unwritten" in
    /// the name of its waiver.
    func checkNewAddressesAreInDecree() {
        let moved = hosts.filter { !$0.hasFirstAddress }
        waive(.unwrittenAddress, if: !moved.isEmpty && !firstClusterHasRoomForAddress)
        guard !areAddressesInDecree else { return }
        let addresses = moved.map { "\($0.node) is at \($0.address.text)" }
        violate(.movedHostsAreWrittenDown, addresses.joined(separator: ", "))
    }

    /// Whether each new address is in its cluster's newest decree, as far as that can be expected.
    /// It is also true if the decree has no room for an address.
    var areAddressesInDecree: Bool {
        guard plan.has(.move), firstClusterHasRoomForAddress else { return true }
        return !hosts.contains(where: lacksAddressInDecree)
    }

    /// Whether the host is a running member that has moved, and whose new address is not in the
    /// newest decree although its cluster could have put it there.
    private func lacksAddressInDecree(_ host: Host) -> Bool {
        let cluster = clusterIndex(of: host.index)
        guard !host.hasFirstAddress, let newest = histories[cluster].newest else { return false }
        let runningMembers = hosts.filter {
            $0.process != nil && newest.state.member($0.node) != nil
                && clusterIndex(of: $0.index) == cluster
        }
        guard runningMembers.contains(where: { $0.index == host.index }) else { return false }
        // A member that runs alone is exempt, because a host learns its own address from the
        // others.
        guard runningMembers.count > 1 else { return false }
        return canElect(in: cluster) && !isPresentAddress(of: host.index, in: newest)
    }
}
