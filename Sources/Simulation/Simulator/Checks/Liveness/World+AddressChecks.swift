// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A host that has moved to another address must stay reachable after restarts, so a decree must
// record its new address.

extension World {
    /// The room that a further address needs in a decree.
    private static let addressBytes = 16

    private var hasRoomForAddress: Bool {
        history.hasRoom(for: Self.addressBytes, within: plan.limits)
    }

    /// By the end of a world, a decree records the new address of each member that has moved.
    func movedHostsAreWrittenDown() {
        let moved = hosts.filter { !$0.hasFirstAddress }
        waive(.unwrittenAddress, if: !moved.isEmpty && !hasRoomForAddress)
        guard !areAddressesInDecree else { return }
        let addresses = moved.map { "\($0.node) is at \($0.address.text)" }
        violate(.movedHostsAreWrittenDown, addresses.joined(separator: ", "))
    }

    /// Whether the newest decrees hold every new address that they can be expected to hold.
    var areAddressesInDecree: Bool {
        guard plan.has(.move), hasRoomForAddress else { return true }
        return !hosts.contains(where: lacksAddressInDecree)
    }

    /// Whether the host is a running member that has moved, and its cluster could have recorded the
    /// new address but has not.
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
