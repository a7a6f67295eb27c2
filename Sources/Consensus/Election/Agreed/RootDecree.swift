// SPDX-License-Identifier: Apache-2.0

// Recovery after a majority of the voters is lost forever. No host can know what those voters had
// decided, so a survivor begins a new cluster with what it knows:
//
//      old cluster   … ── decree 7 (voters db1 db2 db3) ── ?
//                              └── decree 8: the root of a new cluster, its only voter db1
//
// If both halves of a split recover, they are two clusters, because the digest of the root is the
// name of the new cluster. The two survivors know nothing of each other, so the epoch comes from
// the wall clock, which is all that they share: the later recovery gets the higher epoch.

import Paxos

/// Why `electctl recover` cannot create a new cluster from this host's record.
public enum RecoveryDecreeError: Error, Hashable, Sendable, CustomStringConvertible {
    case unknownMember(String, members: [String])
    case survivorIsNotMember(String)
    /// This host's release does not support the cluster's protocol version, so it could not vote.
    case speaksOther(String, version: UInt8)
    case noEpochLeft

    public var description: String {
        switch self {
        case .unknownMember(let name, let members):
            "there is no member \(name); the members are \(members.joined(separator: ", "))"
        case .survivorIsNotMember(let name):
            "\(name) is not a member by the newest decree that it knows; recover on a host that is one"
        case .speaksOther(let name, let version):
            "the cluster speaks protocol version \(version), and the release of electd on \(name) does "
                + "not; install one that does"
        case .noEpochLeft: "there is no epoch left; check the number of --above"
        }
    }
}

extension ClusterState {
    /// The upper half of the epoch. Each recovery raises it, and nothing else does.
    public var generation: UInt32 { UInt32(epoch >> 32) }

    var isRecovered: Bool { generation > 0 }

    /// The highest epoch that a cluster of this generation can reach.
    public static func lastEpoch(of generation: UInt32) -> UInt64 {
        UInt64(generation) << 32 | UInt64(UInt32.max)
    }
}

extension Record {
    /// The first decree of a new cluster.
    ///
    /// - Parameters:
    ///   - kept: Other members to keep. They are observers until they return with new identities.
    ///   - above: An epoch that this host may not know, such as that of an earlier recovery.
    ///   - wallClock: Milliseconds since 1970.
    public func root(
        keeping kept: [String],
        after decided: Decree,
        above: UInt64 = 0,
        wallClock: UInt64,
        speaking versions: ClosedRange<UInt8> = ProtocolVersion.supported
    ) throws(RecoveryDecreeError) -> ClusterState {
        let old = decided.state
        guard var survivor = old.member(node) else { throw .survivorIsNotMember(node.name) }
        let version = old.settings.protocolVersion
        guard versions.contains(version) else {
            throw .speaksOther(node.name, version: version)
        }
        for name in kept where old.member(named: name) == nil {
            throw .unknownMember(name, members: old.members.map(\.id.name))
        }
        let highest = max(old.epoch, accepted?.value.epoch ?? 0, above)
        guard highest < Ballot.receivedNumberLimit else { throw .noEpochLeft }
        let epoch = Self.firstEpoch(above: highest, wallClock: wallClock)
        guard epoch < Ballot.receivedNumberLimit else { throw .noEpochLeft }
        // A witness leads only until a server has returned; see `RecoveredWitness.swift`.
        survivor.asked = (survivor.asked ?? survivor.role) == .witness ? .witness : nil
        survivor.role = .voter
        survivor.isUp = true
        survivor.isDrained = false
        survivor.priority = max(1, survivor.priority)
        var state = old
        state.cluster = nil
        state.slot = old.slot + 1
        state.previous = decided.id
        state.epoch = epoch
        state.leader = node
        state.members = old.members.compactMap { member in
            if member.id == node { return survivor }
            guard kept.contains(member.id.name) else { return nil }
            // A kept member's identity belongs to the old cluster, so the member stays down until
            // its host rejoins with a new identity.
            var other = member
            other.asked = member.asked ?? member.role
            other.role = .observer
            other.isUp = false
            other.isDrained = false
            return other
        }
        state.cause = .recovered
        state.initiator = .member(node.name)
        state.lastRequest = nil
        state.pause = nil
        return state
    }

    /// An epoch that grows with the wall clock, and has a higher upper half than `highest` even if
    /// the clock is behind.
    ///
    /// The upper half counts periods of 2²¹ ms, about 35 minutes. So until the year 2109 an epoch
    /// stays below 2⁵³, which programs that read JSON numbers as doubles need. The lower half has
    /// the time within the period, and leaves room for 2³¹ elections.
    private static func firstEpoch(above highest: UInt64, wallClock: UInt64) -> UInt64 {
        let period = min(wallClock >> 21, 1 << 21)
        let within = (wallClock % (1 << 21)) << 9
        let next = (highest >> 32) + 1
        // If the clock has not reached period `next`, use that period anyway but leave bit 30
        // clear. A later recovery that really happens in that period then gets a higher epoch.
        return period < next ? next << 32 | within : period << 32 | 1 << 30 | within
    }

    /// The survivor's record in the new cluster that begins with `root`. Its promise and its
    /// longest lease are kept, because they still bind it. An accepted proposal is dropped, because
    /// it belongs to the old cluster.
    public func recovered(by root: Decree) -> Record {
        var record = self
        record.decided = root
        record.accepted = nil
        return record
    }
}
