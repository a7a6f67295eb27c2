// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

// A majority is lost, or seems to be, and an operator recovers a survivor (`electctl recover`). The
// old cluster may still run, and another survivor may be recovered as well:
//
//     founded   ── 7 ── 8 ── 9 ── …                 perhaps its majority is still there
//                  ├── 8′ the root of one, n1       its own epochs and its own name
//                  └─────── 9″ the root of another, n3

extension World {
    static let clusters = 4
}
