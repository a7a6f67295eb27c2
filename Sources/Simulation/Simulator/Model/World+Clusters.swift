// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Which cluster a host or a decree belongs to. A world begins with one cluster, and each recovery adds
// another. A cluster is identified by its index in `histories`.

extension World {
    /// The cluster that the founders bootstrap.
    static let firstCluster = 0

    /// The history of the first cluster. `_modify` changes it in place, where a setter would copy it.
    var history: GlobalHistory {
        get { histories[Self.firstCluster] }
        nonmutating _modify { yield &histories[Self.firstCluster] }
    }

    /// Whether a recovery has begun a further cluster.
    var hasSeveralClusters: Bool { histories.count > 1 }

    /// The cluster with this ID. A missing or unknown ID counts as that of the first cluster.
    func clusterIndex(named id: ClusterID?) -> Int {
        guard hasSeveralClusters, let id else { return Self.firstCluster }
        return histories.firstIndex { $0.root?.id == id } ?? Self.firstCluster
    }

    /// The cluster that has chosen the decree.
    func clusterIndex(of decree: Decree?) -> Int {
        hasSeveralClusters ? clusterIndex(named: decree?.cluster) : Self.firstCluster
    }

    /// The cluster of the newest decree on the host's disk.
    func clusterIndex(of host: Int) -> Int { clusterIndex(of: hosts[host].record?.decided) }
}
