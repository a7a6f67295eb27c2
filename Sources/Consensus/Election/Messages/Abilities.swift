// SPDX-License-Identifier: Apache-2.0

/// The newer forms of messages, and rules, that a host knows. Release 0.3.0 and older have none.
///
/// Every message announces them, so that a lost Hello cannot hide an upgrade or a downgrade.
public struct Abilities: OptionSet, Hashable, Sendable {
    public let rawValue: UInt8

    public init(rawValue: UInt8) { self.rawValue = rawValue }

    /// Heartbeats with `TableChanges` instead of the whole table.
    public static let tableChanges = Abilities(rawValue: 1)
    /// A `DecreePatch` instead of a decree.
    public static let patches = Abilities(rawValue: 2)
    /// Fragments that the session layer acknowledges with receipts.
    public static let receipts = Abilities(rawValue: 4)
    /// `InventoryUpdate` and its acknowledgement.
    public static let inventories = Abilities(rawValue: 8)
    // 16 is retired: a leader of release 0.9.0 would give way to this host even if it is not ready.

    public static let all: Abilities = [.tableChanges, .patches, .receipts, .inventories]
}
