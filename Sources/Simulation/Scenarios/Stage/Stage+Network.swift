// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Placement

extension Message.Body {
    /// Clears `isForFutureVoter`, which release 0.1.0 ignores, so that a story can imitate
    /// that release in a mixed cluster.
    mutating func dropFutureVoterTag() {
        switch self {
        case .prepare(var request):
            request.isForFutureVoter = false
            self = .prepare(request)
        case .heartbeat(var heartbeat):
            heartbeat.isForFutureVoter = false
            self = .heartbeat(heartbeat)
        default: break
        }
    }
}
