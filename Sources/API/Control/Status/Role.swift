// SPDX-License-Identifier: Apache-2.0

/// The role of a host, as far as it knows.
public enum Role: String, CaseIterable, Hashable, Sendable, Decodable {
    /// This host led when electd answered. A hand-over can end that before the answer expires.
    case leader
    /// Another host leads, as far as this host knows.
    case follower
    /// This host does not know. Programs must act as if it did not lead.
    case unsure
}
