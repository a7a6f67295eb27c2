// SPDX-License-Identifier: Apache-2.0

import Control
package import Linux

/// Tells electd whether a virtual IP is on this host. The address outlives a killed process, so a
/// hand-over cannot take the end of that process as proof that the address is gone.
package final class AddressReporter {
    private let socket: String
    private var connection: Connection?
    /// When to report again, in case electd has restarted.
    package private(set) var due = Instant.never

    package init(socket: String) { self.socket = socket }

    /// Reports the address, or nil for its removal. It never waits, because the daemon may hang.
    package func report(_ address: String?) {
        let now = Instant.now()
        due = address != nil ? now + .milliseconds(250) : .never
        // Only a read shows that electd has closed the connection.
        do { _ = try connection?.next(deadline: .zero) } catch { connection = nil }
        do throws(ClientError) {
            if connection == nil { connection = try Connection(socket: socket, deadline: now) }
            try connection?.send(HoldAddress(address: address).bytes(), deadline: now)
        } catch {
            connection = nil
        }
    }
}
