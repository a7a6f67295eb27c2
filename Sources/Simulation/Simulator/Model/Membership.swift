// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Constants of the membership, which plans, faults and checks share.

extension Quorum {
    /// The fewest voters that survive the failure of one of them.
    static let smallestFaultTolerantSize = 3
}

extension MemberEntry {
    /// The priority of a member that has not set one.
    static let defaultPriority = MemberEntry(id: .nobody).priority
    /// Makes a member the preferred leader. Any value above the default would do.
    static let highPriority = defaultPriority * 2
}
