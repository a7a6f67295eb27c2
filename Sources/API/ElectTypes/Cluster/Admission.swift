// SPDX-License-Identifier: Apache-2.0

/// The hosts that may join a cluster.
public enum Admission: String, CaseIterable, Hashable, Sendable {
    /// Every host that has the cluster key.
    case open
    /// Only hosts that an operator has added.
    case approve

    /// Reads the number on the wire and on disk.
    public init?(number: UInt32) {
        switch number {
        case 1: self = .open
        case 2: self = .approve
        default: return nil
        }
    }

    /// The number on the wire and on disk.
    public var number: UInt32 { self == .open ? 1 : 2 }
}
