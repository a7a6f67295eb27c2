// SPDX-License-Identifier: Apache-2.0

/// The names of the files that belong to one identity of a host (docs/wire-format.adoc).
public enum StateFile {
    public static let identity = "identity"
    public static let record = "record"
    /// Names the cluster that a new identity must join. `setAside` renames it along with the
    /// identity.
    public static let wantedCluster = "joins"

    /// Exists once `setAside` has given up an identity, which shows that this host had one before.
    public static let firstLostIdentity = "identity.lost.1"
    /// Exists once `electctl leave` has given up an identity.
    public static let firstLeftIdentity = "identity.left.1"
}
