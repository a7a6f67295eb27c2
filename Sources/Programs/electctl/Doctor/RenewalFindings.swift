// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes
import Election

/// A renewal of the lease has used more than half of the outage tolerance.
struct LateRenewal: Finding, Equatable {
    let delay: UInt64
    let limit: UInt64
    /// The lease to recommend: the shortest round value that tolerates twice the delay.
    let lease: Span?

    init?(_ timing: TimingReply, stopGuard: Span?) {
        guard let delay = timing.job?.delay, let limit = timing.job?.silence, delay > limit / 2
        else {
            return nil
        }
        lease = JobMargin.roundLeases.first { lease in
            let margin = JobMargin(
                lease: lease,
                heartbeat: .milliseconds(timing.heartbeat),
                stopGuard.map { .stopGuard($0) } ?? .standard
            )
            return lease.millisecondsUp > timing.lease && UInt64(margin.silence / 2) >= delay
        }
        self.delay = delay
        self.limit = limit
    }

    var code: String {
        "late-renewal"
    }

    /// This is only a remark, because the cause may have been temporary, such as the reboot of a
    /// switch.
    var isFault: Bool { false }

    var message: String {
        "within the last day, a lease renewal was \(roundedText(nanoseconds: delay)) late; "
            + "the job is stopped whenever a delay exceeds the outage tolerance of "
            + "\(roundedText(nanoseconds: limit))"
    }

    var remedy: String {
        lease.map { "run 'electctl set lease=\($0.timeSpan)'; a failover then takes about as long" }
            ?? "find out why this host or its network stalls, because no lease is long enough to "
            + "cover that"
    }
}

extension TimingReply {
    /// Examines how late the lease renewals were. Returns nil if this host has not led in the last
    /// day, or its electd is too old to report that.
    func examineRenewals(stopGuard: Span?) -> Examination? {
        guard let job, let delay = job.delay else { return nil }
        return Examination(
            "lease",
            summary:
                "renewed up to \(roundedText(nanoseconds: delay)) late; the outage tolerance is "
                + roundedText(nanoseconds: job.silence),
            LateRenewal(self, stopGuard: stopGuard).map { [$0] } ?? []
        )
    }
}
