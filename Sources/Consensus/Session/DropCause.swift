// SPDX-License-Identifier: Apache-2.0

/// Why a datagram was dropped. The sender of a dropped datagram gets no reply, because that would
/// reveal this host. Most causes also occur in a healthy network; the counts show persistent
/// faults.
public enum DropCause: Int, CaseIterable, Sendable {
    /// Too short, too long, or of an unknown kind.
    case malformed
    case version
    /// The sender has none of this host's cluster keys.
    case badProof
    case tooManyHalfOpen
    /// A message 2 or 3 of a handshake that this host does not have, or no longer has.
    case noHandshake
    /// A repeated handshake datagram, usually a copy over another path.
    case duplicate
    /// A handshake that failed although both sides have the cluster key.
    case handshake
    case ourselves
    /// The table of peers is full, and none can be evicted because all are members.
    case tooManyPeers
    /// This host does not have the session, or no longer has it.
    case noSession
    /// A repeated or very old counter, usually a copy over another path.
    case replay
    /// Damaged, forged, or not from the peer of its session.
    case authentication
    case badFragment
    /// A message that got no fragment for ten seconds, or had to make room for newer ones.
    case incomplete
}

/// The number of dropped datagrams for each cause.
public struct DropCounts: Sendable, Equatable {
    private var counts = [UInt64](repeating: 0, count: DropCause.allCases.count)

    public internal(set) subscript(cause: DropCause) -> UInt64 {
        get { counts[cause.rawValue] }
        set { counts[cause.rawValue] = newValue }
    }

    public var total: UInt64 { counts.reduce(0, +) }
}

extension DropCounts: CustomStringConvertible {
    /// `cause=count` for each cause that occurred.
    public var description: String {
        DropCause.allCases.filter { self[$0] > 0 }.map { "\($0)=\(self[$0])" }
            .joined(separator: " ")
    }
}
