// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

extension World {
    /// The cluster that was founded first.
    var history: GlobalHistory {
        get { histories[0] }
        nonmutating _modify { yield &histories[0] }
    }

    /// 0 is the first cluster; the others began with a recovery.
    func cluster(of decree: Decree?) -> Int {
        guard histories.count > 1, let decree else { return 0 }
        return cluster(named: decree.cluster)
    }

    func cluster(named id: ClusterID?) -> Int {
        guard histories.count > 1, let id else { return 0 }
        return histories.firstIndex { $0.root?.id == id } ?? 0
    }

    func cluster(of host: Int) -> Int { cluster(of: hosts[host].record?.decided) }
}
