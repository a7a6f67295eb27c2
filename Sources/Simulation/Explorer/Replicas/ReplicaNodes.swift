// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The first clock is as slow as the bound allows, and the others are as fast as it allows.
///
/// The leader counts 18 ms of a lease of 22 ms (R15, heartbeats and grants). On its clock these are
/// two ticks of 10 ms of true time. The grants end at the same tick on the other clocks, so an
/// error of one nanosecond shows.
enum ReplicaNodes {
    static let count = 3
    static let settings = Settings(leaseMilliseconds: 22, heartbeatMilliseconds: 7)

    static func name(_ index: Int) -> String { "n\(index + 1)" }

    static let nodes = (0..<count).map {
        NodeID(name: name($0), key: PublicKey(words: (UInt64($0) + 1, 0, 0, 0)))
    }

    static func number(of node: NodeID) -> Int? { nodes.firstIndex(of: node) }

    /// A tick is 9 or 11 ms long. The hosts booted at different times.
    static func clock(_ host: Int, tick: Int) -> Instant {
        let rate: Int64 = host == 0 ? 9 : 11
        return Instant(nanoseconds: (Int64(host + 1) * 1000 + Int64(tick) * rate) * 1_000_000)
    }

    static func members(voters: [Int]) -> [MemberEntry] {
        nodes.enumerated().map {
            MemberEntry(id: $1, role: voters.contains($0) ? .voter : .observer)
        }
    }

    /// All hosts begin with this decree, unless they are blank.
    static func first(_ settings: Settings) -> Decree {
        let state = ClusterState(
            cluster: nil,
            slot: 1,
            previous: .none,
            epoch: 1,
            leader: nodes[0],
            name: clusterName,
            settings: settings,
            members: members(voters: [0, 1, 2]),
            cause: .elected
        )
        return Decree(state, digest: WordDigest.self)
    }

    static let clusterName = "small"
}
