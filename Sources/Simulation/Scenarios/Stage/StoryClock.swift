// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Placement

extension Stage {
    var elapsed: Int64 { (now - diagramStart).nanoseconds / 1000 }
}
