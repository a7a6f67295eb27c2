// SPDX-License-Identifier: Apache-2.0

package import Control
import Linux

/// The connection of a hold, which `LeasePageReader.read(under:)` examines after the page.
package protocol HoldConnection: ~Copyable {
    /// Whether electd has replied to the hold, and the connection is still open at this moment.
    var isAnswered: Bool { mutating get }
}

extension Optional: HoldConnection where Wrapped: HoldConnection & ~Copyable {
    package var isAnswered: Bool { mutating get { self?.isAnswered == true } }
}

/// What the lease page means for work that runs under a hold.
package struct WorkReading {
    package var fields: LeaseFields
    var isHoldGranted: Bool
    /// When electd last exited for a planned restart.
    var restartedAt: Instant

    /// Whether this lease may move the deadlines of work. That needs a lease which electd gave while
    /// it knew of the work's hold, because a restarted electd waits for no other.
    package var extendsWork: Bool {
        // The long lease for a planned restart may be read only after the connection has ended.
        isHoldGranted || Instant(fields.writtenAt) <= restartedAt
    }
}
