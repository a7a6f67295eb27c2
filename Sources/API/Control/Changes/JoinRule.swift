// SPDX-License-Identifier: Apache-2.0

/// The hosts that may join a cluster.
public enum JoinRule: String, CaseIterable, Hashable, Sendable, Decodable {
    /// Any host that has the cluster key.
    case open
    /// Only hosts that an operator has added.
    case approve
}
