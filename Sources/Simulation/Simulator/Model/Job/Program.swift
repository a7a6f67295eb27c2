// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

/// `electctl run` and its command. The product's `Tenure` decides when the command runs.
final class Program {
    /// Nil unless the program holds the leadership.
    var tenure: Tenure?
    var isCommandRunning = false
    /// When the command exits, once it has got SIGTERM.
    var exitsAt: Instant?
    /// When the command of a bad release fails.
    var crashesAt = Instant.never
    /// The request whose result the stopping command waits for, and the daemon's run that has it.
    var lastRequest: (id: RequestID, run: UInt64)?
    /// Whether the process that holds the virtual IP is connected to the daemon.
    var holdsVirtualIP = false
    /// The virtual IP of a holder that was killed, which stays on the interface until it expires.
    var abandonedVirtualIP: (epoch: UInt64, expiresAt: Instant)?
}
