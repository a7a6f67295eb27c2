// SPDX-License-Identifier: Apache-2.0

/// The order in which long messages are sent to their recipients. Voters come first, because they
/// grant no lease until they have the newest decree.
public enum TransferPriority: Hashable, Comparable, Sendable {
    case voter
    case other
}
