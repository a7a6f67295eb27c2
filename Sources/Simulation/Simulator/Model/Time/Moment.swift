// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos

extension World {
    /// What the wall clocks of all hosts show, in seconds.
    var unixTime: Int { Int(now / Self.second) }
}

/// True time in nanoseconds since the world began. No host can read it.
typealias Moment = Int64
