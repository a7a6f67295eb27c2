// SPDX-License-Identifier: Apache-2.0

/// The source address of each member's newest datagram.
///
/// The owner learns once whether this address is in the member list, and again when this changes:
///
///     n1 sends from 9    not an address of n1    elsewhere
///     n1 sends from 9    reported already
///     n1 sends from 8    an address of n1        found
public struct ObservedAddresses<Node: Hashable & Sendable, Place: Hashable & Sendable>: Sendable {
    public enum News: Hashable, Sendable {
        case elsewhere
        case found
    }

    @usableFromInline struct Sighting: Sendable {
        @usableFromInline let node: Node
        @usableFromInline let place: Place
        /// Whether `elsewhere` was the last report about this member; nil before the first one.
        @usableFromInline let isElsewhere: Bool?

        @usableFromInline init(node: Node, place: Place, isElsewhere: Bool?) {
            self.node = node
            self.place = place
            self.isElsewhere = isElsewhere
        }
    }

    @usableFromInline var sightings: [Sighting] = []

    public init() {}

    /// Must be called when the addresses of members have changed.
    public mutating func judgeAnew() { sightings = [] }

    /// Notes the source of an authenticated datagram. Returns a change that the owner does not
    /// know.
    ///
    /// - Parameter known: returns, for each name in the member's entry, the addresses to which it
    ///   resolves; nil if the node is not a member. While a name is not resolved, `elsewhere` is
    ///   not reported.
    @inlinable public mutating func news(
        _ place: Place,
        of node: Node,
        known: () -> [[Place]]?
    ) -> News? {
        let last = sightings.firstIndex { $0.node == node }
        if let last, sightings[last].place == place { return nil }
        guard let known = known() else { return nil }
        let told = last.flatMap { sightings[$0].isElsewhere }
        let isListed = known.joined().contains(place)
        let isUnclear = !isListed && known.contains(where: \.isEmpty)
        let sighting = Sighting(
            node: node,
            place: place,
            isElsewhere: isUnclear ? told : !isListed
        )
        if let last { sightings[last] = sighting } else { sightings.append(sighting) }
        if isUnclear { return nil }
        return isListed ? (told == false ? nil : .found) : .elsewhere
    }
}
