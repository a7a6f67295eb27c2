// SPDX-License-Identifier: Apache-2.0

import Paxos

extension InitialList {
    /// Why these hosts could never create a cluster; nil if they can. It applies the cluster's own
    /// rules to the first decree, with stand-ins for the keys that the hosts do not have yet.
    package func objection(clusterName: String) -> String? {
        let members: [MemberEntry] = entries.enumerated().map { index, entry in
            let key = PublicKey(words: (0, 0, 0, UInt64(index)))
            return MemberEntry(id: NodeID(name: entry.name, key: key), addresses: entry.addresses)
        }
        guard let first = members.first else { return "a cluster needs a member" }
        let state = ClusterState(
            cluster: nil,
            slot: 1,
            previous: .none,
            epoch: 1,
            leader: first.id,
            name: clusterName,
            settings: Settings(),
            members: members,
            cause: .elected
        )
        if let objection = members.compactMap(\.objection).first ?? state.objection {
            return objection
        }
        let length: Int = state.encoded.count
        return length <= Decree.membershipLengthLimit
            ? nil
            : "the members and their addresses take \(length) bytes, and the limit is "
                + "\(Decree.membershipLengthLimit)"
    }
}
