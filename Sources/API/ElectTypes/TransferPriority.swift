// SPDX-License-Identifier: Apache-2.0

/// The order in which long messages get their turn. Voters come first, because they grant no lease
/// before they have the newest decree.
public enum TransferPriority: Hashable, Comparable, Sendable {
    case voter
    case other
}
