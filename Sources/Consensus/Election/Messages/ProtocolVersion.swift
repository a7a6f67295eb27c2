// SPDX-License-Identifier: Apache-2.0

/// Negotiates the protocol version, so that a cluster can be upgraded one host at a time.
public enum ProtocolVersion {
    /// The versions of the protocol that this host understands. Each message carries the sender's
    /// range.
    public static let supported: ClosedRange<UInt8> = 1...1

    /// The version of messages to a peer: the one that the cluster has agreed on, or the nearest
    /// that both hosts speak. If they have none in common, it is one of this host's own. Then the
    /// peer cannot read the message, but learns who this host is.
    public static func negotiatedVersion(
        agreed: UInt8,
        by own: ClosedRange<UInt8>,
        and other: ClosedRange<UInt8>
    ) -> UInt8 {
        let common = own.overlaps(other) ? own.clamped(to: other) : own
        return min(max(agreed, common.lowerBound), common.upperBound)
    }
}
