// SPDX-License-Identifier: Apache-2.0

/// The margins of the leader's job if the network falls silent just before a renewal:
///
///      renewed     next heartbeat                  SIGTERM           SIGKILL   end of the lease
///         |──────────────|─────────── silence ────────|─── timeToStop ───|─────────|
package struct JobMargin: Sendable {
    /// The time between two heartbeats.
    package let interval: Span
    /// The longest silence that the job survives, with time for one more retry.
    package let silence: Span
    package let timeToStop: Span
    /// How long the leader's answer is valid right after a renewal.
    package let validity: Span

    /// The leases that are advised to operators.
    package static let roundLeases: [Span] = [1, 2, 3, 5, 10, 20, 30, 60].map(Span.seconds)

    package init(
        lease: Span,
        heartbeat: Span,
        roundTrip: Span = .zero,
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
