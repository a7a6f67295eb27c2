// SPDX-License-Identifier: Apache-2.0

/// The answer on the lease page: whether this host leads.
public enum LeaseAnswer: UInt32, CaseIterable, Hashable, Sendable {
    /// This host does not know who leads.
    case unsure = 0
    /// Another host leads. The end of validity is a hint.
    case follower = 1
    /// This host leads until the end of validity.
    case leader = 2
    /// The daemon has stopped normally. Open the file again to read the next daemon's page.
    case closed = 3
}
