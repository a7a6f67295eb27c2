// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

/// `electctl run` and its command. The product's `Tenure` decides when the command runs.
final class Program {
    /// A request, and the run of the daemon that has received it.
    struct Request {
        let id: RequestID
        let run: UInt64
    }

    /// The virtual IP of a holder that was killed, which stays on the interface until it expires.
    struct AbandonedAddress {
        let epoch: UInt64
        let expiresAt: Instant
    }

    /// Nil unless the program holds the leadership.
    var tenure: Tenure?
    /// Whether the present daemon has answered the call of `Hold`.
    var isHoldGranted = false
    var isCommandRunning = false
    /// When the command exits, once it has got SIGTERM.
    var exitsAt: Instant?
    /// When the command of a bad release fails.
    var crashesAt = Instant.never
    /// The request whose result the stopping command waits for.
    var lastRequest: Request?
    /// Whether the process that holds the virtual IP is connected to the daemon.
    var holdsVirtualIP = false
    var abandonedVirtualIP: AbandonedAddress?
}
