// SPDX-License-Identifier: Apache-2.0

/// Detects that a member has moved, from the source address of its newest datagram.
///
/// The caller learns once whether that address is in the member list, and again when this changes:
///
///     n1 sends from 9    not an address of n1    elsewhere
///     n1 sends from 9    reported already
///     n1 sends from 8    an address of n1        found
public struct ObservedAddresses<Node: Hashable & Sendable, Address: Hashable & Sendable>: Sendable {
    public enum Change: Hashable, Sendable {
        case elsewhere
        case found
    }

    /// `isElsewhere` says whether `elsewhere` was the last report about this member, and is nil
    /// before the first one.
    @usableFromInline var observations: [(node: Node, address: Address, isElsewhere: Bool?)] = []

    public init() {}

    /// Must be called when the addresses of members have changed.
    public mutating func reset() { observations = [] }

    /// Records the source of an authenticated datagram. Returns whether the member is at a listed
    /// address or elsewhere, or nil if that has been reported already.
    ///
    /// - Parameter known: returns, for each name in the member's entry, the addresses to which it
    ///   resolves; nil if the node is not a member. While a name is not resolved, `elsewhere` is
    ///   not reported.
    @inlinable public mutating func observe(
        _ address: Address,
        of node: Node,
        known: () -> [[Address]]?
    ) -> Change? {
        let last = observations.firstIndex { $0.node == node }
        if let last, observations[last].address == address { return nil }
        guard let known = known() else { return nil }
        let reported = last.flatMap { observations[$0].isElsewhere }
        let isListed = known.joined().contains(address)
        let isUnclear = !isListed && known.contains(where: \.isEmpty)
        let observation = (node, address, isUnclear ? reported : !isListed)
        if let last { observations[last] = observation } else { observations.append(observation) }
        if isUnclear { return nil }
        return isListed ? (reported == false ? nil : .found) : .elsewhere
    }
}
