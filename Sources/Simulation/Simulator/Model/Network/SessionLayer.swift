// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Session

/// A daemon's real sessions, and what their shell keeps beside them.
struct SessionLayer {
    var sessions: Sessions
    /// Added to the number of each message. It differs between processes, because a peer may still
    /// hold fragments from the previous process.
    let firstMessageNumber: UInt64
    var contacts: [Contact] = []
    /// When the sessions' timer fires, if it is set.
    var timerAt: Moment?
    /// The serial numbers of the datagrams that have delivered a message.
    var deliveredSerials: Set<UInt64> = []
}
