// SPDX-License-Identifier: Apache-2.0

/// The files in a host's state directory, all of which belong to one identity.
///
/// `electctl leave` renames every one of them, in the order of these cases. The identity must
/// precede the tombstone, so that an interruption cannot leave a removed identity able to start.
public enum StateFile: String, CaseIterable, Sendable {
    /// The host's static key.
    case identity
    /// The promise, the vote and the newest decree.
    case record
    /// Exists once the cluster has removed this identity.
    case tombstone
    /// The initial member list, so that a container can repeat `init` at each start. The record
    /// cannot serve for that, because it drops the list with the first decree.
    case founders
    /// Names the cluster that a new identity must join. `setAside` renames it along with the
    /// identity.
    case wantedCluster = "joins"
    /// Binds the directory to this machine, so that a copy does not start elsewhere.
    case machine
    /// What `electctl history` shows.
    case history
    /// The cluster keys that this host accepts, and those that it has retired.
    case clusterKeys = "cluster.keys"
    /// The addresses to which names were last resolved.
    case addresses
    /// Where members were found that have left their published addresses.
    case movedMembers = "moved"
    /// The voters on which `electctl recover` was run although the cluster still had a leader.
    case outlivedSurvivors = "outlived"
    /// Shows that this host has asked for its own removal.
    case leaveRequest = "leaving"
    /// Marks a directory that is to be bound as soon as the machine ID is on the disk.
    case pendingMachine = "machine.pending"
    /// Shows that the cluster key was made for this founder, so that no cluster can have it yet.
    case newCluster = "new-cluster"

    /// The name in the state directory.
    public var name: String { rawValue }

    /// The file's name once `setAside` has given up the host's first identity.
    public var firstLostName: String { "\(name).lost.1" }

    /// The file's name once `electctl leave` has given up the host's first identity.
    public var firstLeftName: String { "\(name).left.1" }
}
