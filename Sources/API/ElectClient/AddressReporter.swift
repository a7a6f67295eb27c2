// SPDX-License-Identifier: Apache-2.0

import Control
package import Linux

/// Tells electd whether a virtual IP is on this host. The address outlives a killed process, so a
/// hand-over cannot take the end of that process as proof that the address is gone.
package final class AddressReporter {
    private var channel: ReportChannel
    /// When to report again, in case electd has restarted.
    package private(set) var due = Instant.never

    package init(socket: String) { channel = ReportChannel(socket: socket) }

    /// Reports the address, or nil for its removal. It never waits, because the daemon may hang.
    package func report(_ address: String?) {
        due = address != nil ? .now() + .milliseconds(250) : .never
        _ = channel.takeReplies()
        // Without a reply, electd serves the call even if the caller has exited by then.
        try? channel.send(Call(.holdAddress(address), oneway: true).bytes())
    }
}
