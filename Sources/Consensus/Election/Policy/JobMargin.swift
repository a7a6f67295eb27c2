// SPDX-License-Identifier: Apache-2.0

package import JobTypes

/// Computes how long a network outage the leader's job survives, and how much time it then has to
/// stop. It assumes the worst case, an outage that begins just before a renewal:
///
///      renewed     next heartbeat                  SIGTERM           SIGKILL   end of the lease
///         |──────────────|─────────── silence ────────|─── timeToStop ───|─────────|
package struct JobMargin: Sendable {
    /// The time between two heartbeats.
    package let interval: TimeSpan
    /// The outage tolerance: the longest outage that still leaves time to retry the renewal before
    /// the job is told to stop.
    package let silence: TimeSpan
    package let timeToStop: TimeSpan
    /// How long the leader's answer is valid right after a renewal.
    package let validity: TimeSpan

    /// The round values from which a lease is recommended to operators.
    package static let roundLeases: [TimeSpan] = [1, 2, 3, 5, 10, 20, 30, 60].map(TimeSpan.seconds)

    package init(
        lease: TimeSpan,
        heartbeat: TimeSpan,
        roundTrip: TimeSpan = .zero,
        _ warning: JobEnd.Warning = .standard
    ) {
        let sent = Instant.zero
        let validUntil = sent + ClockBound.slewed.counted(lease)
        let end = JobEnd(writtenAt: sent + roundTrip, validUntil: validUntil, warning)
        interval = ClockBound.slewed.shortened(heartbeat)
        let retry = RoundTrip.shortest + roundTrip * 2
        silence = max(.zero, end.stopAt - sent - interval - retry)
        timeToStop = end.killAt - end.stopAt
        validity = validUntil - sent - roundTrip
    }
}
