// SPDX-License-Identifier: Apache-2.0

import Linux

/// The lease and the heartbeat interval of a measured cluster.
struct LeaseSettings {
    var lease: TimeSpan
    var heartbeat: TimeSpan

    /// The defaults of electd. README's figures use these.
    static let usual = LeaseSettings(lease: .seconds(2), heartbeat: .milliseconds(200))
    /// The daemon's defaults, with which a new cluster settles sooner.
    static let short = LeaseSettings(lease: .milliseconds(500), heartbeat: .milliseconds(100))
    /// With these, the election itself is a large part of a failover.
    static let tiny = LeaseSettings(lease: .milliseconds(20), heartbeat: .milliseconds(4))

    /// The lines for the section `[Election]`.
    var text: String {
        "Lease=\(lease.millisecondsUp)ms\nHeartbeat=\(heartbeat.millisecondsUp)ms"
    }
}
