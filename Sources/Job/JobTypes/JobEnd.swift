// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// When the job of a leader must end if the lease is not renewed. This is the only definition: it
/// applies to units, to the command of `electctl run`, and to a virtual IP.
///
///      writtenAt        stopAt                      killAt         validUntil
///         |───────────────|───────────────────────────|──────────────|
///           the job runs   SIGTERM                     SIGKILL; an address is removed
///                         '───────── --grace ─────────'
///                         '───────────── StopGuard= ─────────────────'
package struct JobEnd: Equatable, Sendable {
    /// How early the job is asked to stop. The time is capped, so that a single late heartbeat does
    /// not stop the job.
    package enum Warning: Equatable, Sendable {
        /// When a third of the leader's share of the lease is left.
        case standard
        /// This long before the end of the lease, at most three fifths of it.
        case stopGuard(TimeSpan)
        /// This long before the kill, at most half of the lease.
        case grace(TimeSpan)

        /// The warning for units. `stopGuard` is nil unless `StopGuard=` is set.
        package init(stopGuard: TimeSpan?) { self = stopGuard.map { .stopGuard($0) } ?? .standard }
    }

    package let stopAt: Instant
    package let killAt: Instant

    /// The kernel gets an eighth of the lease to end killed processes, but no more than this.
    private static let longestKill = TimeSpan.milliseconds(250)

    package init(writtenAt: Instant, validUntil: Instant, _ warning: Warning = .standard) {
        let validity = validUntil - min(writtenAt, validUntil)
        let kill = min(validity / 8, Self.longestKill)
        switch warning {
        case .standard:
            stopAt = validUntil - validity / 3
            killAt = validUntil - kill
        case .stopGuard(let span):
            let ahead = min(span, validity / 5 * 3)
            stopAt = validUntil - ahead
            killAt = validUntil - min(kill, ahead / 3)
        case .grace(let span):
            killAt = validUntil - kill
            stopAt = killAt - min(span, validity / 2)
        }
    }
}
